import { issue } from '../../../database/session/issue.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import { type ClaimRequest, hasConcurrency } from '../model/lanes.ts';
import { holdsSlot } from './states.ts';

// `flotilla_job_lanes` has a row for each lane that has limits, and one without a version for each that was paused.
// Instances lock it to claim one after another.

/** The room that the limits of a lane leave for one claim. */
export interface Allowance {
	readonly count: number;
	/** The jobs that hold a slot, by their groups. */
	readonly started: ReadonlyMap<string, number>;
	readonly isSaturated: boolean;
	/** The time until the rate allows a job. */
	readonly waitMs: number;
	readonly nowMs: number;
	/** See `LaneMemory`. */
	readonly startedFromMs: number;
}

/** Locks a lane until the transaction ends, and counts its jobs in all instances. */
export async function lockLane(
	session: SqlSession,
	request: ClaimRequest,
	{ dialect, now }: { readonly dialect: Dialect; readonly now: Sql },
): Promise<Allowance> {
	const { operation, options, memory } = request;
	const lock = dialect === 'postgres' ? sql`for update` : sql``;
	// It skips dead rows. Only PostgreSQL has any, and only there is `now` read after the lock.
	const knownMs = dialect === 'postgres' ? (memory.startedFromMs ?? 0) : 0;
	const fromMs = sql`case when ${now} < ${knownMs} then 0 else cast(${knownMs} as bigint) end`;
	issue(
		session,
		sql`insert into flotilla_job_lanes (operation) values (${operation}) on conflict do nothing`,
	);
	// Only a statement that begins after the lock sees the claims of its former holder.
	const [lane, time, slots] = await Promise.all([
		session.query(
			sql`select next_start_us from flotilla_job_lanes where operation = ${operation} ${lock}`,
		),
		session.query(sql`select ${now} as now`),
		hasConcurrency(options)
			? session.query(sql`
				select group_key, count(*) as jobs, min(started_ms) as since from flotilla_jobs
				where operation = ${operation} and started_ms >= (select ${fromMs}) group by group_key`)
			: { rows: [] },
	]);
	const nowMs = Number(time.rows[0]?.now);
	const started = new Map(slots.rows.map((row) => [String(row.group_key), Number(row.jobs)]));
	const free =
		(options.concurrency ?? Infinity) - [...started.values()].reduce((sum, jobs) => sum + jobs, 0);
	const rate = rateAllowance(
		options.perSecond,
		Number(lane.rows[0]?.next_start_us) / 1_000 - nowMs,
	);
	return {
		count: Math.max(0, Math.min(request.count, free, rate.count)),
		started,
		isSaturated: free <= 0,
		waitMs: rate.waitMs,
		nowMs,
		startedFromMs: slots.rows.reduce(
			(first, { since }) => Math.min(first, Number(since)),
			nowMs - jobLimits.claimLagMs,
		),
	};
}

/** Uses the rate of a locked lane until a time. */
export function useRate(session: SqlSession, operation: string, untilMs: number): void {
	issue(
		session,
		sql`update flotilla_job_lanes set next_start_us = ${Math.ceil(untilMs * 1_000)} where operation = ${operation}`,
	);
}

/** One claim takes the jobs of a short time, because a commit for each could not keep up with a high rate. */
function rateAllowance(
	perSecond: number | undefined,
	usedMs: number,
): { readonly count: number; readonly waitMs: number } {
	if (perSecond === undefined) return { count: Infinity, waitMs: 0 };
	const count = Math.max(1, Math.floor((perSecond * jobLimits.rateWindowMs) / 1_000));
	// A later time comes from a clock that was set back, or from a lower rate.
	const isUsed = usedMs > 0 && usedMs <= (count * 1_000) / perSecond + jobLimits.claimLagMs;
	return isUsed ? { count: 0, waitMs: usedMs } : { count, waitMs: 0 };
}

/** Pauses or resumes all versions of a command. @param name Such as `mailer.send`. */
export async function storePause(
	session: SqlSession,
	name: string,
	isPaused: boolean,
): Promise<void> {
	await session.query(sql`
		insert into flotilla_job_lanes (operation, is_paused) values (${name}, ${Number(isPaused)})
		on conflict (operation) do update set is_paused = excluded.is_paused`);
}

/** The lanes of a service, in all its instances. */
export interface LaneUse {
	/** The names of the commands that are paused. */
	readonly paused: ReadonlySet<string>;
	/** The number of jobs that hold a slot, by lasting address. */
	readonly slots: ReadonlyMap<string, number>;
}

export async function readLaneUse(session: SqlSession): Promise<LaneUse> {
	const [paused, slots] = await Promise.all([
		session.query(sql`select operation from flotilla_job_lanes where is_paused = 1`),
		session.query(
			sql`select operation, count(*) as jobs from flotilla_jobs where ${holdsSlot} group by operation`,
		),
	]);
	return {
		paused: new Set(paused.rows.map(({ operation }) => String(operation))),
		slots: new Map(slots.rows.map(({ operation, jobs }) => [String(operation), Number(jobs)])),
	};
}
