import { reservedKeyPrefix } from '../../../context/identity.ts';
import type { Timing } from '../../../service/timing.ts';
import type { RetryPolicy } from '../../../work/retry-policy.ts';
import { jobLimits } from '../limits.ts';
import type { Decision, Job } from './job.ts';
import type { NextTime } from './timing.ts';

/**
 * A command that runs at certain times. It is a job that never ends: after each run it waits for its next
 * time, so that runs do not overlap. Each run has its own idempotency key.
 */
export interface Schedule {
	/** The id of its job: `every/closeDay` if the implementation declares it, `schedule/0197…` if it was enqueued. */
	readonly id: string;
	/** The called service. */
	readonly service: string;
	/** The lasting address of the command. */
	readonly operation: string;
	/** The major version of its contract. */
	readonly version: number;
	readonly next: NextTime;
	readonly missed?: Timing['missed'] | undefined;
	readonly retry: RetryPolicy | undefined;
}

/** A run of a schedule: the next one, or another attempt of the last one. */
export interface Run {
	readonly dueMs: number;
	readonly idempotencyKey: string;
	/** The time of the run, which its retries keep. */
	readonly runMs: number | undefined;
	readonly attempts: number;
	readonly error: string;
}

/** Stored in job ids and idempotency keys, so they must not change. */
const declaredPrefix = 'every/';
export const enqueuedPrefix = 'schedule/';
export const jobKeyPrefix: string = `${reservedKeyPrefix}job:`;

/** The idempotency key of the run that is due at a time. */
export function keyOfRun(id: string, dueMs: number): string {
	return `${jobKeyPrefix}${id} ${dueMs}`;
}

export function scheduleId(command: string): string {
	return `${declaredPrefix}${command}`;
}

/** Whether a job stands for a schedule that an implementation declares; of another version of the service, perhaps. */
export function isScheduled({ id }: Pick<Job, 'id'>): boolean {
	return id.startsWith(declaredPrefix);
}

/**
 * Whether a run is left out, because no instance was there at its time. One that has only waited in its lane is not
 * missed, nor is one that may have begun.
 */
export function isSkipped(
	{ next, missed }: Pick<Schedule, 'next' | 'missed'>,
	{
		dueMs,
		place,
		attempts,
		takeovers,
		sagaSinceMs,
	}: Pick<Job, 'dueMs' | 'place' | 'attempts' | 'takeovers' | 'sagaSinceMs'>,
): boolean {
	const isAskedFor = dueMs === 0;
	if (missed !== 'skip' || isAskedFor || attempts + takeovers > 0 || sagaSinceMs !== undefined)
		return false;
	return place >= Math.min(dueMs + jobLimits.lateRunMs, next(dueMs));
}

/**
 * Decides when a schedule runs next. A failed run is tried again until the next one is due, which takes its place, and times
 * that have passed in the meantime are left out. With `missed: 'all'` neither happens.
 */
export function nextRun(
	{ id, next, missed }: Pick<Schedule, 'id' | 'next' | 'missed'>,
	job: Pick<Job, 'dueMs' | 'idempotencyKey' | 'origin'>,
	decision: Decision,
	{ nowMs, missedRuns }: { readonly nowMs: number; readonly missedRuns: number },
): Run {
	const { idempotencyKey } = job;
	const runMs = job.origin.atMs;
	const dueMs =
		missed === 'all'
			? nextMissed(next, runMs ?? nowMs, nowMs, missedRuns)
			: next(Math.max(nowMs, job.dueMs));
	const error = decision.state === 'ended' ? '' : decision.error;
	if (decision.state === 'retrying' && (missed === 'all' || nowMs + decision.delayMs < dueMs)) {
		return {
			dueMs: nowMs + decision.delayMs,
			idempotencyKey,
			runMs,
			attempts: decision.attempts,
			error,
		};
	}
	return { dueMs, idempotencyKey: keyOfRun(id, dueMs), runMs: dueMs, attempts: 0, error };
}

/** The time after `lastMs`; or, if more than `most` times have passed since, the first of the latest `most`. */
export function nextMissed(next: NextTime, lastMs: number, nowMs: number, most: number): number {
	const hasTooMany = (afterMs: number): boolean => {
		let atMs = afterMs;
		for (let count = 0; count <= most && atMs <= nowMs; count++) atMs = next(atMs);
		return atMs <= nowMs;
	};
	if (!hasTooMany(lastMs)) return next(lastMs);
	// A search, because a year may have millions of times.
	let [early, late] = [lastMs, nowMs];
	while (late - early > 1) {
		const middle = Math.floor((early + late) / 2);
		if (hasTooMany(middle)) early = middle;
		else late = middle;
	}
	return next(late);
}
