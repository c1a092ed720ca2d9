import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, type TestContext, test } from 'node:test';
import { inspectMembers } from './administration.ts';
import { consensusLimits } from './limits.ts';
import { TestGroup, until } from './testing-group.ts';
import { Witness } from './witness.ts';

/** Returns a function that writes the current files of a member back, in place as `cp` does. */
function copyOf({ directory }: TestGroup, member: string): () => void {
	const paths = readdirSync(`${directory}/${member}`).map(
		(name) => `${directory}/${member}/${name}`,
	);
	const files = new Map(paths.map((path) => [path, readFileSync(path)]));
	return () => {
		for (const [path, bytes] of files) writeFileSync(path, bytes);
	};
}

/** A stopped group in which only a has 'second', because b is back on an older copy. */
async function withOlderCopy(t: TestContext, protocol: 'raft' | 'paxos') {
	const group = await TestGroup.prepare(t, { protocol });
	await group.startAll();
	await group.append('first');
	await group.stop('c', 'b');
	const restore = copyOf(group, 'b');
	await group.start('b');
	await group.append('second');
	await group.stop('b', 'a');
	restore();
	return { group, restore };
}

async function untilAllVote(group: TestGroup): Promise<void> {
	const votes = ({ role }: { role: string }) => role === 'leader' || role === 'follower';
	await until(async () => (await inspectMembers(group)).every(votes));
}

for (const protocol of ['raft', 'paxos'] as const) {
	describe(protocol, { timeout: 600_000 }, () => {
		test('copied files elect nobody while the only other holder of a write is down', async (t) => {
			const { group, restore } = await withOlderCopy(t, protocol);
			const { replica } = await group.start('c');
			const started = group.start('b');
			await until(
				() =>
					replica.status.leader ?? group.logged.find(({ message }) => /is a copy/.test(message)),
			);
			await group.start('a');
			await started;
			for (const member of 'abc') assert.deepEqual(await group.read(member), ['first', 'second']);
			await untilAllVote(group);

			// The group no longer has the id in the copy.
			await group.stop('b');
			restore();
			await group.start('b');
			assert.deepEqual(await group.read('b'), ['first', 'second']);
		});

		test('a member that has seen a longer log exposes an older volume, even after its own restart', async (t) => {
			const { group } = await withOlderCopy(t, protocol);
			// A snapshot of a volume leaves no trace in the directory either.
			rmSync(`${group.directory}/b/witness.json`, { force: true });
			let cause: unknown;
			const end = (_reason: string, error: unknown): void => {
				cause = error;
			};
			const { replica } = await group.start('b', { host: { ...group.host, end } });
			await group.start('a');
			await until(() => cause ?? replica.status.leader);
			assert.match(`${cause}`, /older copy.* a has seen/);
			await group.stop('b');
			await Promise.all([group.start('b'), group.start('c')]);
			await untilAllVote(group);
			await group.stop('a');
			assert.deepEqual(await group.read('b'), ['first', 'second']);
		});
	});
}

test('directories that were copied together resume', { timeout: 120_000 }, async (t) => {
	const group = await TestGroup.prepare(t);
	await group.startAll();
	await group.append('first');
	await group.stop('a', 'b', 'c');
	const restores = [...'abc'].map((member) => copyOf(group, member));
	await group.startAll();
	await group.append('second');
	await group.stop('a', 'b', 'c');
	for (const restore of restores) restore();
	await group.startAll();
	for (const member of 'abc') assert.deepEqual(await group.read(member), ['first']);
});

test('a copy does not displace its running original', {
	skip: process.platform !== 'linux',
}, async (t) => {
	const group = await TestGroup.prepare(t);
	await group.startAll();
	await group.stop('b');
	const directory = `${group.directory}/copy`;
	cpSync(`${group.directory}/b`, directory, { recursive: true });
	await group.start('b');
	const listenHost = group.members.b?.replace(/^127\.1(.*):\d+$/, '127.2$1');
	await assert.rejects(group.start('b', { directory, listenHost }), /Another process runs as b/);
});

test('a witness forgets the oldest log beyond its limit', async (t) => {
	const witness = await Witness.open(await TestGroup.prepare(t));
	assert.ok('record' in witness);
	for (let id = 0; id < consensusLimits.witnessedLogs; id++) witness.record(`${id}`, 'end');
	assert.equal(witness.logEndOf('0'), 'end');
	witness.record('one more', 'end');
	assert.equal(witness.logEndOf('0'), '');
});
