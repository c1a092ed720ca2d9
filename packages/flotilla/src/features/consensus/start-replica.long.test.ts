import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { inspectMembers, replaceMember } from './administration.ts';
import { utf8 } from './bytes.ts';
import { enterGroup } from './enter-group.ts';
import { MemberNetwork } from './member-network.ts';
import { seedIndex, writeSeed } from './seed.ts';
import { freeAddresses, TestGroup, until } from './testing-group.ts';

const timeoutMs = 120_000;

function flipBit(pattern: string): void {
	const [path = ''] = globSync(pattern);
	const bytes = readFileSync(path);
	bytes.writeUint8(bytes.readUint8(bytes.length - 3) ^ 1, bytes.length - 3);
	writeFileSync(path, bytes);
}

/** Resolves when the log of the member no longer has the text. */
async function compact(group: TestGroup, member: string, text: string): Promise<void> {
	await group.read(member);
	const logs = () => globSync(`${group.directory}/${member}/log-*`);
	const [before = ''] = logs();
	group.running.get(member)?.replica.compact();
	// A snapshot that the member has just fetched also replaces its log, by one that may have the text.
	await until(() => !existsSync(before) && logs().every((path) => lacks(path, text)));
}

/** False also for a file that has just been replaced. */
function lacks(path: string, text: string): boolean {
	try {
		return !readFileSync(path).includes(text);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
		throw error;
	}
}

function seed({ host, directory }: TestGroup, member: string, item: string): Promise<void> {
	return writeSeed(
		{ host, directory: `${directory}/${member}` },
		ReadableStream.from([utf8(JSON.stringify([seedIndex, [item]]))]),
	);
}

for (const protocol of ['raft', 'paxos'] as const) {
	describe(protocol, { timeout: 5 * timeoutMs }, () => {
		test('a member that lags fetches a snapshot of several pieces, and all survive a restart', async (t) => {
			const group = await TestGroup.prepare(t, { protocol });
			const items = ['first', 'x'.repeat(2_500_000), 'last'];
			await group.startAll();
			await group.stop('c');
			await group.append(...items);
			for (const member of ['a', 'b']) await compact(group, member, 'first');
			const { state } = await group.start('c');
			assert.deepEqual(await group.read('c'), items);
			assert.equal(state.restores, 1);
			await group.append('more');
			writeFileSync(`${group.directory}/c/snapshot-fetching`, 'the rest of a transfer');
			await compact(group, 'c', 'more');
			await until(() => globSync(`${group.directory}/c/snapshot-*`).length === 1);
			await group.stop('a', 'b', 'c');
			await group.startAll();
			for (const member of 'abc') assert.deepEqual(await group.read(member), [...items, 'more']);
		});

		for (const file of ['log', 'snapshot']) {
			test(`a member with a flipped bit in its ${file} says so, and votes again with a new copy`, async (t) => {
				const group = await TestGroup.prepare(t, { protocol });
				await group.startAll();
				await group.append('first');
				await compact(group, 'c', 'first');
				await group.append('second');
				await group.stop('c');
				flipBit(`${group.directory}/c/${file}-*`);
				await group.start('c');
				const said = group.logged.find(({ level }) => level === 'error');
				assert.match(`${said?.fields.error}`, new RegExp(`/c/${file}-.* is damaged`));
				await until(async () => (await inspectMembers(group))[2]?.role === 'follower');
				await group.stop('a');
				await group.append('third');
				assert.deepEqual(await group.read('c'), ['first', 'second', 'third']);
			});
		}

		test('a group begins with its seed, and passes it to a member whose own is damaged', async (t) => {
			const group = await TestGroup.prepare(t, { protocol });
			for (const member of 'abc') await seed(group, member, 'seed');
			flipBit(`${group.directory}/c/snapshot-*`);
			await group.startAll();
			await group.append('first');
			for (const member of 'abc') assert.deepEqual(await group.read(member), ['seed', 'first']);
		});

		test('d replaces the dead c, although the others have only damaged snapshots', async (t) => {
			const group = await TestGroup.prepare(t, { protocol });
			await group.startAll();
			await group.append('first');
			for (const member of ['a', 'b']) {
				await compact(group, member, 'first');
				flipBit(`${group.directory}/${member}/snapshot-*`);
			}
			const { c: _, ...members } = { ...group.members, ...(await freeAddresses(['d'])) };
			await group.stop('c');
			const started = group.start('d', { members });
			await replaceMember({ ...group, members }, { member: 'c', by: 'd', timeoutMs });
			await started;
			await group.stop('a');
			await group.append('second');
			assert.deepEqual(await group.read('d'), ['first', 'second']);
		});
	});
}

