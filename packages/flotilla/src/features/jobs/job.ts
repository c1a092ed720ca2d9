import type { Priority } from '../../context/context.ts';
import type { Limits } from '../../limits.ts';
import { type RetryPolicy, retryDelayMs, withDefaults } from '../../work/retry-policy.ts';

/** A command that is called later, as its sender committed it. */
export interface NewJob {
	readonly id: string;
	/** The called service. */
	readonly service: string;
	/** The address of the command: `mailer@1/receipt`. */
	readonly operation: string;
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
}

/** A job that waits for its call, or for the next one. */
export interface Job extends Omit<NewJob, 'due'> {
	/** Its place in the order of sending. */
	readonly entry: number;
	/** The idempotency key of all its calls. */
	readonly idempotencyKey: string;
	/** The time from which on it may be called; 0 for at once. */
	readonly dueMs: number;
	/** The number of failed calls. */
	readonly attempts: number;
}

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

/** Decides about a job after a call. A declared error is a response, which another call would only repeat. */
export function decide(
	job: Pick<Job, 'attempts' | 'retry'>,
	outcome: Outcome,
	{ limits, random }: { readonly limits: Limits; readonly random: () => number },
): Decision {
	if (outcome === 'completed') return { state: 'ended' };
	const { error, cause, isRejected } = outcome;
	const attempts = job.attempts + 1;
	if (isRejected) return { state: 'rejected', delayMs: 0, attempts, error };
	const policy = withDefaults(job.retry, {
		maxAttempts: limits.jobAttempts,
		initialDelayMs: 1_000,
		maxDelayMs: limits.jobBackoffMaxMs,
		jitter: 0,
	});
	const delayMs = retryDelayMs(policy, { attempts, error: cause }, random);
	if (delayMs === undefined) return { state: 'failed', delayMs: 0, attempts, error };
	return { state: 'retrying', delayMs, attempts, error };
}
