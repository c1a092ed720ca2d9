import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { NewJob } from '../model/job.ts';
import { firstState } from '../model/job-life.ts';
import { keyOfRun, type Schedule } from '../model/schedule.ts';
import { replan } from './states.ts';

/** Inserts a schedule that an implementation declares, or corrects its version and its time. */
export async function declareSchedule(
	session: SqlSession,
	schedule: Schedule,
	nowMs: number,
): Promise<void> {
	const { id, service, operation, version, next } = schedule;
	const dueMs = next(nowMs);
	await session.query(sql`
		insert into flotilla_jobs (id, service, operation, ordering_key, input, context,
			idempotency_key, priority, state, due_ms, failed_attempts, error, sent_at_ms, run_ms, version, since_version)
		values (${id}, ${service}, ${operation}, null, '', '{}', ${keyOfRun(id, dueMs)}, 1, ${firstState(false, false)}, ${dueMs},
			0, '', ${nowMs}, ${dueMs}, ${version}, 1)
		on conflict (id) do update set version = excluded.version, since_version = 1`);
	await replanSchedule(session, schedule, nowMs);
}

/** Gives a schedule its next time. A run that is due stays due: it was missed, or an operator has asked for it. */
export async function replanSchedule(
	session: SqlSession,
	{ id, next }: Schedule,
	nowMs: number,
): Promise<void> {
	const dueMs = next(nowMs);
	await session.query(sql`
		update flotilla_jobs
		set state = ${replan.to}, idempotency_key = ${keyOfRun(id, dueMs)}, run_ms = ${dueMs}, due_ms = ${dueMs}, place = null
		where id = ${id} and ${replan.from} and failed_attempts = 0 and due_ms > ${nowMs} and due_ms <> ${dueMs}`);
}

/** Reads the times of the runs that are yet to come, by the ids of their schedules. */
export async function readPlannedRuns(
	session: SqlSession,
	ids: readonly string[],
	nowMs: number,
): Promise<ReadonlyMap<string, number>> {
	const { rows } = await session.query(sql`
		select id, due_ms from flotilla_jobs where id in (${list(ids)}) and failed_attempts = 0 and due_ms > ${nowMs}`);
	return new Map(rows.map(({ id, due_ms }) => [String(id), Number(due_ms)]));
}

/** The stored schedule that a new one with the same job key and the same times replaces. */
export interface ReplacedSchedule {
	readonly nowMs: number;
	/** The time of its next run, unless that has begun or an operator has asked for it. */
	readonly plannedMs: number | undefined;
	/** The time of its current run. */
	readonly runMs: number | undefined;
}

export async function readReplacedSchedule(
	session: SqlSession,
	{ jobKey, schedule }: NewJob,
	now: Sql,
): Promise<ReplacedSchedule> {
	const same = sql`from flotilla_jobs where job_key = ${jobKey} and schedule = ${schedule}`;
	const { rows } = await session.query(sql`
		select ${now} as now, (select run_ms ${same}) as run,
			(select due_ms ${same} and ${replan.from} and failed_attempts = 0 and takeovers = 0 and due_ms > 0) as planned`);
	const { now: nowMs, planned = null, run = null } = rows[0] ?? {};
	return {
		nowMs: Number(nowMs),
		plannedMs: planned === null ? undefined : Number(planned),
		runMs: run === null ? undefined : Number(run),
	};
}
