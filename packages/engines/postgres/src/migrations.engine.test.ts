import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, contract, type Migration, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { feature } from 'flotilla/feature';
import { hostLimits } from 'flotilla/internal';
import { migrateApp } from 'flotilla/internal/run';
import { type Limits, run } from 'flotilla/run';
import connect from 'postgres';
import { postgres } from './postgres-databases.ts';
import { startPooler, withoutPooler } from './testing-pooler.ts';
import { runAsAdministrator } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Notes = contract('notes', { version: 1 });
const table = { name: '0001', sql: 'create table notes (id text primary key, title text)' };
const column = { name: '0002', sql: 'alter table notes add column author text' };
const index: Migration = {
	name: '0002',
	sql: 'create unique index concurrently if not exists "By title" on notes (title)',
	transaction: false,
};

for (const isPooled of [false, true]) {
	const options = { skip: skip || (isPooled && withoutPooler), concurrency: true };
	describe(`online migrations${isPooled ? ' behind PgBouncer' : ''}`, options, () => {
		test('a migration behind a dump lets queries pass, names the dump, and runs after it', async () => {
			await using subject = await open(isPooled);
			const dump = await subject.hold('lock table notes in access share mode');
			const starting = subject.start([table, column]);
			const { blocker_age_ms: ageMs, ...fields } = await subject.warning;
			assert.ok(Number(ageMs) >= 100);
			assert.partialDeepStrictEqual(fields, {
				migration: '0002',
				blocker_pid: dump.pid,
				blocker_application: 'pg_dump',
				blocker_query: 'lock table notes in access share mode',
			});
			await subject.query('select from notes');
			await dump.end();
			await starting;
			await subject.query('select author from notes');
		});

		test('a migration that gets no lock fails at the limit, and changes nothing', async () => {
			await using subject = await open(isPooled);
			await subject.hold('lock table notes in access share mode');
			await assert.rejects(subject.start([table, column], { migrationWaitMs: 700 }), {
				code: 'FLOTILLA_MIGRATION_FAILED',
				effect: 'none',
				message:
					/within 700 ms \(limit 'migrationWaitMs'\)\. The blocker is process \d+ of 'pg_dump'/,
			});
			await subject.start([table]);
		});

		test('instances that start together build an index once, while writes continue', async () => {
			await using subject = await open(isPooled);
			const writer = await subject.hold("insert into notes values ('a', 'A')");
			const later = { name: '0003', sql: "insert into notes values ('c', 'C')" };
			const starting = Promise.all([1, 2, 3].map(() => subject.start([table, index, later])));
			assert.equal((await subject.warning).blocker_pid, writer.pid);
			await subject.query("insert into notes values ('b', 'B')");
			await writer.end();
			await starting;
			assert.deepEqual(await subject.validity(), [true]);
			assert.equal((await subject.query('select from notes')).length, 3);
		});

		test('a failed build leaves no index, and the invalid index of a crash is rebuilt', async () => {
			await using subject = await open(isPooled);
			await subject.query("insert into notes values ('a', 'Same'), ('b', 'Same')");
			await assert.rejects(subject.start([table, index]), {
				code: 'FLOTILLA_MIGRATION_FAILED',
				effect: 'unknown',
			});
			assert.deepEqual(await subject.validity(), []);
			await assert.rejects(subject.query(String(index.sql)));
			assert.deepEqual(await subject.validity(), [false]);
			await subject.query("delete from notes where id = 'b'");
			await subject.start([table, index]);
			assert.deepEqual(await subject.validity(), [true]);
		});
	});
}

test("an index of the platform does not divide a version's transaction", { skip }, async () => {
	await using subject = await open(false);
	const platform = feature({
		name: 'platform',
		create: () => ({}),
		migrations: [
			{ name: 'flotilla-9998', sql: 'create table flotilla_new (id text)' },
			{ ...index, name: 'flotilla-9999' },
		],
	});
	const migrate = (migrations: readonly Migration[]) =>
		migrateApp(app('notes', [service(Notes, { migrations, uses: [platform] }, () => ({}))]), {
			dataDir: subject.directory,
			databases: subject.databases,
		});
	await assert.rejects(migrate([table, { name: '0002', sql: 'drop table missing' }]), {
		effect: 'none',
	});
	await assert.rejects(subject.query('select from flotilla_new'));
	await migrate([table, column]);
	assert.deepEqual(await subject.validity(), [true]);
});

