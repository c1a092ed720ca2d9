import type { Logger } from '../call/logger.ts';
import type { ResilienceOptions, ResilientCaller } from '../call/resilient.ts';
import type { Consistency } from '../context/consistency.ts';
import type { Principal } from '../context/principal.ts';
import type { Client, ErrorMakers } from '../contract/client.ts';
import type { Contract } from '../contract/contract.ts';
import type {
	CommandDefinition,
	EventDefinition,
	OperationDefinition,
	StreamOf,
} from '../contract/definition.ts';
import type { InputOf, OutputOf, Schema } from '../contract/schema.ts';
import type { Reader } from '../database/session/session.ts';
import type { Cryptography } from '../host/cryptography.ts';
import type { RetryPolicy } from '../work/retry-policy.ts';
import type { EventSource } from './event-stream.ts';
import type { Saga } from './saga.ts';
import type { SagaObserver } from './saga-control.ts';
import type { Timing } from './timing.ts';
import type { Needs, Transaction } from './transaction.ts';
import type { AddedBy } from './uses.ts';

/**
 * The environment of a service, and its only access to anything outside. It lives as long as the service.
 *
 * @typeParam U The features in `uses`, as a union: `typeof locks`.
 */
export type Environment<C, N extends Needs, U = never> = BaseEnvironment<C, N, U> &
	AddedBy<U, 'environment'>;

/** The members that every environment has. Features in `uses` add others. */
export interface BaseEnvironment<C, N extends Needs, U> extends EventSource<C>, SagaObserver<C> {
	/** Clients of the needed services. They cannot be used inside a transaction. */
	readonly call: {
		readonly [Name in keyof N]: Client<N[Name]> & EventSource<N[Name]> & AddedBy<U, 'client'>;
	};

	/**
	 * Runs `work` in the only transaction of a command. Commits its writes, its events, the idempotency
	 * key and its result together. The command must return that result.
	 *
	 * `work` may run more than once, so it must change nothing but `t`, and may await nothing else
	 * (`FLOTILLA_TX_EXTERNAL_AWAIT`). If it throws, nothing is written.
	 */
	tx<T>(work: (t: Transaction<C, N, U>) => Promise<T> | T): Promise<T>;

	/**
	 * Runs `work`, and commits the changes of all commands that it calls, or none: two-phase commit. The result
	 * becomes the result of the command, which must not call `tx` itself.
	 *
	 * Each service participates with one command, and its database must support prepared transactions. If `work`
	 * or a command fails, nothing is changed anywhere. If `work` catches a declared error, only the command
	 * that threw it is left out.
	 */
	atomic<T>(work: () => Promise<T> | T): Promise<T>;

	/**
	 * Runs a command in several steps, which may call services, wait for days, and be compensated. The command is
	 * either one `tx` or one `saga`. Each handler of it is `(input, call) => saga(async (s) => …)`.
	 *
	 * A journal in the database of this service survives crashes: another instance resumes the saga. The command
	 * waits for the saga. If its caller leaves, the saga continues, and a retry attaches to it. If `work` throws
	 * a declared error, the steps are compensated in reverse order, and the command fails with that error.
	 *
	 * @param work Its result becomes the result of the command.
	 */
	saga<T>(work: (s: Saga<C, N, U>) => Promise<T>): Promise<T>;

	/**
	 * Runs `work` on one consistent snapshot; its `t` can neither write nor emit events.
	 *
	 * @param options.after Up to 16 tokens, from `t.token()` or an event reader, or `'orders:latest'`. The projections that `work`
	 *   reads have then seen those events; until they have, it runs again.
	 * @throws {FlotillaError} `FLOTILLA_PROJECTION_BEHIND` after 8 seconds; `FLOTILLA_POSITION_INVALID` for a malformed token.
	 */
	read<T>(
		work: (t: Reader) => Promise<T> | T,
		options?: { readonly after?: string | readonly string[] | undefined },
	): Promise<T>;

	/**
	 * Streams the result of `work`: now, and again after each change. It runs after this service has
	 * committed an event with the ordering key `key`, and within a second after a transaction without
	 * events or a batch of its projections. For any other change, the streams of an instance run in turn, 5 or more a second.
	 */
	live<T>(key: string, work: (t: Reader) => Promise<T> | T): AsyncIterable<T>;

	/**
	 * Wraps requests to an external server in a bulkhead, a circuit breaker, a timeout and retries:
	 * `resilient('sms', { concurrency: 50, retries: 2 }).run((signal) => fetch(url, { signal }))`.
	 *
	 * @param name Requests with the same name share their limits in this process. The first call sets them.
	 */
	resilient(name: string, options?: ResilienceOptions): ResilientCaller;

	/**
	 * Returns the tenant for which the running code works: that of the caller in a handler, and that of the command
	 * that caused the work in a subscriber, a job, a saga or a projection. Returns `undefined` for a caller without a
	 * tenant, and in schedules, elections, `start` and `stop`.
	 */
	currentTenant(): string | undefined;

	/**
	 * Like `currentTenant`, for code that makes no sense without a tenant.
	 *
	 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`: there is none.
	 */
	requireTenant(): string;

	/** Keys, signatures and password hashes. */
	readonly crypto: Cryptography;

	/** Writes log lines with the name of the service and the ids of the current trace. */
	readonly log: Logger;
}

