import { isTooLarge } from '../database/rows/byte-batches.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { mustNotRepeat } from '../errors/must-not-repeat.ts';
import { nearest } from '../errors/nearest.ts';
import { backoffMs } from '../host/backoff.ts';

/**
 * When a job, a saga step, a subscriber, a projection or a connector is retried. The defaults
 * depend on the kind of work, and `limits` changes them for a whole process.
 */
export interface RetryPolicy {
	/**
	 * Consecutive attempts, including the first, after which the work is `failed` and waits for an
	 * operator: a whole number from 1, or `Infinity`. Even with 1, work runs again after a crash.
	 */
	readonly maxAttempts?: number;
	/** The delay after the first failure, 1 ms to 24 hours. It doubles with each further one. */
	readonly initialDelayMs?: number;
	/** The longest delay, from `initialDelayMs` to 24 hours. */
	readonly maxDelayMs?: number;
	/** The share of each delay that is random, from 0 (none) to 1 (full jitter). */
	readonly jitter?: number;
}

/** Consecutive failed attempts of one piece of work. */
export interface Failures {
	/** Their number, which decides the delay. */
	readonly attempts: number;
	/** How many of them count against `maxAttempts`; all by default. */
	readonly counted?: number;
	/** The error of the last one. */
	readonly error: unknown;
}

/** No delay is longer, so a later time must come from a clock that was ahead. */
export const longestRetryDelayMs = 86_400_000;

/** Completes a policy. A default that contradicts a given delay yields to it. */
export function withDefaults(
	policy: RetryPolicy | undefined,
	defaults: Required<RetryPolicy>,
): Required<RetryPolicy> {
	if (policy === undefined) return defaults;
	const { maxAttempts = defaults.maxAttempts, jitter = defaults.jitter } = policy;
	const { initialDelayMs = defaults.initialDelayMs } = policy;
	const { maxDelayMs = Math.max(defaults.maxDelayMs, initialDelayMs) } = policy;
	return { maxAttempts, initialDelayMs, maxDelayMs, jitter };
}

/**
 * Decides what follows a failed attempt, for every kind of work. Work fails at once if it is too large for an engine,
 * or must not be repeated.
 *
 * @param random Returns a number from 0 to 1. Called only for a policy with jitter.
 * @returns The delay until the next attempt in whole milliseconds, or `undefined` if the work has failed.
 */
export function retryDelayMs(
	policy: Required<RetryPolicy>,
	{ attempts, counted = attempts, error }: Failures,
	random: () => number,
): number | undefined {
	if (isTooLarge(error) || mustNotRepeat(error)) return undefined;
	const crash = isFlotillaError(error, 'FLOTILLA_WORK_CRASHED') ? error.details : undefined;
	const hasStarted = !isFlotillaError(error) || error.details.notStarted !== true;
	const hasFailed =
		crash === undefined ? hasStarted && counted >= policy.maxAttempts : crash.isFinal;
	if (hasFailed === true) return undefined;
	const fullMs = backoffMs(attempts, policy.initialDelayMs, policy.maxDelayMs);
	const delayMs = Math.ceil(policy.jitter === 0 ? fullMs : fullMs * (1 - policy.jitter * random()));
	return crash === undefined ? delayMs : Math.max(delayMs, crashDelayMs(Number(crash.crashes)));
}

/** The error of an attempt that did not run. It never fails the work, whatever the policy. */
export function notStarted(reason: string, cause?: unknown): FlotillaError {
	const message = `The attempt did not start, and will be retried: ${reason}`;
	return new FlotillaError('FLOTILLA_UNAVAILABLE', message, {
		details: { notStarted: true },
		cause,
	});
}

/** Grows fourfold from 1 s, so that the process has time for its other work between two crashes. */
export function crashDelayMs(crashes: number): number {
	return backoffMs(2 * crashes - 1, 1_000, 3_600_000);
}

const isDelay = (value: number): boolean => value >= 1 && value <= longestRetryDelayMs;

const rules: Readonly<Record<keyof RetryPolicy, readonly [string, (value: number) => boolean]>> = {
	maxAttempts: [
		'a whole number from 1, or Infinity',
		(value) => value === Infinity || (Number.isSafeInteger(value) && value >= 1),
	],
	initialDelayMs: ['1 ms to 24 hours', isDelay],
	maxDelayMs: ['1 ms to 24 hours', isDelay],
	jitter: ['0 to 1', (value) => value >= 0 && value <= 1],
};

/** Says what is wrong with the option `retry`; `undefined` if it is valid or not given. */
export function problemOfRetryPolicy(policy: unknown): string | undefined {
	if (policy === undefined) return undefined;
	if (typeof policy !== 'object' || policy === null || Array.isArray(policy)) {
		return '`retry` must be an object, such as { maxAttempts: 5 }';
	}
	for (const [name, value] of Object.entries(policy)) {
		if (!Object.hasOwn(rules, name)) {
			return `\`retry\` has no option \`${name}\`; the nearest is \`${nearest(name, Object.keys(rules))}\``;
		}
		const [range, isValid] = rules[name as keyof RetryPolicy];
		if (value === undefined || (typeof value === 'number' && isValid(value))) continue;
		const shown = typeof value === 'number' ? value : `of type ${typeof value}`;
		return `\`retry.${name}\` is ${shown}, but must be ${range}`;
	}
	const { initialDelayMs = 0, maxDelayMs = Infinity } = policy as RetryPolicy;
	if (initialDelayMs <= maxDelayMs) return undefined;
	return '`retry.initialDelayMs` is longer than `retry.maxDelayMs`';
}

/** A policy that survives JSON, which has no `Infinity`. */
export function storablePolicy(policy: RetryPolicy): RetryPolicy {
	if (policy.maxAttempts !== Infinity) return policy;
	return { ...policy, maxAttempts: Number.MAX_SAFE_INTEGER };
}
