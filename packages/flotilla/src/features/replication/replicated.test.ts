import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { adminClient } from '../../admin/client.ts';
import { contract } from '../../contract/contract.ts';
import { nodeHost } from '../../node/node-host.ts';
import { migrateApp } from '../../run/migrate-app.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { service } from '../../service/service.ts';
import { freeAddresses, until } from '../consensus/testing-group.ts';
import { MembersAdmin, ReplicationAdmin } from './admin-contract.ts';
import { decodeEntry, encodeLine, format } from './entry.ts';
import { sqliteFilesOf } from './member.ts';
import { replicated } from './replicated.ts';

const Bell = contract('bell', { version: 1, commands: { ring: {} } });
const tower = app('tower', [
	service(Bell, { migrations: [] }, ({ tx }) => ({ commands: { ring: () => tx(() => {}) } })),
]);

const optionsOf = (member: string, members: Record<string, string>) => ({
	logLevel: 'error' as const,
	serve: member === 'c' ? [] : ['bell'],
	transport: { token: 'the token of this test' },
	databases: replicated({ member, members }),
});

test('wrong options of replicated() are rejected by name', () => {
	for (const [wrong, message] of [
		[{ members: 'a=h:1,b=h:2' }, /3, 5 or 7 members/],
		[{ members: 'a=h:1,a=h:2,c=h:3' }, /names a twice/],
		[{ members: 'h:1' }, /NAME=HOST:PORT/],
		[{ member: '' }, /both 'member' and 'members'/],
		[{ member: 'd' }, /'d' is not among/],
		[{ protocol: 'pbft' as never }, /'raft' or 'paxos'/],
		[{ snapshotAfterEntries: 0 }, /from 1 to/],
	] as const) {
		const options = { member: 'a', members: 'a=h:1,b=h:2,c=h:3', ...wrong };
		assert.throws(() => replicated(options), { code: 'FLOTILLA_CONFIGURATION', message });
	}
});

test('an entry of a newer format is rejected', () => {
	assert.throws(() => decodeEntry(encodeLine({ format: format + 1 })), {
		code: 'FLOTILLA_DATA_NEWER',
	});
});

test('members find each other without a registry, show their group, and reject mismatched directories', async (t) => {
	const directory = await mkdtemp(`${tmpdir()}/flotilla-tower-`);
	t.after(() => rm(directory, { recursive: true }));
	const members = await freeAddresses(['a', 'b', 'c']);
	const start = (member: string, data = member) =>
		run(tower, { ...optionsOf(member, members), dataDir: `${directory}/${data}` });
	const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')]);
	try {
		await until(async () => (await c.health()).ready);
		await c.client(Bell).ring();
		await b.close();
		await a.client(Bell).ring();
		const { items } = await adminClient(ReplicationAdmin, a).status({});
		const members = await adminClient(MembersAdmin, a).list({});
		assert.deepEqual(
			members.items.map(({ name, role }) => `${name} ${role === 'unreachable'}`),
			['a false', 'b true', 'c false'],
		);
		const group = items.find(({ member }) => member === 'a');
		assert.deepEqual(
			group?.members.map(({ behind }) => behind === null),
			[false, true, false],
		);
	} finally {
		await Promise.all([a, b, c].map((fleet) => fleet.close()));
	}
	const code = 'FLOTILLA_DATA_MISMATCH';
	await assert.rejects(start('a', 'b'), { code });
	await assert.rejects(run(tower, { dataDir: `${directory}/a` }), {
		code,
		message: /belongs to a member/,
	});
	await assert.rejects(migrateApp(tower, { dataDir: `${directory}/a` }), { code });
	await (await run(tower, { dataDir: `${directory}/alone` })).close();
	await assert.rejects(start('a', 'alone'), { code, message: /not replicated/ });
	await rm(`${directory}/a/replicated/log`, { recursive: true });
	await assert.rejects(start('a'), { code, message: /log that is missing/ });
});

test('the metrics show the lag of a member that has the log but cannot apply it', {
	timeout: 120_000,
}, async (t) => {
	await using running = new AsyncDisposableStack();
	const directory = await mkdtemp(`${tmpdir()}/flotilla-tower-`);
	running.defer(() => rm(directory, { recursive: true }));
	const members = await freeAddresses(['a', 'b', 'c']);
	const start = async (member: string, host = nodeHost()) =>
		running.use(
			await run(tower, { ...optionsOf(member, members), dataDir: `${directory}/${member}`, host }),
		);
	const [a, , c] = await Promise.all([start('a'), start('b'), start('c')]);
	const lagOf = (member: string): number => {
		t.signal.throwIfAborted();
		const series = new RegExp(`^flotilla_replication_lag_entries{member="${member}"} (\\d+)`, 'm');
		return Number(series.exec(a.telemetry.metrics.prometheusText())?.[1]);
	};
	await c.close();
	for (let count = 0; count < 20; count++)
		await a.client(Bell).ring(undefined, { idempotencyKey: `${count}` });

	// The disk of c hangs when it opens the database for the first entry.
	const [hangs, recovers] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
	const host = nodeHost();
	sqliteFilesOf(host).openFile = async (...given) => {
		hangs.resolve();
		await recovers.promise;
		return sqliteFilesOf(nodeHost()).openFile(...given);
	};
	const started = start('c', host);
	await hangs.promise;
	await until(() => lagOf('c') >= 20 && lagOf('b') === 0).finally(recovers.resolve);
	await started;
	await until(() => lagOf('c') === 0);
});
