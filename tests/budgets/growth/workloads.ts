import assert from 'node:assert/strict';
import { app, contract, service } from 'flotilla';
import { type Database, nodeHost, type SqlSession } from 'flotilla/engine';
import { Pager } from '../../../packages/flotilla/src/admin/page.ts';
import { sql } from '../../../packages/flotilla/src/database/statements/sql.ts';
import { LogReads } from '../../../packages/flotilla/src/features/events/runner/log-reads.ts';
import { ReaderQueue } from '../../../packages/flotilla/src/features/events/runner/reader-queue.ts';
import { listFailed as listFailedEvents } from '../../../packages/flotilla/src/features/events/store/failed-events.ts';
import { deleteOldEvents } from '../../../packages/flotilla/src/features/events/store/log-deletion.ts';
import { listEvents } from '../../../packages/flotilla/src/features/events/store/log-listing.ts';
import {
	countBacklog,
	listParked,
} from '../../../packages/flotilla/src/features/events/store/parked.ts';
import { JobCount } from '../../../packages/flotilla/src/features/jobs/runner/count.ts';
import { claimJobs } from '../../../packages/flotilla/src/features/jobs/store/claim.ts';
import {
	listFailed as listFailedJobs,
	listJobs,
} from '../../../packages/flotilla/src/features/jobs/store/listing.ts';
import { retryFailed } from '../../../packages/flotilla/src/features/jobs/store/queue.ts';
import { findUnreadable } from '../../../packages/flotilla/src/features/jobs/store/stored-jobs.ts';
import { survey } from '../../../packages/flotilla/src/features/jobs/store/survey.ts';
import {
	listFailed as listFailedSagas,
	listSagas,
} from '../../../packages/flotilla/src/features/sagas/store/listing.ts';
import { sample } from '../../../packages/flotilla/src/features/sagas/store/sample.ts';
import { sweepSagas } from '../../../packages/flotilla/src/features/sagas/store/sweep.ts';
import { defaultLimits as limits } from '../../../packages/flotilla/src/limits.ts';
import { StoredCommands } from '../../../packages/flotilla/src/service/stored-commands.ts';
import { Telemetry } from '../../../packages/flotilla/src/telemetry/telemetry.ts';
import { sweepRecords } from '../../../packages/flotilla/src/work/expired-records.ts';
import type { MeteredDatabase } from './metered-database.ts';

export interface Workload {
	readonly name: string;
	/** Whether it handles every row. Then only its cost in one turn of the event loop is constant. */
	readonly isLinear?: boolean;
	/** Changes the data, also for the workloads after it. */
	readonly prepare?: (metered: MeteredDatabase, size: number) => Promise<unknown>;
	/** @param outside The same database, for checks whose cost on PostgreSQL does not count. */
	readonly run: (database: Database, size: number, outside: Database) => Promise<unknown>;
}

const host = nodeHost();
const { clock, random } = host;
const telemetry = new Telemetry(host);
const now = sql`cast(${2e12} as bigint)`;
const reader = { reader: 'receiver', events: ['sender@1/sent'] };
const Mailer = contract('mailer', { version: 1, commands: { send: {} } });
const mailer = service(Mailer, {}, () => ({ commands: { send: () => {} } }));
const commands = new StoredCommands(app('mail', [mailer]), [Mailer]);

const numbers = (size: number): string =>
	`(with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${size}) select n from numbers) as numbers`;
/** An id that sorts like `n`. */
const id = 'cast(1000000 + n as text)';

const events = (size: number, key: string): string[] => [
	'delete from flotilla_parked',
	'delete from flotilla_log',
	`insert into flotilla_log (position, id, event, ordering_key, data, context, emitted_at_ms)
		select n, ${id}, 'sender@1/sent', ${key}, '{}', '{}', n from ${numbers(size)}`,
	`insert into flotilla_readers (reader, events, cursor_events, position, renewed_at_ms)
		values ('receiver', '{"sender@1/sent":0}', '["sender@1/sent"]', 0, 0) on conflict (reader) do update set position = 0`,
];

const jobs = (size: number, state: string, group = `''`): string[] => [
	'delete from flotilla_jobs',
	`insert into flotilla_jobs (id, service, operation, input, context, idempotency_key, priority, state, due_ms,
			failed_attempts, error, sent_at_ms, place, group_key, since_version)
		select ${id}, 'mailer', 'mailer@1/send', '', '{}', ${id}, 1, ${state},
			case when ${state} = 'delayed' then 3e12 when ${state} = 'rejected' then n else 0 end, 0, '', n, n, ${group}, 1 from ${numbers(size)}`,
];

