import type { VersionRange } from '../../../call/operation-versions.ts';
import type { Priority } from '../../../context/context.ts';
import type { WorkOrigin } from '../../../context/identity.ts';
import { isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { Limits } from '../../../limits.ts';
import { type RetryPolicy, retryDelayMs, withDefaults } from '../../../work/retry-policy.ts';
import { jobLimits } from '../limits.ts';
import type { JobState } from './job-life.ts';

/** A command that is called later, as its sender committed it. */
export interface NewJob {
	readonly id: string;
	/** The called service. */
	readonly service: string;
	/** The lasting address of the command, which also names its lane: `mailer@1/receipt`. */
	readonly operation: string;
	/** The major versions of the contract that can read the input. */
	readonly versions: VersionRange;
	/** Jobs with the same key for the same service run one after another; `undefined` for no order. */
	readonly orderingKey: string | undefined;
	/** The input in wire form, as JSON; empty for none. */
	readonly input: string;
	/** The schema version of the input, from 1. */
	readonly schemaVersion: number;
	/** The trace and principal of the sender, as JSON. */
	readonly context: string;
	readonly priority: Priority;
	readonly retry?: RetryPolicy | undefined;
	/** When it is due: at once, after some milliseconds, or at a time. */
	readonly due: 'now' | { readonly afterMs: number } | { readonly atMs: number };
	readonly sentAtMs: number;
	/** Its group in a fair lane; empty for none. */
	readonly group: string;
	/** The option `jobKey`, together with its command and tenant. */
	readonly jobKey?: string | undefined;
	readonly keepsExisting?: boolean | undefined;
	/** The timing of an enqueued schedule, as JSON. */
	readonly schedule?: string | undefined;
}

/** A job that an instance has claimed. */
export interface Job
	extends Omit<NewJob, 'due' | 'sentAtMs' | 'group' | 'jobKey' | 'keepsExisting'> {
	readonly state: Extract<JobState, 'running' | 'checking'>;
	/** The idempotency key of all its calls. */
	readonly idempotencyKey: string;
	readonly origin: WorkOrigin;
	/** The time from which on it may be called; 0 for at once. */
	readonly dueMs: number;
	/** Its place in line: the time at which it was found to be due. */
	readonly place: number;
	/** The number of failed calls. */
	readonly attempts: number;
	/** How often it was taken from an instance that had gone, since its last outcome. */
	readonly takeovers: number;
	/** How often an operator has retried it after it had failed; 0 if absent. */
	readonly operatorRetries?: number | undefined;
	/** The last progress of its handler, as JSON. */
	readonly progress?: string | undefined;
	/** Set while it is `checking`: the time at which its saga began. */
	readonly sagaSinceMs?: number | undefined;
}

/** In the order of their stored numbers. */
export const priorities: readonly Priority[] = ['normal', 'background'];

/** The end of a call. */
export type Outcome =
	| 'completed'
	| {
			readonly error: string;
			/** The thrown value. */
			readonly cause?: unknown;
			/** Whether the command threw an error that its contract declares. */
			readonly isRejected: boolean;
	  };

/** The state of a job after a call. */
export type Decision =
	| { readonly state: 'ended' }
	| {
			/** Operators see `rejected` as `failed`. Unlike that, it does not hold up its key, and it expires. */
			readonly state: 'retrying' | 'failed' | 'rejected';
			/** The time until the next call. */
			readonly delayMs: number;
			readonly attempts: number;
			readonly error: string;
	  };

/** The state of a job whose saga still runs. It keeps its key and its slot, and asks again later. */
export interface Awaiting {
	readonly state: 'awaiting';
	readonly error: string;
}

/** The time until a job asks again for its saga: a quarter of the time that the saga has taken so far. */
export function checkDelayMs(sagaAgeMs: number): number {
	const { sagaCheckMinMs, sagaCheckMaxMs } = jobLimits;
	return Math.min(Math.max(Math.ceil(sagaAgeMs / 4), sagaCheckMinMs), sagaCheckMaxMs);
}

/** Decides about a job after a call. A declared error is a response, which another call would only repeat. */
export function decide(
	job: Pick<Job, 'attempts' | 'retry'>,
	outcome: Outcome,
	{ limits, random }: { readonly limits: Limits; readonly random: () => number },
): Decision {
	if (outcome === 'completed') return { state: 'ended' };
	const { error, cause, isRejected } = outcome;
	// A deploy is no failure of the job, however often it interrupts one.
	if (isFlotillaError(cause) && cause.details.isShutdown === true)
		return { state: 'retrying', delayMs: 0, attempts: job.attempts, error };
	// During an update, the instances of the newer version will run it.
	if (isFlotillaError(cause) && cause.details.isNewer === true)
		return {
			state: 'retrying',
			delayMs: jobLimits.newerVersionDelayMs,
			attempts: job.attempts,
			error,
		};
	const attempts = job.attempts + 1;
	if (isRejected) return { state: 'rejected', delayMs: 0, attempts, error };
	const policy = withDefaults(job.retry, {
		maxAttempts: limits.jobAttempts,
		initialDelayMs: 1_000,
		maxDelayMs: limits.jobBackoffMaxMs,
		jitter: 0.5,
	});
	const delayMs = retryDelayMs(policy, { attempts, error: cause }, random);
	if (delayMs === undefined) return { state: 'failed', delayMs: 0, attempts, error };
	return { state: 'retrying', delayMs, attempts, error };
}