test('a slow migration of one service does not keep the tables of another locked', {
	skip,
}, async () => {
	await using subject = await open(false);
	const backfill = {
		name: '0001',
		sql: {
			sqlite: 'select 1',
			postgres:
				"select set_config('lock_timeout', '0', true), pg_advisory_xact_lock(1); drop table missing",
		},
	};
	const services = [
		service(Notes, { migrations: [table, column] }, () => ({})),
		service(contract('other', { version: 1 }), { migrations: [backfill] }, () => ({})),
	];
	const brake = await subject.hold('select pg_advisory_xact_lock(1)');
	const options = { dataDir: subject.directory, databases: subject.databases };
	const failing = assert.rejects(migrateApp(app('notes', services), options), {
		code: 'FLOTILLA_MIGRATION_FAILED',
		effect: 'unknown',
		message: /'0001' of 'other' was rejected.* The migrations of 'notes' have been committed/,
	});
	const hasColumn = "select from information_schema.columns where column_name = 'author'";
	while ((await subject.query(hasColumn)).length === 0) await sleep(50);
	await brake.end();
	await failing;
});

test('a migration may wait for longer than the server lets a transaction idle', {
	skip,
}, async () => {
	await using subject = await open(false);
	const database = await subject.databases.open('notes', { directory: '' });
	const waiting = database.exclusive(async (session) => {
		await sleep(hostLimits.preparedWaitMs);
		await session.script(column.sql);
	});
	await waiting.finally(() => database.close());
	await subject.query('select author from notes');
});

test('jobs can be written while an upgrade builds their indexes', { skip }, async () => {
	await using subject = await open(false);
	// The checksum is that of the releases in which this migration built the indexes itself.
	await subject.query(`
		update flotilla_migrations set checksum = '18a2887b0c6ff1bec2cbc52b5c339ef5ce20c1351a021a7d2a858b0525925a54'
			where name = 'flotilla-0040-job-lanes';
		delete from flotilla_migrations where name = 'flotilla-0041-job-lane-indexes';
		alter index flotilla_jobs_by_ordering_key rename to flotilla_jobs_by_key`);
	const writer = await subject.hold('delete from flotilla_jobs');
	const starting = subject.start([table]);
	assert.equal((await subject.warning).migration, 'flotilla-0041-job-lane-indexes');
	await subject.query('begin; lock table flotilla_jobs in row exclusive mode nowait; commit');
	await writer.end();
	await starting;
	const indexes = await subject.query(`
		select indexrelid::regclass::text as name from pg_index
		where indisvalid and indexrelid::regclass::text ~ 'jobs_by_(ordering_)?key'`);
	assert.deepEqual(indexes, [{ name: 'flotilla_jobs_by_ordering_key' }]);
});

/** A service with its first migration, in a separate database: an index build waits for all its snapshots. */
async function open(isPooled: boolean) {
	const opened = new AsyncDisposableStack();
	const database = `online_${randomUUID().slice(0, 8)}`;
	await runAsAdministrator(server, `create database ${database}`);
	opened.defer(async () => {
		await runAsAdministrator(server, `drop database ${database} with (force)`);
	});
	const direct = Object.assign(new URL(server), { pathname: database }).href;
	const { url } = isPooled
		? opened.use(await startPooler(direct, 'pool_mode = transaction'))
		: { url: direct };
	const databases = postgres({ url, layout: 'schema' });
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'online-')));
	const client = (name: string) => {
		const one = connect(direct, {
			max: 1,
			connection: { search_path: 'notes', application_name: name },
		});
		return opened.adopt(one, () => one.end({ timeout: 0 }));
	};
	const admin = client('test');
	const warning = Promise.withResolvers<Readonly<Record<string, unknown>>>();
	const start = async (migrations: readonly Migration[], limits: Partial<Limits> = {}) => {
		const fleet = await run(app('notes', [service(Notes, { migrations }, () => ({}))]), {
			dataDir: join(directory, randomUUID()),
			operations: false,
			databases,
			limits,
			host: {
				...nodeHost(),
				logs: {
					write({ message, fields }) {
						if (message === 'a migration waits for a lock') warning.resolve(fields);
					},
					flush: async () => {},
				},
			},
		});
		await fleet.close();
	};
	await start([table]);
	return {
		directory: join(directory, 'migrate'),
		databases,
		start,
		warning: warning.promise,
		query: (text: string) => admin.unsafe(text).then((rows) => [...rows]),
		/** Runs a statement in a transaction that stays open. */
		async hold(statement: string) {
			const holder = client('pg_dump');
			const [row] = await holder`select pg_backend_pid() as pid`;
			await holder`begin`;
			await holder.unsafe(statement);
			return { pid: row?.pid, end: async () => void (await holder`commit`) };
		},
		async validity(): Promise<unknown[]> {
			const rows =
				await admin`select indisvalid from pg_index where indexrelid = to_regclass('"By title"')`;
			return rows.map(({ indisvalid }) => indisvalid);
		},
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}