describe('rejections', { timeout: 5 * timeoutMs }, () => {
	test('a known member with an empty directory is rejected until an operator replaces it', async (t) => {
		const group = await TestGroup.prepare(t);
		await group.startAll();
		await group.stop('c');
		await group.append('first');
		rmSync(`${group.directory}/c`, { recursive: true });
		await assert.rejects(group.start('c'), /DATA_MISMATCH: The group list knows the member c/);
		const replaced = replaceMember(group, { member: 'c', by: 'c', timeoutMs });
		await until(() => group.start('c').catch(() => undefined));
		await replaced;
		assert.deepEqual(await group.read('c'), ['first']);
	});

	test('members with different seeds, or with and without one, found no group', async (t) => {
		const group = await TestGroup.prepare(t);
		await seed(group, 'a', 'one');
		await seed(group, 'b', 'another');
		const stop = new AbortController();
		const waiting = group.start('a', { signal: stop.signal });
		await until(async () => (await inspectMembers(group))[0]?.role === 'waiting');
		await assert.rejects(group.start('b'), /b was restored to the state .*, but a was restored/);
		await assert.rejects(group.start('c'), /c is empty, but a was restored/);
		stop.abort();
		await assert.rejects(waiting, { code: 'FLOTILLA_CANCELLED' });
	});

	test('a successor with the old name stays a member, even if it falls silent after it has entered', async (t) => {
		const group = await TestGroup.prepare(t);
		await group.startAll();
		await group.stop('c');
		const directory = `${group.directory}/new`;
		const reasons: string[] = [];
		const waits = (reason: string) => reasons.push(reason);
		const replaced = replaceMember(group, { member: 'c', by: 'c', timeoutMs, waits });
		const size = async () => (await group.writer()).replica.status.members.length;
		await until(async () => (await size()) === 2);
		const network = await MemberNetwork.open({ ...group, member: 'c' });
		const identity = {
			group: 'list',
			protocol: 'raft',
			id: `c~new@${group.members.c}`,
			founders: [],
		};
		await enterGroup(network, { directory, identity }).finally(() => network.close());
		await until(() => reasons.at(-1)?.startsWith('c to start at'));
		await group.append('first', 'second', 'third');
		assert.equal(await size(), 3);
		await group.start('c', { directory });
		await replaced;
	});

	test('a replacement is rejected if a name is wrong, or if it would cost the majority', async (t) => {
		const group = await TestGroup.prepare(t);
		await group.startAll();
		const { d = '' } = await freeAddresses(['d']);
		const access = { ...group, members: { ...group.members, d } };
		const replace = (member: string, by: string) =>
			replaceMember(access, { member, by, timeoutMs });
		await assert.rejects(replace('x', 'd'), /the members are a, b, c/);
		await assert.rejects(replace('c', 'e'), /e has no address/);
		await assert.rejects(replace('c', 'a'), /a is a member/);
		await group.stop('a', 'b', 'c');
		await Promise.all([group.start('a'), group.start('b')]);
		const stop = new AbortController();
		const { b: _, ...members }: Record<string, string> = access.members;
		const waiting = group.start('d', { members, signal: stop.signal });
		await assert.rejects(replace('b', 'd'), /b was not removed: .* \(a\) are no majority of 3/);
		stop.abort();
		await assert.rejects(waiting, { code: 'FLOTILLA_CANCELLED' });
	});

	test('a directory of another member, protocol, size or format is rejected', async (t) => {
		const group = await TestGroup.prepare(t);
		await group.startAll();
		await group.stop('a', 'b', 'c');
		const directory = `${group.directory}/a`;
		await assert.rejects(
			group.start('b', { directory }),
			/belongs to the member a .* not to the member b/,
		);
		await assert.rejects(group.start('a', { protocol: 'paxos' }), /raft group .* paxos group/);
		const members = { ...group.members, d: 'localhost:1', e: 'localhost:2' };
		await assert.rejects(group.start('a', { members }), /has 3 members, but the list has 5/);
		flipBit(`${directory}/member.json`);
		await assert.rejects(group.start('a'), /has a damaged member.json/);
		writeFileSync(`${directory}/member.json`, '{"format":2}');
		await assert.rejects(group.start('a'), { code: 'FLOTILLA_DATA_NEWER' });
		rmSync(`${directory}/member.json`);
		await assert.rejects(group.start('a'), /has a log, but no member.json/);
	});

	test('a bad list, or one that another member contradicts, is rejected before a directory is created', async (t) => {
		const group = await TestGroup.prepare(t);
		const { a = '', b = '', c = '' } = group.members;
		const stop = new AbortController();
		const waiting = group.start('a', { signal: stop.signal });
		await until(async () => (await inspectMembers(group))[0]?.role === 'waiting');
		for (const [members, error] of [
			[{ a, b }, /needs 3, 5 or 7 members, but the list has 2/],
			[{ a, x: b, c }, /'b' is not among the members/],
			[{ a, b, c: a }, /a and c have one address/],
			[{ a, b, c: 'nowhere' }, /must be host:port/],
			[{ a, b, 'c c': c }, /must have 1 to 63 letters/],
			[{ a, b, x: c }, /b lists a, b, x, but a lists a, b, c/],
			[{ a: c, b, c: a }, /a has the address of c/],
		] as const) {
			await assert.rejects(group.start('b', { members }), error);
		}
		await assert.rejects(group.start('b', { protocol: 'paxos' }), /b runs paxos, but a runs raft/);
		assert.ok(!existsSync(`${group.directory}/b`));
		stop.abort();
		await assert.rejects(waiting, { code: 'FLOTILLA_CANCELLED' });
	});

	test('without a majority, only the proposal that was being decided has an unknown effect', async (t) => {
		const group = await TestGroup.prepare(t, { tuning: { electionMs: 1_500 } });
		await group.startAll();
		const { replica, network } = await group.writer();
		const none = { code: 'FLOTILLA_UNAVAILABLE', effect: 'none' };
		const large = replica.propose(new Uint8Array(4_194_305), '');
		await assert.rejects(large.decided, { ...none, code: 'FLOTILLA_BODY_TOO_LARGE' });
		await assert.rejects(replica.propose(utf8('x'), 'another base').decided, none);
		const others = [...group.running.values()].filter((one) => one.network !== network);
		for (const other of others) void other.network.close();
		await assert.rejects(replica.propose(utf8('x'), '').decided, { ...none, effect: 'unknown' });
		await assert.rejects(replica.propose(utf8('y'), '').decided, none);
		await assert.rejects(replica.read(), none);
	});
});
