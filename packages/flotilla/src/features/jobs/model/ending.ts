import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import {
	type Awaiting,
	checkDelayMs,
	type Decision,
	decide,
	type Job,
	type Outcome,
} from './job.ts';
import type { AttemptEvent } from './job-life.ts';
import { isScheduled, nextRun, type Run, type Schedule } from './schedule.ts';

/** The end of an attempt, which has yet to be recorded. */
export interface Ending {
	readonly job: Job;
	readonly decision: Decision | Awaiting;
	/** The last progress, as JSON. */
	readonly progress: string | undefined;
	readonly schedule: Schedule | undefined;
}

/** An attempt whose call has ended. */
export interface EndedAttempt extends Pick<Ending, 'job' | 'schedule'> {
	/** Whether its command has begun a saga, and it matters to another job or to the next run when that ends. */
	readonly awaitsSaga: boolean;
}

/** Whether a job stands for a schedule that only another version of the service declares. */
export function isUndeclared(job: Job, schedule: Schedule | undefined): boolean {
	return isScheduled(job) && schedule === undefined;
}

/** Like `decide`, for a job that may be a schedule, or wait for a saga. */
export function decideAttempt(
	{ job, schedule, awaitsSaga }: EndedAttempt,
	outcome: Outcome,
	retries: Parameters<typeof decide>[2],
): Decision | Awaiting {
	if (awaitsSaga) return { state: 'awaiting', error: '' };
	if (job.state === 'checking' && outcome !== 'completed' && !isUndeclared(job, schedule)) {
		const hasEnded =
			outcome.isRejected ||
			isFlotillaError(outcome.cause, 'FLOTILLA_RESULT_ERASED') ||
			isFlotillaError(outcome.cause, 'FLOTILLA_SAGA_COMPENSATED');
		// Any other error says nothing about the saga.
		return hasEnded ? { state: 'ended' } : { state: 'awaiting', error: outcome.error };
	}
	const decided = decide({ ...job, retry: schedule?.retry ?? job.retry }, outcome, retries);
	// A schedule that this version no longer has, nor any other one for hours.
	return isUndeclared(job, schedule) && decided.state === 'failed' ? { state: 'ended' } : decided;
}

/** The event in the life of a job that an ending causes, with the data of its next state. */
export type Settlement =
	| { readonly event: 'complete' }
	| { readonly event: 'await'; readonly checkMs: number; readonly error: string }
	| (Run & {
			readonly event: Exclude<AttemptEvent, 'complete' | 'await'>;
			readonly progress: string | undefined;
	  });

/** The time of the database, and the limit `missedRuns`. */
export interface SettlementTime {
	readonly nowMs: number;
	readonly missedRuns: number;
}

const events = { retrying: 'backOff', failed: 'fail', rejected: 'reject' } as const;

/** Decides what becomes of a job at the time at which its ending is recorded. */
export function settle(
	{ job, decision, progress, schedule }: Ending,
	time: SettlementTime,
): Settlement {
	const { nowMs } = time;
	const { idempotencyKey, origin, sagaSinceMs = nowMs } = job;
	if (decision.state === 'awaiting') {
		const checkMs = nowMs + checkDelayMs(nowMs - sagaSinceMs);
		return { event: 'await', checkMs, error: decision.error };
	}
	if (schedule !== undefined) {
		const run = nextRun(schedule, job, decision, time);
		const isRetry = decision.state === 'retrying' && run.idempotencyKey === idempotencyKey;
		return isRetry
			? { event: 'backOff', ...run, progress }
			: { event: 'reschedule', ...run, progress: undefined };
	}
	if (decision.state === 'ended') return { event: 'complete' };
	const { state, delayMs, attempts, error } = decision;
	const run = { dueMs: nowMs + delayMs, idempotencyKey, runMs: origin.atMs, attempts, error };
	return { event: events[state], ...run, progress };
}
