import type { Operation } from '../contract/compile-operations.ts';

/** The part of one command in a transaction of several services. */
export interface Branch {
	/** The id of the transaction: the name of the coordinating service, `/`, and a UUID. */
	readonly transaction: string;
	/** The instance that coordinates it. */
	readonly instance: string;
}

/** The commands that a handler calls while `atomic` runs: each takes part in one transaction. */
export interface AtomicCalls {
	readonly branch: Branch;
	/** Whether the running code was started by the function that `atomic` got, which may have ended since. */
	readonly isInside: boolean;
	/** Lets a command take part, and returns its result. Rejects without a call if it must not. */
	ask(
		operation: Operation,
		idempotencyKey: string | undefined,
		call: () => Promise<unknown>,
	): Promise<unknown>;
}
