import type { OutputOf, Schema } from '../contract/schema.ts';
import type { RetryPolicy } from '../work/retry-policy.ts';
import type { Needs, Transaction } from './transaction.ts';

/**
 * The handle of a saga. Everything with an effect happens in its steps: the code between them runs again after
 * a crash, and the journal supplies the results of completed steps.
 *
 * A name identifies a step, and sleeps are numbered. After an update, the new code replays the journals of sagas in
 * flight, so most changes to their steps are unsafe: put such a change into a new command.
 */
export interface Saga<C, N extends Needs, U = never> {
	/**
	 * Runs `run`, which may call services and external systems. Calls of services take effect once. Other effects may
	 * happen again after a crash, unless the other side knows a key such as `call.commandId`.
	 *
	 * Only a declared error rejects the step. After any other one it runs again: without a limit if the platform
	 * reports an outage, otherwise, as after errors of `fetch`, until its attempts are used up and the saga has failed. It has no timeout. A
	 * declared error after another call has taken effect is a bug: make one call with an effect in each step.
	 *
	 * @param run Its result is stored as JSON, at most 256 KiB.
	 * @param options.compensate Compensates the step if the saga fails later. Runs again until it succeeds.
	 * @param options.retry By default 5 attempts, with delays from 1 s to 1 minute. It does not apply to the compensation.
	 */
	step<T>(
		name: string,
		run: () => Promise<T> | T,
		options?: {
			readonly compensate?: (result: T) => Promise<unknown> | unknown;
			readonly retry?: RetryPolicy;
		},
	): Promise<T>;

	/**
	 * Runs `work` in a transaction of this service that also records the step, so that it takes effect once.
	 *
	 * @param options.compensate Compensates the step in another such transaction.
	 * @param options.retry By default 5 attempts, with delays from 1 s to 1 minute. It does not apply to the compensation.
	 */
	tx<T>(
		name: string,
		work: (t: Transaction<C, N, U>) => Promise<T> | T,
		options?: {
			readonly compensate?: (result: T, t: Transaction<C, N, U>) => Promise<unknown> | unknown;
			readonly retry?: RetryPolicy;
		},
	): Promise<T>;

	/**
	 * Waits until a transaction of this service calls `t.signal(id, name, data)`. The `id` is the `commandId` of
	 * the command. Resolves with `undefined` on timeout.
	 *
	 * Signals with the same name are queued, and each wait takes the next. One that does not match the schema is dropped with
	 * a warning in the log.
	 */
	wait<S extends Schema>(
		name: string,
		schema: S,
		options: { readonly timeoutMs: number },
	): Promise<OutputOf<S> | undefined>;
	wait<S extends Schema>(name: string, schema: S): Promise<OutputOf<S>>;

	/** Waits for the given number of milliseconds, at most 10 years. */
	sleep(ms: number): Promise<void>;
}

/** The progress of a saga. It has no inputs, results or errors, so a service may show it to its users. */
export interface SagaTimeline {
	/** `running` includes waits and the delays before retries; `failed` waits for an operator. */
	readonly state: 'running' | 'compensating' | 'failed' | 'ended';
	/** In the order in which they got their outcome. A compensated step keeps its place. */
	readonly steps: readonly {
		readonly name: string;
		/** `begun`: the outcome is not known yet. `rejected`: it ended with a declared error. */
		readonly state: 'begun' | 'waits' | 'done' | 'rejected' | 'compensated';
		/** When the journal recorded this state, in milliseconds since the Unix epoch. */
		readonly atMs: number;
	}[];
}