/** The current call: the second argument of a handler. */
export interface Call<D extends OperationDefinition = OperationDefinition> {
	/** The id of this call; each retry of a command has a new one. */
	readonly id: string;
	/**
	 * The id of this command, a UUID that is the same on every attempt. Use it as the id of new rows, also in other
	 * services. In a query it equals the `id` of the call, and in a saga it is the id of the saga.
	 */
	readonly commandId: string;
	/**
	 * The authenticated caller; `undefined` for an anonymous one. Where `auth` names a scope it is always defined: if a
	 * service calls without one, reading it throws `FLOTILLA_UNAUTHENTICATED`.
	 */
	readonly principal: D extends { readonly auth: infer Auth }
		? 'public' extends Auth
			? Principal | undefined
			: Principal
		: Principal | undefined;
	/**
	 * The calling service; `undefined` for calls from outside the fleet. In a mesh, a certificate proves it. Without one,
	 * any process with the credentials of the fleet can claim it.
	 */
	readonly peer: string | undefined;
	/** The time until the caller stops waiting, in milliseconds; `Infinity` without a deadline. */
	readonly remainingMs: number;
	/** The level at which `read` works. Queries of other services are `strong`, unless the handler passes it on. */
	readonly consistency: Consistency;
	/** Aborts when the caller stops waiting. */
	readonly signal: AbortSignal;
	/**
	 * In a job: shows that the handler is alive, which restarts its `timeoutMs`. It is cheap, so call it often. In any other
	 * call it does nothing.
	 *
	 * @param progress JSON of at most 4_096 characters. The latest is stored about once a second, for operators and retries.
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: the progress is too large.
	 */
	readonly heartbeat: (progress?: unknown) => void;
	/** In a job: the last stored progress of its earlier attempts; `undefined` if there is none. Check its form. */
	readonly lastProgress: unknown;
	/** In the run of a schedule: the time that it runs for, however late it is. Otherwise `undefined`. */
	readonly scheduledAt: Date | undefined;
	/** Creates the declared errors: `throw errors.notFound({ id })`. */
	readonly errors: ErrorMakers<D>;
	/**
	 * `traceparent` and perhaps `tracestate` (W3C Trace Context), so that another server continues the trace:
	 * `fetch(url, { headers: call.traceHeaders })`.
	 */
	readonly traceHeaders: Readonly<Record<string, string>>;
	readonly log: Logger;
}

/** The delivery of an event: the second argument of a subscriber. */
export interface Delivery<C, N extends Needs = Readonly<Record<never, never>>, U = never> {
	/** The id of the event, the same for each delivery. */
	readonly id: string;
	/** The time of emission, in milliseconds since the Unix epoch. */
	readonly emittedAtMs: number;
	/** The principal of the emitting command. */
	readonly principal: Principal | undefined;
	/**
	 * The transaction that also records the event as seen, so that its effects happen exactly once. An event with
	 * `reach: 'every instance'` has none: its subscriber may `read` and `call` instead.
	 */
	readonly t: Transaction<C, N, U>;
	readonly log: Logger;
}

/** The handlers that a service must provide for its contract. */
export type Implementation<C, N extends Needs, U = never> =
	C extends Contract<string, infer D>
		? Queries<D> &
				Commands<D> &
				AddedBy<U, 'implementation', Transaction<C, N, U>> & {
					/** Subscribers, by the name of the emitting service in `needs`. */
					readonly on?: { readonly [Name in keyof N]?: Subscribers<N[Name], C, N, U> };
					/**
					 * Runs commands of this service on a schedule, by name. They must have no input. A due
					 * command runs on one of the instances. If none was running at the time, it runs once afterwards.
					 */
					readonly schedules?: Timings<NonNullable<D['commands']>>;
					/**
					 * Called in each process that runs this service, before its first call. It may `read` and call
					 * services of other processes. If it fails, the process does not start.
					 */
					readonly start?: () => Promise<void> | void;
					/** Called after the last call, if `start` has succeeded. It has 10 seconds. */
					readonly stop?: () => Promise<void> | void;
				}
		: never;

type Timings<Operations> = {
	readonly [Name in keyof Operations]?: Operations[Name] extends { readonly input: Schema }
		? never
		: Timing;
};

type Queries<D> = D extends { readonly queries: infer Operations }
	? { readonly queries: { readonly [Name in keyof Operations]: Handler<Operations[Name]> } }
	: { readonly queries?: Readonly<Record<never, never>> };

type Commands<D> = D extends { readonly commands: infer Operations }
	? { readonly commands: { readonly [Name in keyof Operations]: Handler<Operations[Name]> } }
	: { readonly commands?: Readonly<Record<never, never>> };

// Lists all keys of operations, because a type without common keys would match no definition.
export type Handler<D> = D extends CommandDefinition
	? (input: HandlerInput<D>, call: Call<D>) => HandlerResult<D>
	: never;

type HandlerInput<D> = D extends { readonly input: infer S extends Schema }
	? OutputOf<S>
	: undefined;

type HandlerResult<D> = D extends { readonly output: StreamOf<infer Item> }
	? AsyncIterable<InputOf<Item>>
	: D extends { readonly output: infer S extends Schema }
		? Promise<InputOf<S>> | InputOf<S>
		: Promise<void> | void;

/** The handler of an event, alone or with a retry policy. */
type Subscriber<Handler> =
	| Handler
	| {
			readonly handler: Handler;
			/** By default unlimited attempts, with delays from 0.1 to 30 s. Later events of the same key wait. */
			readonly retry?: RetryPolicy;
	  };

type Subscribers<Emitter, C, N extends Needs, U> =
	Emitter extends Contract<string, infer D>
		? {
				readonly [Name in keyof NonNullable<D['events']>]?: NonNullable<
					D['events']
				>[Name] extends infer E extends EventDefinition
					? E['reach'] extends 'every instance'
						? (data: OutputOf<E['data']>, delivery: Omit<Delivery<C, N, U>, 't'>) => unknown
						: Subscriber<(data: OutputOf<E['data']>, delivery: Delivery<C, N, U>) => unknown>
					: never;
			}
		: never;
