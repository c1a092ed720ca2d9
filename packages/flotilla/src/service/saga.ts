import type { CallArguments, ResponseOf } from '../contract/client.ts';
import type { Upcaster } from '../contract/definition.ts';
import type { InputOf, OutputOf, Schema } from '../contract/schema.ts';
import type { RetryPolicy } from '../work/retry-policy.ts';
import type { CommandsOf, PieceOf, SignalsOf, StartSagaOptions } from './saga-control.ts';
import type { Needs, Transaction } from './transaction.ts';

/**
 * The handle of a saga. Everything with an effect happens in its steps: the code between them runs again after
 * a crash, a wait or an update, and the journal supplies the results of completed steps. That code may await only steps.
 *
 * A name identifies a step. Code that does not reach every step of a journal cannot continue it
 * (`FLOTILLA_SAGA_INCOMPATIBLE`), so guard a change of the steps with `patched`.
 */
export interface Saga<C, N extends Needs, U = never> {
	/**
	 * Runs `run`, which may call services and external systems. Calls of services take effect once. Other effects may
	 * happen again, unless the other side gets the step's `idempotencyKey`.
	 *
	 * Only a declared error rejects the step. After any other one that a retry can heal, and after its timeout, it runs again. A
	 * declared error after another call has taken effect is a bug: make one call with an effect in each step.
	 *
	 * @param run Its result is stored as JSON, at most 256 KiB. One that cannot be stored fails the saga without a retry.
	 */
	step<S extends Schema>(
		name: string,
		run: (step: StreamingStep<PieceOf<C>>) => Promise<InputOf<S>> | InputOf<S>,
		options: StepOptions<OutputOf<S>, N> & { readonly output: S },
	): Promise<OutputOf<S>>;
	step<T>(
		name: string,
		run: (step: StreamingStep<PieceOf<C>>) => Promise<T> | T,
		options?: StepOptions<T, N> & { readonly output?: undefined },
	): Promise<T>;

	/** Runs `work` in a transaction of this service that also records the step, so that it takes effect once. */
	tx<S extends Schema>(
		name: string,
		work: (t: Transaction<C, N, U>) => Promise<InputOf<S>> | InputOf<S>,
		options: CommonStepOptions<OutputOf<S>, N, Transaction<C, N, U>> & { readonly output: S },
	): Promise<OutputOf<S>>;
	tx<T>(
		name: string,
		work: (t: Transaction<C, N, U>) => Promise<T> | T,
		options?: CommonStepOptions<T, N, Transaction<C, N, U>> & { readonly output?: undefined },
	): Promise<T>;

	/**
	 * Waits until a transaction of this service calls `t.signal(id, name, data)`. Resolves with `undefined` on timeout.
	 *
	 * Signals with the same name are queued, and each wait takes the next. It skips one that does not match the schema, and if no
	 * other comes, the saga fails instead of timing out. A wait that has lost a `Promise.race` takes none, unless the code awaits it again,
	 * or an `async` function or another combinator stands between the two.
	 *
	 * A signal that the contract declares needs no schema here. If it declares a `key`, the wait takes only signals with the given one.
	 */
	wait<Name extends keyof Declared<C>>(
		name: Name,
		options: KeyOption<Declared<C>[Name]> & { readonly timeoutMs: number },
	): Promise<SignalData<Declared<C>[Name]> | undefined>;
	wait<Name extends keyof Declared<C>>(
		name: Name,
		...options: Declared<C>[Name] extends { readonly key: string } ? [{ readonly key: string }] : []
	): Promise<SignalData<Declared<C>[Name]>>;
	wait<S extends Schema>(
		name: string,
		schema: S,
		options: { readonly timeoutMs: number },
	): Promise<OutputOf<S> | undefined>;
	wait<S extends Schema>(name: string, schema: S): Promise<OutputOf<S>>;

	/**
	 * Waits for the first signal with one of several names: `s.waitForAny({ approved: Approval, rejected: Reason })`. The others
	 * stay queued. For declared signals without a `key`, a list of names is enough: `s.waitForAny(['approved', 'rejected'])`.
	 */
	waitForAny<Name extends keyof Declared<C>>(
		names: readonly Name[],
		options: { readonly timeoutMs: number },
	): Promise<AnyDeclared<Declared<C>, Name> | undefined>;
	waitForAny<Name extends keyof Declared<C>>(
		names: readonly Name[],
	): Promise<AnyDeclared<Declared<C>, Name>>;
	waitForAny<S extends Readonly<Record<string, Schema>>>(
		schemas: S,
		options: { readonly timeoutMs: number },
	): Promise<AnySignal<S> | undefined>;
	waitForAny<S extends Readonly<Record<string, Schema>>>(schemas: S): Promise<AnySignal<S>>;

	/** Waits for the given number of milliseconds, at most 10 years. A sleep that has begun keeps its end after an update. */
	sleep(name: string, ms: number): Promise<void>;

	/**
	 * Whether this saga follows the code after a change, as in Temporal: false if it had already passed this point
	 * when the change was deployed. The response is journaled, and the same for each call with this name.
	 *
	 * @param options.enabled With false, only sagas that have the patch already get true. Deploy that first, and a
	 *   rollback from the version that enables it leaves no saga waiting. Default: true.
	 */
	patched(name: string, options?: { readonly enabled?: boolean }): boolean;

