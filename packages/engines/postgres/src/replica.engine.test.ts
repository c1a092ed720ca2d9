import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, type Consistency, contract, service, stream } from 'flotilla';
import { type Operation, Seen } from 'flotilla/internal';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import { runAsAdministrator, type TestServers, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const Count = z.object({ notes: z.int(), standby: z.boolean() });
const Notes = contract('notes', {
	version: 1,
	queries: {
		count: { output: z.string(), auth: 'public', timeoutMs: 60_000 },
		watch: { output: stream(z.int()), auth: 'public' },
	},
	commands: { add: { auth: 'public', timeoutMs: 60_000 } },
});
const migrations = [{ name: '0001', sql: 'create table notes (id bigint)' }];
let liveReads = 0;
const notes = service(Notes, { migrations }, ({ tx, read, live }) => ({
	queries: {
		watch: () =>
			live('all', async (t) => {
				liveReads++;
				return (await t.all(z.object({ id: z.int() }))`select id from notes`).length;
			}),
		count: async () => {
			const row = await read(
				(t) => t.one(Count)`select count(*) as notes, pg_is_in_recovery() as standby from notes`,
			);
			return `${row.notes} from the ${row.standby ? 'standby' : 'primary'}`;
		},
	},
	commands: { add: () => tx(async (t) => void (await t.run`insert into notes values (1)`)) },
}));

/** A fleet on a primary and a standby, whose replay has paused before the migration. */
async function replicatedNotes(servers: TestServers, signal: AbortSignal) {
	const primary = await servers.start();
	const standby = await servers.follow(primary);
	const admin = connect(standby.url, { max: 1 });
	const pause = async () => {
		await admin`select pg_wal_replay_pause()`;
		while ((await admin`select pg_get_wal_replay_pause_state() as state`)[0]?.state !== 'paused')
			await sleep(10);
	};
	await pause();
	const fleet = await run(app('notes', [notes]), {
		dataDir: join(servers.directory, 'fleet'),
		logLevel: 'error',
		databases: postgres({ url: primary.url, replicaUrl: standby.url, layout: 'schema' }),
	});
	const call = (name: string, origin: object) =>
		fleet.invoke(Notes.operations.get(name) as Operation, undefined, origin);
	const count = (consistency: Consistency, seen?: Seen) => call('count', { consistency, seen });
	/** The primary also serves the reads of a slow standby. */
	const fromStandby = async (consistency: Consistency, seen?: Seen) => {
		for (;;) {
			const result = String(await count(consistency, seen && Seen.parse(seen.text)));
			if (result.endsWith('standby')) return Number.parseInt(result, 10);
			await sleep(20, undefined, { signal });
		}
	};
	const close = async () => void (await Promise.all([fleet.close(), admin.end({ timeout: 0 })]));
	return {
		primary,
		standby,
		admin,
		pause,
		fleet,
		call,
		count,
		fromStandby,
		[Symbol.asyncDispose]: close,
	};
}

const options = { skip, timeout: 180_000 };

test(
	'weak reads use a standby, unless it lacks a migration, is behind the session, or is dead',
	options,
	async (t) => {
		await using servers = await testServers(server as string);
		if (servers === undefined) return t.skip('the server binaries are not on this machine');
		await using all = await replicatedNotes(servers, t.signal);
		const { admin, call, count, fromStandby } = all;
		assert.equal(await count('eventual'), '0 from the primary');
		await admin`select pg_wal_replay_resume()`;
		assert.equal(await fromStandby('eventual'), 0);

		await all.pause();
		const [writer, repeater, reader] = [new Seen(), new Seen(), new Seen()];
		for (const seen of [writer, repeater]) await call('add', { seen, idempotencyKey: 'once' });
		assert.equal(await fromStandby('eventual', writer), 0);
		assert.equal(await fromStandby('causal', reader), 0);
		assert.equal(await count('strong', reader), '1 from the primary');
		const forged = Seen.parse(`v1 notes=${Number.MAX_SAFE_INTEGER}`);
		for (const seen of [writer, repeater, reader, forged, undefined]) {
			assert.equal(await count('causal', seen), '1 from the primary');
		}
		const ages = /flotilla_read_age_seconds_sum\{.*eventual.*\} (.+)/.exec(
			all.fleet.telemetry.metrics.prometheusText(),
		);
		assert.ok(Number(ages?.[1]) > 0);

		await admin`select pg_wal_replay_resume()`;
		assert.equal(await fromStandby('causal', writer), 1);
		await admin`select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'flotilla%'`;
		await all.standby.kill();
		assert.equal(await count('eventual'), '1 from the primary');
	},
);

test(
	'streams that have read a standby too early read until it has the change',
	options,
	async (t) => {
		await using servers = await testServers(server as string);
		if (servers === undefined) return t.skip('the server binaries are not on this machine');
		await using all = await replicatedNotes(servers, t.signal);
		await all.admin`select pg_wal_replay_resume()`;
		assert.equal(await all.fromStandby('eventual'), 0);
		await all.pause();
		await all.call('add', {});
		const streams = Array.from({ length: 100 }, () =>
			all.fleet.client(Notes).watch(undefined, { consistency: 'eventual' })[Symbol.asyncIterator](),
		);
		for (const one of streams) await one.next();
		const changes = streams.map((one) => one.next());
		// Each reads at its start and after the first poll of the log. Their turns alone add 5 reads a second.
		for (let polls = 0; liveReads < 3 * streams.length; polls++) {
			assert.ok(polls < 500, `${liveReads} reads`);
			await sleep(20);
		}
		await all.admin`select pg_wal_replay_resume()`;
		for (const { value } of await Promise.all(changes)) assert.equal(value, 1);
		await Promise.all(streams.map((one) => one.return?.()));
	},
);

test(
	'without positions, commands succeed and the primary serves their sessions',
	options,
	async (t) => {
		await using servers = await testServers(server as string);
		if (servers === undefined) return t.skip('the server binaries are not on this machine');
		await using all = await replicatedNotes(servers, t.signal);
		await all.admin`select pg_wal_replay_resume()`;
		assert.equal(await all.fromStandby('eventual'), 0);
		await all.pause();
		await runAsAdministrator(
			all.primary.url,
			'alter function pg_current_wal_flush_lsn rename to unsupported',
		);
		const [writer, reader] = [new Seen(), new Seen()];
		await all.call('add', { seen: writer });
		assert.equal(await all.count('strong', reader), '1 from the primary');
		for (const seen of [writer, reader]) {
			assert.equal(await all.count('causal', Seen.parse(seen.text)), '1 from the primary');
		}
		assert.equal(await all.fromStandby('eventual', writer), 0);
	},
);

test('a standby serves weak reads while its primary is dead', options, async (t) => {
	await using servers = await testServers(server as string);
	if (servers === undefined) return t.skip('the server binaries are not on this machine');
	await using all = await replicatedNotes(servers, t.signal);
	const seen = new Seen();
	await all.admin`select pg_wal_replay_resume()`;
	await all.call('add', { seen });
	assert.equal(await all.fromStandby('causal', seen), 1);
	await all.primary.kill();
	const readAt = (level: Consistency) =>
		all.count(level, level === 'causal' ? seen : undefined).catch(({ code }) => code);
	while ((await readAt('strong')) !== 'FLOTILLA_DATABASE_UNAVAILABLE')
		await sleep(20, undefined, t);
	while ((await readAt('causal')) !== '1 from the standby') await sleep(20, undefined, t);
});
