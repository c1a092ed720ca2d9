import type { Contract } from '../contract/contract.ts';
import type { Recurrence } from './timing.ts';

/** The options that give a job a name, under which it can be replaced, kept or cancelled. */
export interface JobKeyOptions {
	/**
	 * Names the job within its command and its tenant: 1 to 255 characters. At most one job with this key waits, and
	 * it does not start while an earlier one runs (unless the two have different ordering keys).
	 */
	readonly jobKey?: string;
	/**
	 * Applies if a job with this `jobKey` exists. `replace`, the default, cancels that one: with `delayMs` this debounces.
	 * `keep` drops the new one: this deduplicates. It does not keep a job that has failed, nor one that has started, which may
	 * have read the state before this transaction.
	 */
	readonly ifExists?: 'replace' | 'keep';
	/** Runs the job at these times until it is cancelled or replaced. It needs a `jobKey`, and excludes `delayMs` and `at`. */
	readonly schedule?: Recurrence;
}

/**
 * The state in which `t.cancelJob` has found a job.
 *
 * - `cancelled`: the job was not running, and will not start.
 * - `running`: an attempt has started. It is not interrupted, but no retry and no further run follows.
 * - `none`: there is no such job. It may have ended.
 */
export type CancelledJob = 'cancelled' | 'running' | 'none';

export type JobCancellers<C> =
	C extends Contract<string, infer D>
		? {
				readonly [Name in keyof NonNullable<D['commands']>]: (
					jobKey: string,
					/** `tenant` as for `t.enqueue`; by default that of the transaction. */
					options?: { readonly tenant?: string },
				) => Promise<CancelledJob>;
			}
		: never;
