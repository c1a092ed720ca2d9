import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import type { Ending } from '../model/ending.ts';
import type { Job } from '../model/job.ts';
import type { Claim, ClaimRequest } from '../model/lanes.ts';
import { claimAwaiting, claimJobs, type Worker } from './claim.ts';
import { recordEndings, recordProgress, releaseUnstarted } from './endings.ts';
import { type Opening, openingColumns, openingOf, skipLocked, timeOf } from './rows.ts';
import { fallDue, isAwaiting, isTimed } from './states.ts';

/** All that an instance has to write to a queue. It takes one transaction, so the jobs of a busy queue share their commits. */
export interface Turn {
	readonly endings: readonly Ending[];
	/** The new progress of running jobs, as JSON. */
	readonly progress: readonly (readonly [Job, string])[];
	/** The ids of jobs that it has claimed and will not start. */
	readonly unstarted: readonly string[];
	/** Set when timed jobs are due: none is due earlier. */
	readonly dueFromMs: number | undefined;
	/** How many jobs may ask for their sagas. */
	readonly checks: number;
	readonly requests: readonly ClaimRequest[];
}

export interface TurnResult {
	readonly openings: readonly Opening[];
	readonly claims: ReadonlyMap<ClaimRequest, Claim>;
	/** The jobs that ask for their sagas. */
	readonly awaiting: readonly Job[];
}

export function isEmpty({
	endings,
	progress,
	unstarted,
	dueFromMs,
	checks,
	requests,
}: Turn): boolean {
	const count = endings.length + progress.length + unstarted.length + checks + requests.length;
	return count === 0 && dueFromMs === undefined;
}

export async function takeTurn(
	session: SqlSession,
	turn: Turn,
	parts: { readonly worker: Worker; readonly missedRuns: number },
): Promise<TurnResult> {
	const { worker } = parts;
	for (const [job, progress] of turn.progress) recordProgress(session, job, progress, worker);
	const openings = [...(await recordEndings(session, turn.endings, parts))];
	if (turn.unstarted.length > 0)
		openings.push(...(await releaseUnstarted(session, turn.unstarted, worker)));
	if (turn.dueFromMs !== undefined)
		openings.push(...(await admitDue(session, turn.dueFromMs, worker)));
	const awaiting = turn.checks > 0 ? await claimAwaiting(session, turn.checks, worker) : [];
	if (turn.checks > 0) {
		const { rows } = await session.query(
			sql`select min(check_ms) as next from flotilla_jobs where ${isAwaiting}`,
		);
		openings.push({ checkMs: timeOf(rows[0]?.next) });
	}
	const claims = new Map<ClaimRequest, Claim>();
	// All instances lock lanes in the same order.
	for (const request of turn.requests.toSorted(byLane)) {
		claims.set(request, await claimJobs(session, request, worker));
	}
	return { openings, claims, awaiting };
}

/** Puts some of the timed jobs that are due in line, and finds the next one. */
async function admitDue(
	session: SqlSession,
	fromMs: number,
	{ now, dialect }: Worker,
): Promise<readonly Opening[]> {
	const timed = sql`from flotilla_jobs where ${isTimed} and due_ms >= ${fromMs}`;
	const [admitted, { rows }] = await Promise.all([
		session.query(sql`
			update flotilla_jobs set state = ${fallDue.to}, place = ${now} where entry in (
				select entry ${timed} and due_ms <= ${now}
				order by due_ms, entry limit ${jobLimits.orderingBatchSize} ${skipLocked(dialect)})
			returning ${openingColumns}`),
		session.query(sql`select min(due_ms) as next ${timed}`),
	]);
	return [...admitted.rows.map(openingOf), { dueMs: timeOf(rows[0]?.next) }];
}

function byLane(left: ClaimRequest, right: ClaimRequest): number {
	return Number(left.operation > right.operation) - Number(left.operation < right.operation);
}
