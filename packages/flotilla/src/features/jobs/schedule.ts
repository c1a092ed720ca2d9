import { madeKeys } from '../../call/made-keys.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import type { RetryPolicy } from '../../work/retry-policy.ts';
import type { Decision, Job } from './job.ts';
import type { NextTime } from './timing.ts';

/**
 * A command that runs at certain times. It is a job that never ends: after each run it waits for its next
 * time, so that runs do not pile up. The idempotency key of a run contains its time.
 */
export interface Schedule {
	/** The id of its job: `every/closeDay`. */
	readonly id: string;
	/** The called service, which is the scheduling one. */
	readonly service: string;
	/** The address of the command. */
	readonly operation: string;
	readonly next: NextTime;
	readonly retry: RetryPolicy | undefined;
}

/** A run of a schedule: the next one, or another try of the last one. */
export interface Run {
	readonly dueMs: number;
	readonly idempotencyKey: string;
	readonly attempts: number;
	readonly error: string;
}

/** Stored in job ids and idempotency keys, so it must not change. */
const prefix = 'every/';

/** The idempotency key of the run that is due at a time. */
function keyOf(id: string, dueMs: number): string {
	return `${madeKeys.job}${id} ${dueMs}`;
}

export function scheduleId(command: string): string {
	return `${prefix}${command}`;
}

/** Whether a job stands for a schedule; of another version of the service, perhaps. */
export function isScheduled({ id }: Pick<Job, 'id'>): boolean {
	return id.startsWith(prefix);
}

/**
 * Decides when a schedule runs next. A failed run is tried again until the next one is due, which takes its
 * place. Times that have passed in the meantime are skipped.
 */
export function nextRun(
	{ id, next }: Pick<Schedule, 'id' | 'next'>,
	job: Pick<Job, 'dueMs' | 'idempotencyKey'>,
	decision: Decision,
	nowMs: number,
): Run {
	const dueMs = next(Math.max(nowMs, job.dueMs));
	const error = decision.state === 'ended' ? '' : decision.error;
	if (decision.state === 'retrying' && nowMs + decision.delayMs < dueMs) {
		const { idempotencyKey } = job;
		return { dueMs: nowMs + decision.delayMs, idempotencyKey, attempts: decision.attempts, error };
	}
	return { dueMs, idempotencyKey: keyOf(id, dueMs), attempts: 0, error };
}

/**
 * Inserts the schedules that are new, and corrects those whose version or times have changed, or whose clock was
 * set back. A run that is due stays due: it was missed, or an operator has asked for it.
 */
export async function declareSchedules(
	session: SqlSession,
	schedules: Iterable<Schedule>,
	nowMs: number,
): Promise<void> {
	for (const { id, service, operation, next } of schedules) {
		const dueMs = next(nowMs);
		const key = keyOf(id, dueMs);
		await session.query(sql`
			insert into flotilla_jobs (id, service, operation, ordering_key, input, context,
				idempotency_key, priority, state, due_ms, attempts, error, sent_at_ms)
			values (${id}, ${service}, ${operation}, null, '', '{}', ${key}, 1, 'waiting', ${dueMs}, 0, '', ${nowMs})
			on conflict (id) do update set operation = excluded.operation`);
		const { rows } = await session.query(sql`select due_ms from flotilla_jobs where id = ${id}`);
		const knownMs = Number(rows[0]?.due_ms);
		if (knownMs <= nowMs || knownMs === dueMs) continue;
		await session.query(sql`
			update flotilla_jobs set idempotency_key = ${key}, due_ms = ${dueMs}
			where id = ${id} and attempts = 0`);
	}
}

/**
 * Finds schedules whose next run was planned by a version with other times.
 *
 * @param now The present, as a piece of SQL.
 * @returns The time until this version would have run each of them once; 0 if there are none.
 */
export async function findRescheduled(
	session: SqlSession,
	schedules: ReadonlyMap<string, Schedule>,
	now: Sql,
): Promise<number> {
	const { rows } = await session.query(sql`
		select id, due_ms, ${now} as now from flotilla_jobs
		where id in (${list([...schedules.keys()])}) and attempts = 0 and due_ms > ${now}`);
	const delays = rows.map((row) => {
		const dueMs = (schedules.get(String(row.id)) as Schedule).next(Number(row.now));
		return dueMs === Number(row.due_ms) ? 0 : dueMs - Number(row.now);
	});
	return Math.max(0, ...delays);
}

/** Records the next run of a schedule, unless another instance has done so. */
export async function recordRun(
	session: SqlSession,
	schedule: Schedule,
	job: Job,
	{ decision, now }: { readonly decision: Decision; readonly now: Sql },
): Promise<void> {
	const { rows } = await session.query(sql`select ${now} as now`);
	const run = nextRun(schedule, job, decision, Number(rows[0]?.now));
	await session.query(sql`
		update flotilla_jobs
		set due_ms = ${run.dueMs}, idempotency_key = ${run.idempotencyKey}, attempts = ${run.attempts},
			error = ${run.error}
		where id = ${job.id} and idempotency_key = ${job.idempotencyKey} and attempts = ${job.attempts}`);
}
