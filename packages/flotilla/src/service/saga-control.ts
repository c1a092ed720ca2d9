import type { TenantOptions } from '../context/tenant-ids.ts';
import type { CallArguments, ResponseOf } from '../contract/client.ts';
import type { Contract } from '../contract/contract.ts';
import type { InputOf, OutputOf, Schema } from '../contract/schema.ts';

/** The definitions of the commands of a contract, by name. */
export type CommandsOf<C> =
	C extends Contract<string, infer D> ? NonNullable<D['commands']> : never;

/** The definitions of the signals of a contract, by name; `undefined` if it declares none. */
export type SignalsOf<C> = C extends { readonly definition: { readonly signals: infer S } }
	? S
	: undefined;

/** The pieces that the steps of a contract's sagas may `write`. Each must match the `pieces` of its own command. */
export type PieceOf<C> = WrittenPiece<CommandsOf<C>[keyof CommandsOf<C>]>;

type WrittenPiece<Command> = Command extends { readonly pieces: infer S extends Schema }
	? InputOf<S>
	: never;

type SignalName<C> = SignalsOf<C> extends undefined ? string : keyof SignalsOf<C> & string;

type SignalArguments<Signals, Name> = Signals extends undefined
	? [data?: unknown, options?: TenantOptions]
	: Signals[Name & keyof Signals] extends { readonly data: infer S extends Schema }
		? [data: InputOf<S>, options?: TenantOptions]
		: [data?: null, options?: TenantOptions];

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
	 * @param args The data, which is JSON of at most 256 KiB, and the tenant.
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: the contract has `signals`, and the name or the data does not match them.
	 */
	signal<Name extends SignalName<C>>(
		id: string,
		name: Name,
		...args: SignalArguments<SignalsOf<C>, Name>
	): Promise<SignalOutcome>;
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
	/**
	 * Reads the pieces that the steps of a saga have written, and then new ones until it ends: `sagaStream.answer(id, { token })`.
	 * It works on any instance, and as long as the saga is stored. Rejects with `FLOTILLA_SAGA_NOT_FOUND`, or with
	 * `FLOTILLA_POSITION_INVALID` for a malformed token.
	 */
	readonly sagaStream: {
		readonly [Name in keyof CommandsOf<C>]: CommandsOf<C>[Name] extends {
			readonly pieces: infer S extends Schema;
		}
			? (id: string, options?: SagaStreamOptions) => AsyncIterable<SagaBatch<OutputOf<S>>>
			: never;
	};
}

/** The options of `sagaStream`. */
export interface SagaStreamOptions extends TenantOptions {
	/** Resumes after the batch that had this token. Default: from the start. */
	readonly token?: string | undefined;
}

/** One value of `sagaStream`. A batch without pieces reports a reset or the state. */
export interface SagaBatch<Piece> {
	/** Resumes a reader after this batch. */
	readonly token: string;
	/**
	 * Whether the reader must drop all pieces that it has, because the stream begins with this batch. That holds at the start, and
	 * after the retry of a step has taken back pieces. The pieces of other steps then come again.
	 */
	readonly reset: boolean;
	readonly pieces: Piece[];
	/** The state of the saga. Only the last batch has `completed`, `rejected`, `compensated` or `terminated`. */
	readonly state: SagaStatus['state'];
}

/** The member of a fleet behind `skipSagaTime` of `flotilla/testing`. */
export interface SagaTime {
	/** If all sagas of a service rest, skips `ms`, or the time until the first of them is due. */
	'~skipSagaTime'(service: string, ms: number): Promise<SkippedTime>;
}

export interface SkippedTime {
	/** The unfinished sagas before the skip. */
	readonly sagas: 'none' | 'busy' | 'resting';
	readonly skippedMs: number;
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
