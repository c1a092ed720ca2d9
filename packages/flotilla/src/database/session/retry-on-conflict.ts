import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { RunOutcome } from './session-run.ts';

export interface ConflictRetryOptions {
	/** The name for error messages. */
	readonly database: string;
	/** Waits before the next attempt, longer after more conflicts. */
	readonly backoff: (losses: number) => Promise<void>;
	/**
	 * Whether a rejection has nothing to do with other transactions and an immediate retry will
	 * succeed. This must not repeat forever.
	 */
	readonly isTransient?: (rejection: FlotillaError) => boolean;
}

/** How often a transaction is retried after a conflict. */
const conflictsMax = 10;

/**
 * Runs a transaction again after each lost conflict.
 *
 * @param attempt Runs it once. @param attempt.losses The number of lost conflicts so far.
 * @param onRetry Called before the wait for each further attempt.
 * @throws The error of the transaction, or `FLOTILLA_DATABASE_CONTENTION` after eleven conflicts:
 * it had no effect.
 */
export async function retryOnConflict<T>(
	{ database, backoff, isTransient }: ConflictRetryOptions,
	attempt: (losses: number) => Promise<RunOutcome<T>>,
	onRetry?: () => void,
): Promise<T> {
	for (let losses = 0; ;) {
		const outcome = await attempt(losses);
		if (outcome.type === 'returned') return outcome.value;
		if (outcome.type === 'awaited-outside' || !isFlotillaError(outcome.rejection))
			throw outcome.error;
		const { rejection } = outcome;
		if (isTransient?.(rejection)) continue;
		if (!isConflict(rejection)) throw outcome.error;
		losses += 1;
		if (losses > conflictsMax) {
			const message = `A transaction of database ${database} lost against others ${losses} times.`;
			throw new FlotillaError('FLOTILLA_DATABASE_CONTENTION', message, { cause: rejection });
		}
		onRetry?.();
		await backoff(losses);
	}
}

/**
 * Whether a transaction lost against another one, so the next attempt may succeed. One that timed out waiting for a
 * lock does not wait again: it may hold locks in other databases.
 */
export function isConflict(rejection: unknown): boolean {
	return (
		isFlotillaError(rejection, 'FLOTILLA_DATABASE_CONTENTION') &&
		rejection.details.isLocked !== true
	);
}
