import type { TenantOptions } from '../context/tenant-ids.ts';
import type { CallArguments, ResponseOf } from '../contract/client.ts';
import type { Contract } from '../contract/contract.ts';

/** The definitions of the commands of a contract, by name. */
export type CommandsOf<C> =
	C extends Contract<string, infer D> ? NonNullable<D['commands']> : never;

/**
 * The members of a transaction for the sagas of its service. They take effect if and only if it commits. An id belongs to its
 * tenant: code without one gets `FLOTILLA_TENANT_REQUIRED` for an id that only a tenant has, unless its options say whose it means.
 */
export interface SagaTransaction<C> {
	/**
	 * Starts a command of this service whose handler is a saga, for the principal of this transaction:
	 * `t.startSaga.checkOut(order, { id: order.id })`. If the command has a saga with that id, even one that has ended in
	 * the last 7 days, nothing starts.
	 */
	readonly startSaga: {
		readonly [Name in keyof CommandsOf<C>]: (
			...args: CallArguments<CommandsOf<C>[Name], StartSagaOptions>
		) => Promise<StartedSaga>;
	};
	/**
	 * Sends a signal that a saga waits for, now or later. Signals with one name are queued, at most 1,000 for a saga.
	 *
	 * @param name The name that the saga passes to `s.wait`.
	 * @param data JSON, at most 256 KiB.
	 */
	signal(id: string, name: string, data?: unknown, options?: TenantOptions): Promise<SignalOutcome>;
	/**
	 * Aborts the steps of a saga that are in flight, and compensates it. Its callers get `FLOTILLA_SAGA_COMPENSATED`.
	 * Resolves with false if the saga has not started, has ended, or is compensating already.
	 */
	cancelSaga(id: string, reason?: string, options?: TenantOptions): Promise<boolean>;
}

/** The options of `t.startSaga` and `s.child`. With another `tenant`, the principal of the saga is its service. */
export interface StartSagaOptions extends TenantOptions {
	/**
	 * 1 to 100 printable ASCII characters without spaces, unique among the sagas of its tenant in the service. The handler gets it as
	 * its `commandId`. Default: a new UUID.
	 */
	readonly id?: string;
}

/** The result of `t.startSaga`. */
export interface StartedSaga {
	readonly id: string;
	/** False if a saga with this id existed. It keeps its input. */
	readonly isNew: boolean;
}

/**
 * - `queued`: the saga can take the signal.
 * - `early`: no saga has this id. The signal is kept for one that starts within 7 days.
 * - `ended`: the saga has ended or is compensating, and the signal was dropped.
 */
export type SignalOutcome = 'queued' | 'early' | 'ended';

/** The members of an environment that observe the sagas of its service. They cannot be used inside a transaction. */
export interface SagaObserver<C> {
	/**
	 * Returns the progress of a saga; `undefined` before it starts, and 7 days after it ends.
	 *
	 * @param id The id from `t.startSaga`, or the `commandId` of a call that became a saga.
	 */
	sagaStatus(id: string, options?: TenantOptions): Promise<SagaStatus | undefined>;
	/**
	 * Waits for the end of a saga until the deadline of the current call, and returns its result: `sagaResult.checkOut(id)`.
	 * Rejects with its declared error, `FLOTILLA_SAGA_COMPENSATED`, `FLOTILLA_SAGA_TERMINATED` or `FLOTILLA_SAGA_NOT_FOUND`.
	 */
	readonly sagaResult: {
		readonly [Name in keyof CommandsOf<C>]: (
			id: string,
			options?: TenantOptions,
		) => Promise<ResponseOf<CommandsOf<C>[Name]>>;
	};
}

/** The progress of a saga. It has no inputs, results or errors, so a service may show it to its users. */
export interface SagaStatus {
	/**
	 * `running` includes waits and the delays before retries; `failed` waits for an operator. A saga ends `completed`,
	 * `rejected` with a declared error, `compensated` for another reason, or `terminated` by an operator.
	 */
	readonly state:
		| 'running'
		| 'compensating'
		| 'failed'
		| 'completed'
		| 'rejected'
		| 'compensated'
		| 'terminated';
	readonly hasEnded: boolean;
	/** In the order in which they got their outcome. A compensated step keeps its place. */
	readonly steps: readonly {
		readonly name: string;
		/** `begun`: the outcome is not known yet. `rejected`: it ended with a declared error. */
		readonly state: 'begun' | 'waits' | 'done' | 'rejected' | 'compensated';
		/** When the journal recorded this state, in milliseconds since the Unix epoch. */
		readonly atMs: number;
	}[];
}
