import { type DeclaredError, isDeclaredError } from '../../contract/declared-error.ts';
import { errorTable, isErrorCode } from '../../errors/error-table.ts';
import { isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Limits } from '../../limits.ts';
import { type RetryPolicy, retryDelayMs, withDefaults } from '../../work/retry-policy.ts';
import type { Journal } from './journal.ts';

/** Why a saga is compensated, which is also the answer of its command. */
export type Refusal =
	| { readonly code: string; readonly data: unknown }
	/** Without a declared error: the reason as text. */
	| { readonly reason: string };

/** The part of a run on which its next step depends. */
export interface Progress {
	/** The address of the command, whose own errors are its answers. */
	readonly operation: string;
	/** Set once the decision to compensate is journaled. It is final. */
	readonly refusal: Refusal | undefined;
	/** The number of failed attempts in a row without any progress. */
	readonly attempts: number;
	/** How many of these failed because of a bug. */
	readonly bugs: number;
}

/** How long a run waits. */
interface Pause {
	readonly untilMs: number;
	/** The number of signals that had come. A further one ends the wait. */
	readonly signalled: number;
}

/** The end of an attempt to bring a run further. */
export type Ending =
	| { readonly type: 'answered'; readonly answer: unknown }
	| { readonly type: 'refused'; readonly error: DeclaredError }
	/** The run waits, and nothing else is in progress. */
	| ({ readonly type: 'waits' } & Pause)
	| { readonly type: 'compensated' }
	/** The outcome of a step is unknown, or the code has a bug. */
	| ({ readonly type: 'failed' } & StepFailure);

interface StepFailure {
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
	| { readonly next: 'answer'; readonly answer: unknown }
	/** Journal the decision, then compensate. */
	| { readonly next: 'compensate'; readonly refusal: Refusal }
	/** All is compensated: answer with the refusal. */
	| { readonly next: 'refuse'; readonly refusal: Refusal }
	| ({ readonly next: 'wait' } & Pause)
	/** Try again after a pause, or `block` until an operator decides. */
	| ({ readonly next: 'retry'; readonly pauseMs: number } & Failure)
	| ({ readonly next: 'block' } & Failure);

interface Failure {
	readonly attempts: number;
	readonly bugs: number;
	readonly error: unknown;
}

/**
 * Decides how a run goes on after an attempt.
 *
 * A declared error compensates the saga. Everything else leaves the outcome of a step unknown, so the step is
 * asked again, under the same idempotency keys, until the outcome is known: it is never compensated blindly.
 */
export function decide(
	progress: Progress,
	journal: Pick<Journal, 'unknown' | 'compensable' | 'hasProgressed'>,
	ending: Ending,
	retries: RetryParts,
): Decision {
	const before = journal.hasProgressed ? { ...progress, attempts: 0, bugs: 0 } : progress;
	switch (ending.type) {
		case 'answered':
			return { next: 'answer', answer: ending.answer };
		case 'refused': {
			const [unknown] = journal.unknown;
			if (unknown !== undefined)
				return afterFailure(before, { error: forgotten(unknown.step) }, retries);
			const refusal = refusalOf(ending.error, progress.operation);
			return { next: journal.compensable.length > 0 ? 'compensate' : 'refuse', refusal };
		}
		case 'compensated':
			return { next: 'refuse', refusal: progress.refusal as Refusal };
		case 'waits':
			return { next: 'wait', untilMs: ending.untilMs, signalled: ending.signalled };
		case 'failed':
			return afterFailure(before, ending, retries);
	}
}

/** For a step that another version has begun, and that this one does not have. */
export function forgotten(step: string): Error {
	return new Error(
		`The saga has to know the outcome of its step '${step}', or to compensate it, but this version of the service does not get there.`,
	);
}

function refusalOf(error: DeclaredError, operation: string): Refusal {
	const { code, data } = error;
	if (error.operation === operation) return { code, data };
	// An error of a called service is no answer of this command, but will not change either.
	return { reason: `${error.operation} answered ${code}, which its saga did not catch.` };
}

function afterFailure(
	progress: Progress,
	{ error, retry }: StepFailure,
	{ limits, random }: RetryParts,
): Decision {
	const attempts = progress.attempts + 1;
	const bugs = progress.bugs + (isAway(error) ? 0 : 1);
	const isCompensating = progress.refusal !== undefined;
	const policy = withDefaults(isCompensating ? undefined : retry, {
		maxAttempts: isCompensating ? limits.sagaCompensationAttempts : limits.sagaStepAttempts,
		initialDelayMs: 1_000,
		maxDelayMs: limits.sagaBackoffMaxMs,
		jitter: 0,
	});
	const counted = isCompensating ? attempts : bugs;
	const pauseMs = retryDelayMs(policy, { attempts, counted, error }, random);
	if (pauseMs === undefined) return { next: 'block', attempts, bugs, error };
	return { next: 'retry', pauseMs, attempts, bugs, error };
}

/** Whether an error says that somebody is away or busy, rather than that the code is wrong. */
function isAway(error: unknown): boolean {
	if (isDeclaredError(error) || !isFlotillaError(error) || !isErrorCode(error.code)) return false;
	return [429, 499, 502, 503, 504].includes(errorTable[error.code].status);
}