	/**
	 * Replaces `patched` and its old branch once no saga needs that. It can itself be removed when the sagas that have called
	 * `patched` have ended. `flotilla sagas check` says when each is safe.
	 */
	deprecatePatch(name: string): void;

	/**
	 * Runs another saga of this service with its own journal, and resolves with its result: `s.child.ship('parcel 1', input)`.
	 * It rejects with the child's declared error, or with one whose code is `FLOTILLA_SAGA_COMPENSATED` or
	 * `FLOTILLA_SAGA_TERMINATED`. When this saga is compensated, so is the child, even if it has completed.
	 */
	readonly child: {
		readonly [Name in keyof CommandsOf<C>]: (
			name: string,
			...args: CallArguments<CommandsOf<C>[Name], StartSagaOptions>
		) => Promise<ResponseOf<CommandsOf<C>[Name]>>;
	};

	/**
	 * Runs the handler again with another input and an empty journal, under the same id. Queued signals stay, and callers
	 * get the result of the last run. The steps so far are final: nothing compensates them. Write `return s.continueAsNew(…)`.
	 */
	continueAsNew(input?: CallArguments<CommandsOf<C>[keyof CommandsOf<C>]>[0]): Promise<never>;
}

type Declared<C> = SignalsOf<C> extends undefined ? Record<never, never> : SignalsOf<C>;

type SignalData<Signal> = Signal extends { readonly data: infer S extends Schema }
	? OutputOf<S>
	: null;

type KeyOption<Signal> = Signal extends { readonly key: string }
	? { readonly key: string }
	: unknown;

type AnyDeclared<Signals, Name extends keyof Signals> = {
	[One in Name]: { readonly name: One; readonly data: SignalData<Signals[One]> };
}[Name];

/** The result of `s.waitForAny`. */
export type AnySignal<S extends Readonly<Record<string, Schema>>> = {
	[Name in keyof S]: { readonly name: Name; readonly data: OutputOf<S[Name]> };
}[keyof S];

/** One attempt of a step, or of its compensation. */
export interface SagaStep {
	/** Aborts at the timeout of the step, when its saga is cancelled, and when the process stops. */
	readonly signal: AbortSignal;
	/** A UUID for external systems. It is the same in each attempt, and differs between steps. */
	readonly idempotencyKey: string;
}

/** One attempt of `s.step`. */
export interface StreamingStep<Piece = unknown> extends SagaStep {
	/**
	 * Adds a piece to the stream of the saga, which `sagaStream` reads. Pieces commit in batches, about every 50 ms, and all
	 * before the outcome of the step. A retry of the step first takes them back.
	 *
	 * @throws {FlotillaError} `FLOTILLA_OUTPUT_INVALID`, which fails the saga without a retry: the piece does not match the `pieces` of
	 *   the command or exceeds 256 KiB, the attempt has written more than 4 MiB, or the step has ended.
	 */
	write(this: void, piece: Piece): void;
}

/**
 * The options of `s.tx`, which `s.step` has too. With the further option `output`, a synchronous schema, the result is
 * validated when it is stored and whenever it is replayed. Without it, a version that changes the code of the saga
 * or of the step cannot continue the sagas that have stored a result of it.
 *
 * @typeParam Handle The second argument of `compensate`.
 */
export interface CommonStepOptions<T, N extends Needs, Handle> {
	/** Converts results that earlier versions have stored, as `from` of a command converts inputs. */
	readonly from?: Upcaster | readonly Upcaster[];
	/** Compensates the step if the saga fails later. Runs again until it succeeds. */
	readonly compensate?: (result: T, handle: Handle) => unknown;
	/**
	 * Instead of `compensate`: names one command of a needed service, as in `(commands) => commands.payments.refund({ id })`.
	 * The journal stores it with the result, so it runs whatever has become of the saga's code.
	 */
	readonly compensateWith?: (commands: CompensatingCommands<N>, result: T) => Compensation;
	/**
	 * By default 500 attempts, with delays from 1 s to 1 minute, and neither timeouts nor unreachable or busy servers count.
	 * Against a given `maxAttempts` they do, unless they are services of the app. It does not apply to the compensation.
	 */
	readonly retry?: RetryPolicy;
}

/** The options of `s.step`. */
export interface StepOptions<T, N extends Needs> extends CommonStepOptions<T, N, SagaStep> {
	/** The time for one attempt of the step or of `compensate`: 1 ms to 24 hours. Default: 5 minutes. */
	readonly timeoutMs?: number;
	/**
	 * Whether the result gets its own commit while other steps still run. By default it shares the next commit of the saga, so a
	 * crash before that repeats the step. Set it where a repetition costs money.
	 */
	readonly commitAtOnce?: boolean;
}

/** A call that `compensateWith` has described. */
export interface Compensation {
	/** The address of the command. */
	readonly command: string;
}

export type CompensatingCommands<N extends Needs> = {
	readonly [Need in keyof N]: {
		readonly [Name in keyof CommandsOf<N[Need]>]: (
			...args: CallArguments<CommandsOf<N[Need]>[Name], never>
		) => Compensation;
	};
};