/** The oldest three have failed, and the next three run. */
const sagas = (size: number): string[] => [
	`insert into flotilla_sagas (id, operation, input, context, depth, idempotency_key, state, outcome, worker, epoch,
			wake_at_ms, failed_attempts, counted_attempts, error, began_at_ms, changed_at_ms, shape)
		select ${id}, 'trips@1/book', '', '{}', 0, '',
			case when n <= 3 then 'failed' when n <= 6 then 'running' when n % 2 = 0 then 'waiting' else 'ended' end, '',
			case when n between 4 and 6 then 'worker' else '' end, 1, n, 0, 0, '', n, n, n % 3 from ${numbers(2 * size)}`,
];

const analyze =
	'analyze flotilla_log, flotilla_parked, flotilla_jobs, flotilla_sagas, flotilla_once';

/** On PostgreSQL it leaves no dead rows of earlier workloads, and gives the planner statistics. */
function seed(statements: (size: number) => string[]): NonNullable<Workload['prepare']> {
	return ({ database, run }, size) => {
		if (database.dialect === 'sqlite') return run(...statements(size));
		return run(...statements(size).map((one) => one.replace(/^delete from/, 'truncate')), analyze);
	};
}

const query =
	(work: (session: SqlSession, size: number) => Promise<unknown>): Workload['run'] =>
	(database, size) =>
		database.transaction((session) => work(session, size));

const firstPage = new Pager(undefined, 20);

/** Runs a reader until it has delivered so many events, or else one of the tenant `small`. The others may hang. */
async function deliver(database: Database, count: number | 'small'): Promise<void> {
	const done = Promise.withResolvers<void>();
	let delivered = 0;
	const queue = new ReaderQueue({
		database,
		reads: new LogReads(database),
		subscriber: {
			service: reader.reader,
			deliver: async ({ orderingKey }) => {
				if (++delivered === count || orderingKey.endsWith('=small')) done.resolve();
				await (count === 'small' ? done.promise : new Promise(setImmediate));
			},
		},
		events: reader.events,
		position: 0,
		head: 0,
		// Only retries use it.
		attempts: undefined as never,
		policies: () => ({}),
		...{ clock, random, telemetry, limits },
	});
	queue.start();
	await done.promise;
	await queue.close();
}

function claim(database: Database, place: number): Promise<number> {
	const request = {
		...({ operation: 'mailer@1/send', priority: 'background' } as const),
		...{ count: 8, from: { place, entry: 0 }, options: {}, memory: { group: 'large' } },
	};
	const worker = { name: 'worker', isAlive: sql`1 = 1`, dialect: database.dialect, now };
	return database.transaction(async (session) => {
		const claimed = await claimJobs(session, request, worker);
		return Math.max(...claimed.jobs.map((job) => job.place));
	});
}

async function hasRows(database: Database, table: 'jobs' | 'once'): Promise<boolean> {
	const text = `select 1 as found from flotilla_${table} limit 1`;
	const { rows } = await database.snapshot((session) =>
		session.query({ strings: [text], values: [] }),
	);
	return rows.length > 0;
}

const withSmall = (size: number, key: string): string =>
	`case when n = ${size} then 'k@tenant=small' else ${key} || '@tenant=large' end`;

