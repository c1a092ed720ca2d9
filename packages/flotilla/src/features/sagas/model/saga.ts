import { lastingAddress } from '../../../context/identity.ts';
import type { DeclaredError } from '../../../contract/declared-error.ts';
import type { Limits } from '../../../limits.ts';
import { type RetryPolicy, retryDelayMs, withDefaults } from '../../../work/retry-policy.ts';
import { incompatibilityOf } from './incompatibility.ts';
import type { Journal } from './journal.ts';
import { outageOf } from './outage.ts';
import type { Suspension } from './waits.ts';

/**
 * The state of a saga, as its row stores it. `expected`: it has signals, but has not started. `waiting`: for a time, a signal
 * or a child. The outcome of one that has `ended` says how.
 */
export type SagaState = 'expected' | 'running' | 'waiting' | 'compensating' | 'failed' | 'ended';

/** The outcome of a saga that has completed. Any other one is a `Rejection` as JSON. */
export const completedOutcome = 'completed';

/** Why a saga is compensated, which is also the result of its command. */
export type Rejection =
	| { readonly code: string; readonly data: unknown }
	/** Without a declared error: the reason as text. */
	| { readonly reason: string; readonly isTerminated?: true };

/** The part of a run on which its next step depends. */
export interface Progress {
	/** The address of the command, whose own errors count as results. */
	readonly operation: string;
	/** Set once the decision to compensate is journaled. It is final. */
	readonly rejection: Rejection | undefined;
	/** The number of failed attempts in a row without any progress. */
	readonly attempts: number;
	/** How many of these count against `maxAttempts`: all but outages. */
	readonly counted: number;
}

/** The input with which a saga continues as new. */
export interface NextInput {
	/** As JSON; empty for none. */
	readonly input: string;
	readonly schemaVersion: number;
}

/** The end of an attempt to bring a run further. */
export type Ending =
	| { readonly type: 'completed'; readonly result: unknown }
	| { readonly type: 'rejected'; readonly error: DeclaredError }
	/** The run waits, and nothing else is in progress. */
	| ({ readonly type: 'waits' } & Suspension)
	| { readonly type: 'compensated' }
	| ({ readonly type: 'continued' } & NextInput)
	/** Only in a dry run: the code can continue the journal. */
	| { readonly type: 'replayed' }
	/** The outcome of a step is unknown, or the code has a bug. */
	| ({ readonly type: 'failed'; readonly others?: readonly StepFailure[] } & StepFailure);

export interface StepFailure {
	readonly error: unknown;
	/** The policy of the step that has failed. */
	readonly retry?: RetryPolicy | undefined;
}

/** The defaults of retries, and their source of jitter. */
export interface RetryParts {
	readonly limits: Limits;
	readonly random: () => number;
}

/** The next state of a run. */
export type Decision =
	| { readonly next: 'complete'; readonly result: unknown }
	/** Journal the decision, then compensate. */
	| { readonly next: 'compensate'; readonly rejection: Rejection }
	/** Everything is compensated: respond with the rejection. */
	| { readonly next: 'reject'; readonly rejection: Rejection }
	| ({ readonly next: 'wait' } & Suspension)
	/** Empty the journal, and run the code again. */
	| ({ readonly next: 'continue' } & NextInput)
	/** `retry` after a delay, or `fail` and wait for an operator. */
	| ({ readonly next: 'retry'; readonly delayMs: number } & Failure)
	| ({ readonly next: 'fail' } & Failure);

type AfterFailure = Extract<Decision, { readonly next: 'retry' | 'fail' }>;

interface Failure {
	readonly attempts: number;
	readonly counted: number;
	readonly error: unknown;
}

/**
 * Decides how a run continues after an attempt.
 *
 * A declared error compensates the saga. Everything else leaves the outcome of a step unknown, so the step is
 * asked again, under the same idempotency keys, until the outcome is known: it is never compensated blindly.
 */
export function decide(
	progress: Progress,
	journal: Pick<Journal, 'compensable' | 'hasProgressed'>,
	ending: Ending,
	retries: RetryParts,
): Decision {
	const before = journal.hasProgressed ? { ...progress, attempts: 0, counted: 0 } : progress;
	switch (ending.type) {
		case 'completed':
			return { next: 'complete', result: ending.result };
		case 'rejected': {
			const rejection = rejectionOf(ending.error, progress.operation);
			return { next: journal.compensable.length > 0 ? 'compensate' : 'reject', rejection };
		}
		case 'compensated':
			return { next: 'reject', rejection: progress.rejection as Rejection };
		case 'waits':
			return { next: 'wait', untilMs: ending.untilMs, signalled: ending.signalled };
		case 'continued':
			return { next: 'continue', input: ending.input, schemaVersion: ending.schemaVersion };
		case 'replayed':
			throw new TypeError('A dry run decides nothing.');
		case 'failed':
			return afterFailures(before, [ending, ...(ending.others ?? [])], retries);
	}
}

function rejectionOf(error: DeclaredError, operation: string): Rejection {
	const { code, data } = error;
	if (lastingAddress(error.operation) === lastingAddress(operation)) return { code, data };
	// An error of a called service is not a result of this command, but will not change either.
	return { reason: `${error.operation} failed with ${code}, which its saga did not catch.` };
}

/** Steps that have failed together run again together, so the strictest of their policies decides. */
function afterFailures(
	progress: Progress,
	failures: readonly StepFailure[],
	retries: RetryParts,
): Decision {
	const decisions = failures.map((failure) => afterFailure(progress, failure, retries));
	const delayOf = (one: Decision): number => (one.next === 'retry' ? one.delayMs : Infinity);
	const strictest = decisions.reduce((left, right) =>
		delayOf(right) > delayOf(left) ? right : left,
	);
	return { ...strictest, counted: Math.max(...decisions.map(({ counted }) => counted)) };
}

function afterFailure(
	progress: Progress,
	{ error, retry }: StepFailure,
	{ limits, random }: RetryParts,
): AfterFailure {
	const attempts = progress.attempts + 1;
	const isCompensating = progress.rejection !== undefined;
	const outage = outageOf(error);
	// A compatible version may come at any time, and then continues the saga by itself.
	const awaitsDeploy = incompatibilityOf(error) !== undefined;
	const isFree =
		awaitsDeploy ||
		outage === 'platform' ||
		(outage === 'external' && retry?.maxAttempts === undefined);
	const counted = progress.counted + (isFree ? 0 : 1);
	const policy = withDefaults(isCompensating ? undefined : retry, {
		maxAttempts: isCompensating ? limits.sagaCompensationAttempts : limits.sagaStepAttempts,
		initialDelayMs: 1_000,
		maxDelayMs: limits.sagaBackoffMaxMs,
		jitter: 0.5,
	});
	// An outage does not fail a step, not even one whose earlier failures have reached a lower limit.
	const failures = { attempts, counted: isFree ? 0 : counted, error };
	const delayMs = retryDelayMs(policy, failures, random);
	if (delayMs === undefined) return { next: 'fail', attempts, counted, error };
	return { next: 'retry', delayMs, attempts, counted, error };
}
