import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, type Consistency, contract, service } from 'flotilla';
import { type Operation, Seen } from 'flotilla/internal';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import {
	runAsAdministrator,
	type TestServer,
	type TestServers,
	testServers,
} from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const options = {
	skip: server === undefined && 'FLOTILLA_POSTGRES_URL is not set',
	timeout: 120_000,
};

const Count = z.object({ notes: z.int(), port: z.int() });
const Notes = contract('notes', {
	version: 1,
	queries: { count: { output: Count, auth: 'public', timeoutMs: 60_000 } },
	commands: { add: { auth: 'public', timeoutMs: 60_000 } },
});
const migrations = [{ name: '0001', sql: 'create table notes (id bigint)' }];
const notes = service(Notes, { migrations }, ({ tx, read }) => ({
	queries: {
		count: () =>
			read((t) => t.one(Count)`select count(*) as notes, inet_server_port() as port from notes`),
	},
	commands: { add: () => tx(async (t) => void (await t.run`insert into notes values (1)`)) },
}));

async function primaryOf(servers: TestServers): Promise<TestServer> {
	const primary = await servers.start(['fsync=off']);
	await runAsAdministrator(
		primary.url,
		'create role ann login; grant create on database postgres to ann',
	);
	return primary;
}

let instances = 0;

/** Starts an instance with an ordinary role. */
async function instanceOn(
	{ directory }: TestServers,
	t: TestContext,
	{ hosts, standby }: { hosts: readonly TestServer[]; standby?: TestServer },
) {
	const urlOf = (all: readonly TestServer[]) =>
		`postgres://ann@${all.map(({ port }) => `127.0.0.1:${port}`)}/postgres`;
	const fleet = await run(app('notes', [notes]), {
		dataDir: join(directory, `fleet-${instances++}`),
		logLevel: 'warn',
		operations: false,
		databases: postgres({
			url: urlOf(hosts),
			replicaUrl: standby && urlOf([standby]),
			layout: 'schema',
		}),
	});
	const logged: string[] = [];
	fleet.telemetry.followLogs((record) => logged.push(JSON.stringify(record)));
	const call = (name: string, origin: object) =>
		fleet.invoke(Notes.operations.get(name) as Operation, undefined, origin);
	const count = async (consistency: Consistency, seen?: Seen) =>
		Count.parse(await call('count', { consistency, seen }));
	const until = async (isDone: () => Promise<boolean>) => {
		while (!(await isDone())) await sleep(20, undefined, t);
	};
	return {
		count,
		logged,
		add: (seen: Seen) => call('add', { seen }),
		/** The primary also serves the reads of a slow standby. */
		untilServedBy: ({ port }: TestServer, level: Consistency, seen = new Seen()) =>
			until(async () => (await count(level, Seen.parse(seen.text)).catch(() => {}))?.port === port),
		/** Waits for both the health check and the log. */
		untilReported: (problem: RegExp) =>
			until(async () => {
				const { parts } = await fleet.health();
				const isBroken = parts.some(({ name, ok }) => name === 'standby notes' && !ok);
				return isBroken && logged.some((line) => problem.test(line));
			}),
		[Symbol.asyncDispose]: () => fleet.close(),
	};
}

/** Takes the position of a server far beyond those of the others. */
async function advance({ url }: TestServer): Promise<void> {
	for (const round of [1, 2, 3])
		await runAsAdministrator(url, `create table filler${round} (); select pg_switch_wal()`);
}

async function assertAvoidsStandby(
	instance: Awaited<ReturnType<typeof instanceOn>>,
	primary: TestServer,
	problem: RegExp,
): Promise<void> {
	const seen = new Seen();
	await instance.add(seen);
	const expected = await instance.count('strong');
	assert.equal(expected.port, primary.port);
	assert.deepEqual(await instance.count('causal', seen), expected);
	await instance.untilReported(problem);
	assert.deepEqual(await instance.count('eventual'), expected);
}

test('a standby that has left the history of the primary serves no reads', options, async (t) => {
	await using servers = await testServers(server as string);
	if (servers === undefined) return t.skip('the server binaries are not on this machine');
	const former = await primaryOf(servers);
	const [promoted, ahead] = [await servers.follow(former), await servers.follow(former)];
	const hosts = [former, promoted];
	await using running = await instanceOn(servers, t, { hosts, standby: ahead });
	await running.untilServedBy(ahead, 'causal');
	{
		await using beside = await instanceOn(servers, t, { hosts, standby: promoted });
		await beside.untilServedBy(promoted, 'causal');
	}
	await runAsAdministrator(promoted.url, 'select pg_promote()');
	await advance(former);
	const demoted = await servers.demote(former);
	await running.untilServedBy(promoted, 'strong');
	await assertAvoidsStandby(running, promoted, /another history/);
	await using started = await instanceOn(servers, t, { hosts, standby: demoted });
	await assertAvoidsStandby(started, promoted, /another history/);
});

test('causal reads see the writes of their session beside one primary', options, async (t) => {
	await using servers = await testServers(server as string);
	if (servers === undefined) return t.skip('the server binaries are not on this machine');
	const primary = await primaryOf(servers);
	const standby = await servers.follow(primary);
	const hosts = [primary];
	await using beside = await instanceOn(servers, t, { hosts, standby });
	await beside.untilServedBy(standby, 'causal');

	await t.test('also if they went through an instance that knows of no standby', async () => {
		await using plain = await instanceOn(servers, t, { hosts });
		await runAsAdministrator(standby.url, 'select pg_wal_replay_pause()');
		const [writer, reader] = [new Seen(), new Seen()];
		await plain.add(writer);
		await plain.count('eventual', reader);
		const expected = { notes: 1, port: primary.port };
		for (const seen of [writer, reader])
			assert.deepEqual(await beside.count('causal', seen), expected);

		// One read of the primary brings an older session back to the standby.
		const older = new Seen();
		older.advanceUnplaced('notes', 0);
		assert.deepEqual(await beside.count('causal', older), expected);
		await runAsAdministrator(standby.url, 'select pg_wal_replay_resume()');
		await beside.untilServedBy(standby, 'causal', older);
		assert.doesNotMatch(beside.logged.join(), /history/);
	});

	await t.test('also if the standby was promoted by mistake, or is a standby again', async () => {
		await runAsAdministrator(standby.url, 'select pg_promote()');
		await advance(standby);
		await using started = await instanceOn(servers, t, { hosts, standby });
		await assertAvoidsStandby(started, primary, /follows no primary/);
		await servers.demote(standby);
		await assertAvoidsStandby(beside, primary, /another history/);
	});

	await t.test('also if the standby belongs to another cluster', async () => {
		const other = await primaryOf(servers);
		await (await instanceOn(servers, t, { hosts: [other] }))[Symbol.asyncDispose]();
		await advance(other);
		await using instance = await instanceOn(servers, t, {
			hosts,
			standby: await servers.demote(other),
		});
		await assertAvoidsStandby(instance, primary, /another history/);
	});
});