export const workloads: readonly Workload[] = [
	{
		name: 'counting a backlog of events',
		prepare: seed((size) => events(size, withSmall(size, `'k'`))),
		run: query(async (session, size) => {
			const { waiting } = await countBacklog(session, { ...reader, position: 0 });
			assert.equal(waiting, size);
		}),
	},
	{
		name: 'listing the newest events',
		run: query((session) => listEvents(session, { after: undefined, last: 20, count: 20 })),
	},
	{
		name: 'reading past the backlog of a key',
		isLinear: true,
		run: (database) => deliver(database, 'small'),
	},
	{
		name: 'delivering the backlog of a key',
		isLinear: true,
		prepare: seed((size) => events(size, `'k'`)),
		run: deliver,
	},
	{
		name: 'delivering the backlogs of three tenants',
		isLinear: true,
		prepare: seed((size) => events(size, `${id} || '@tenant=' || cast(n % 3 as text)`)),
		run: deliver,
	},
	{
		name: 'deleting old events',
		// All later workloads run beside that snapshot too.
		prepare: (metered) => metered.holdSnapshot(),
		isLinear: true,
		run: async (database) => {
			while ((await database.transaction((session) => deleteOldEvents(session, 2e12))) > 0);
		},
	},
	{
		name: 'polling parked keys',
		prepare: seed((size) => [
			`insert into flotilla_parked (reader, ordering_key, position, attempts, next_at_ms, error)
				select 'receiver', ${id}, n, 1, 0, '' from ${numbers(size)}`,
		]),
		run: query((session) => listParked(session, reader.reader, 33)),
	},
	{
		name: 'listing failed events',
		run: query((session) => listFailedEvents(session, {}, firstPage)),
	},
	{
		name: 'checking the jobs at a start',
		prepare: seed((size) =>
			jobs(
				size,
				`case when n > ${size - 3} then 'failed' when n % 2 = 0 then 'due' else 'delayed' end`,
				`case when n = ${size - 4} then 'small' else 'large' end`,
			),
		),
		run: query(async (session) => {
			assert.equal(await findUnreadable(session, 'sender', commands), undefined);
			await retryFailed(session, now);
		}),
	},
	{ name: 'surveying jobs', run: query((session) => survey(session, 'worker')) },
	{ name: 'listing jobs', run: query((session) => listJobs(session, now, {}, firstPage)) },
	{
		name: 'listing failed jobs',
		run: query(async (session) => {
			await listJobs(session, now, { state: 'failed' }, firstPage);
			await listFailedJobs(session, now, {}, firstPage);
		}),
	},
	{
		name: 'claiming the job of a tenant behind the backlog of another',
		run: async (database, size) => assert.equal(await claim(database, 0), size - 4),
	},
	{
		name: 'counting and deleting rejected jobs',
		isLinear: true,
		prepare: seed((size) => jobs(size, `'rejected'`)),
		run: async (database, _, outside) => {
			const count = new JobCount({ database, clock, telemetry, limits });
			await count.refresh();
			while (await hasRows(outside, 'jobs')) await new Promise(setImmediate);
			await count.close();
		},
	},
	{
		name: 'checking the sagas at a start',
		prepare: seed(sagas),
		run: query((session) => sample(session, 20)),
	},
	{
		name: 'listing sagas',
		run: query(async (session, size) => {
			await listSagas(session, {}, firstPage);
			await listSagas(session, {}, new Pager([-size, ''], 20));
		}),
	},
	{
		name: 'listing failed sagas',
		run: query(async (session) => {
			await listSagas(session, { state: 'failed' }, firstPage);
			await listFailedSagas(session, {}, firstPage);
		}),
	},
	{
		name: 'listing running sagas',
		run: query((session) => listSagas(session, { state: 'running' }, firstPage)),
	},
	{
		name: 'deleting old sagas',
		isLinear: true,
		run: async (database) => {
			// It logs only for sagas that never started.
			const parts = { database, clock, limits, log: undefined as never };
			for (let fromMs: number | undefined = 0; fromMs !== undefined;)
				fromMs = await sweepSagas(parts, fromMs);
		},
	},
	{
		name: 'deleting idempotency records, of which half belong to sagas',
		isLinear: true,
		prepare: seed((size) => [
			`insert into flotilla_once (scope, key, input_digest, outcome, value, expires_at_ms, version, holder)
				select 'call', ${id}, '', 'answer', '', n, 1, case when n % 2 = 0 then 'trips/' || ${id} end from ${numbers(size)}`,
		]),
		run: async (database, _, outside) => {
			for (let fromMs: number | undefined = 0; fromMs !== undefined;)
				fromMs = await sweepRecords(database, { fromMs, nowMs: 2e12 }, async () => new Set());
			assert.equal(await hasRows(outside, 'once'), false);
		},
	},
	{
		name: 'claiming jobs beside an open snapshot',
		prepare: async (metered, size) => {
			await seed(() => jobs(size + 50, `'due'`, `'large'`))(metered, size);
			await metered.holdSnapshot();
			await metered.run(`delete from flotilla_jobs where place <= ${size}`);
		},
		run: (database, size) => claim(database, size + 1),
	},
];
