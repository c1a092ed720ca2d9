import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { isAlive } from '../../../work/workers.ts';
import { priorities } from '../model/job.ts';
import { allOf, type Opening, timeOf } from './rows.ts';
import { holdsSlot, isAwaiting, isDue, isTimed } from './states.ts';

/** The small facts that every instance reads at each poll. */
export interface Poll {
	readonly nowMs: number;
	/** The names of the commands whose lanes are paused. */
	readonly paused: readonly string[];
	/** The leases of all workers. */
	readonly leases: readonly SqlRow[];
}

/** @param isWorker The condition that selects the leases of workers. */
export async function poll(session: SqlSession, now: Sql, isWorker: Sql): Promise<Poll> {
	const { rows } = await session.query(sql`
		select 'lease' as kind, name, holder, renewal from flotilla_leases where ${isWorker}
		union all select 'paused', operation, '', 0 from flotilla_job_lanes where is_paused = 1
		union all select 'now', '', '', ${now}`);
	const {
		now: [time] = [],
		paused = [],
		lease = [],
	} = Object.groupBy(rows, ({ kind }) => String(kind));
	return {
		nowMs: Number(time?.renewal),
		paused: paused.map(({ name }) => String(name)),
		leases: lease,
	};
}

/** The beginning of each index. It makes up for notifications that were lost. */
export interface Survey {
	readonly openings: readonly Opening[];
	/** For each lane with jobs in line, how many hold a slot. Counts beyond the largest `concurrency` are cut. */
	readonly started: ReadonlyMap<string, number>;
	/** The other workers that have jobs and no lease. */
	readonly gone: readonly string[];
	/** The ids of the jobs of this worker. */
	readonly own: readonly string[];
}

/** Whether some job waits or runs. */
export function showsJobs({ openings, gone, own }: Survey): boolean {
	const hasTime = (one: Opening) =>
		'place' in one || ('dueMs' in one ? one.dueMs : one.checkMs) < Infinity;
	return openings.some(hasTime) || gone.length + own.length > 0;
}

const firstLane = sql`select min(operation) from flotilla_jobs where ${isDue}`;

const heads = priorities.map(
	(_, priority) => sql`
		select 'head' as kind, name, cast(${priority} as bigint) as number, (
			select min(place) from flotilla_jobs where ${isDue} and operation = name and priority = ${priority}) as time
		from lanes where name is not null`,
);

/** Reads a few rows of each lane, however long it is, and the running jobs. */
export async function survey(session: SqlSession, worker: string): Promise<Survey> {
	const { rows } = await session.query(sql`
		with recursive lanes (name) as (
			select (${firstLane})
			union all select (${firstLane} and operation > name) from lanes where name is not null)
		${allOf(heads)}
		union all select 'started', name, (
			select count(*) from (
				select 1 from flotilla_jobs where operation = name and ${holdsSlot} limit 1024) as slots), null
			from lanes where name is not null
		union all select 'due', '', 0, (select min(due_ms) from flotilla_jobs where ${isTimed})
		union all select 'check', '', 0, (select min(check_ms) from flotilla_jobs where ${isAwaiting})
		union all select 'own', id, 0, null from flotilla_jobs where worker = ${worker}
		union all select distinct 'gone', worker, 0, 0 from flotilla_jobs
			where worker is not null and worker <> ${worker} and not ${isAlive(sql`worker`)}`);
	const kinds = Object.groupBy(rows, ({ kind }) => String(kind));
	const { head = [], started = [], due = [], check = [], own = [], gone = [] } = kinds;
	const lines = head
		.filter(({ time }) => time !== null)
		.map(({ name, number, time }) => ({
			operation: String(name),
			priority: priorities[Number(number)] ?? 'background',
			place: Number(time),
		}));
	return {
		openings: [...lines, { dueMs: timeOf(due[0]?.time) }, { checkMs: timeOf(check[0]?.time) }],
		started: new Map(started.map(({ name, number }) => [String(name), Number(number)])),
		gone: gone.map(({ name }) => String(name)),
		own: own.map(({ name }) => String(name)),
	};
}
