import type { Crdt } from '@flotilla/protocols/crdt';
import type { SessionOptions, Sessions } from '../authentication/sessions.ts';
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
import type { Reader } from '../database/session.ts';
import type { Cryptography } from '../host/cryptography.ts';
import type { EventSource } from './event-stream.ts';
import type { HeldLock, LockOptions } from './lock.ts';
import type { Saga, SagaTimeline } from './saga.ts';
import type { Leadership, Needs, Transaction } from './transaction.ts';

/** The environment of a service, and its only access to anything outside. It lives as long as the service. */
export interface Environment<C, N extends Needs> extends EventSource<C> {
	/** Clients of the needed services. They cannot be used inside a transaction. */
	readonly call: { readonly [Name in keyof N]: Client<N[Name]> & EventSource<N[Name]> };

	/**
	 * Runs `work` in the only transaction of a command. Commits its writes, its events, the idempotency
	 * key and its result together. The command must return that result.
	 *
	 * `work` may run more than once, so it must change nothing but `t`, and may await nothing else
	 * (`FLOTILLA_TX_FOREIGN_AWAIT`). If it throws, nothing is written.
	 */
	tx<T>(work: (t: Transaction<C, N>) => Promise<T> | T): Promise<T>;

	/**
	 * Runs `work`, and commits the changes of all commands that it calls, or none: two-phase commit. The result
	 * is the answer of the command, which has no `tx` of its own.
	 *
	 * Each service takes part with one command, whose databases must be able to prepare transactions. If `work`
	 * or a command fails, nothing is changed anywhere. A declared error that `work` catches takes only its own
	 * command out.
	 */
	atomic<T>(work: () => Promise<T> | T): Promise<T>;

	/**
	 * Runs a command in several steps, which may call services, wait for days, and be compensated. The command is
	 * either one `tx` or one `saga`. Each handler of it is `(input, call) => saga(async (s) => …)`.
	 *
	 * A journal in the database of this service survives crashes: then another instance goes on. The command
	 * waits for the end; if its caller leaves, the saga goes on, and a repeated command finds it. If `work` throws
	 * a declared error, the steps are compensated, the last one first, and the error is the answer.
	 *
	 * @param work Its result is the answer.
	 */
	saga<T>(work: (s: Saga<C, N>) => Promise<T>): Promise<T>;

	/**
	 * Runs `work` on one consistent snapshot; its `t` can neither write nor emit events.
	 *
	 * @param options.after Up to 16 tokens, from `t.token()` or a stream, or `'orders:latest'`. The projections that `work`
	 *   reads have then seen those events; until they have, it runs again.
	 * @throws {FlotillaError} `FLOTILLA_PROJECTION_BEHIND` after 8 seconds; `FLOTILLA_POSITION_INVALID` for a malformed token.
	 */
	read<T>(
		work: (t: Reader) => Promise<T> | T,
		options?: { readonly after?: string | readonly string[] | undefined },
	): Promise<T>;

	/**
	 * Reads how far a saga of this service is; `undefined` before its beginning, and 7 days after its end. It cannot
	 * be used inside a transaction.
	 *
	 * @param id The `commandId` of the command that is a saga.
	 */
	timelineOf(id: string): Promise<SagaTimeline | undefined>;

	/**
	 * Streams the result of `work`: now, and again after each change. It runs after this service has
	 * committed an event with the ordering key `key`, and once a second in case a change was missed.
	 */
	live<T>(key: string, work: (t: Reader) => Promise<T> | T): AsyncIterable<T>;

	/**
	 * Wraps requests to an external server in a bulkhead, a circuit breaker, a timeout and retries:
	 * `resilient('sms', { concurrency: 50, retries: 2 }).run((signal) => fetch(url, { signal }))`.
	 *
	 * @param name Requests under one name share their bounds in this process, which are those of the first call.
	 */
	resilient(name: string, options?: ResilienceOptions): ResilientCaller;

	/**
	 * Declares a value that each instance of this service keeps, reads and writes on its own, also during a partition:
	 * `const views = crdt('views', mapOf(counter))`. The instances converge when they reach each other.
	 *
	 * A write resolves when it is on the disk of this instance. It belongs to no transaction, so a retried command
	 * repeats it. It rejects with `FLOTILLA_CRDT_FULL` beyond 64 KiB, which each key of a map has for itself.
	 *
	 * @param name 1 to 255 characters. Another type under the same name is another value.
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the name or type is invalid, or the service has started.
	 */
	crdt<Handle>(name: string, type: Crdt<Handle>): Handle;

	/**
	 * Takes a lock among all instances of this service; waiters get it in order. **A holder that stood still can overlap
	 * with its successor**: only `t.fence(held)`, or a check of `held.token`, keeps its writes out. The lock is not
	 * reentrant, and cannot be taken inside a transaction.
	 *
	 * @param name 1 to 255 characters.
	 * @throws {FlotillaError} `FLOTILLA_LOCK_BUSY`, `FLOTILLA_DEADLOCK`, `FLOTILLA_LOCK_LOST`, `FLOTILLA_OVERLOADED`,
	 *   `FLOTILLA_DEADLINE_EXCEEDED`, `FLOTILLA_UNAVAILABLE` or an error of the database: all with `effect: 'none'`.
	 * @example
	 * await using held = await lock(`report ${month}`);
	 * return tx(async (t) => { await t.fence(held); … });
	 */
	lock(name: string, options?: LockOptions): Promise<HeldLock>;

	/**
	 * Returns the tenant for which the running code works: that of the caller in a handler, and that of the command
	 * that caused the work in a subscriber, a job, a saga or a projection. Returns `undefined` for a caller without a
	 * tenant, and in schedules, elections, `start` and `stop`.
	 */
	currentTenant(): string | undefined;

	/** Keys, signatures and password hashes. */
	readonly crypto: Cryptography;

	/**
	 * The sessions of users that this service signs in, with signed tokens. Needs `sessionTables` in the migrations of
	 * the service: `const signedIn = sessions({ issuer: 'shop' })`.
	 */
	sessions(options: SessionOptions): Sessions;

	/** Writes log lines with the name of the service and the ids of the current trace. */
	readonly log: Logger;
}

/** The current call: the second argument of a handler. */
export interface Call<D extends OperationDefinition = OperationDefinition> {
	/** The id of this call; a repeated command has another one. */
	readonly id: string;
	/**
	 * The id of this command, a UUID that is the same on every try. Use it as the id of new rows, also in other
	 * services. In a query it equals the `id` of the call.
	 */
	readonly commandId: string;
	/** The authenticated caller; `undefined` for an anonymous one. */
	readonly principal: Principal | undefined;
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
export interface Delivery<C, N extends Needs = Readonly<Record<never, never>>> {
	/** The id of the event, the same for each delivery. */
	readonly id: string;
	/** The time of emission, in milliseconds since 1970. */
	readonly emittedAtMs: number;
	/** The principal of the emitting command. */
	readonly principal: Principal | undefined;
	/**
	 * The transaction that also records the event as seen, so that its effects happen exactly once. An event with
	 * `reach: 'every instance'` has none: its subscriber may `read` and `call` instead.
	 */
	readonly t: Transaction<C, N>;
	readonly log: Logger;
}

/** The handlers that a service must provide for its contract. */
export type Implementation<C, N extends Needs> =
	C extends Contract<string, infer D>
		? Queries<D> &
				Commands<D> & {
					/** Subscribers, by the name of the emitting service in `needs`. */
					readonly on?: { readonly [Name in keyof N]?: Subscribers<N[Name], C, N> };
					/**
					 * Runs commands of this service at certain times, by their names: those without an input. A due
					 * command runs in one of all instances. If none was there at the time, it runs once afterwards.
					 */
					readonly schedules?: Timings<NonNullable<D['commands']>>;
					/**
					 * Functions that run in one of all instances, until their `signal` aborts; then another instance runs them.
					 * One that returns stays the leader. One that throws resigns, and stands again a second later.
					 */
					readonly elect?: Readonly<Record<string, (leadership: Leadership<C, N>) => unknown>>;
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

/** The times at which a command runs. */
export type Timing =
	| {
			/**
			 * Minute, hour, day of the month, month and day of the week, with ranges, lists, steps and names:
			 * `0 3 * * *`, `*\/15 9-17 * * mon-fri`. A time that summer time skips comes at the next minute that exists;
			 * one that comes twice counts once.
			 */
			readonly cron: string;
			/** The time zone, such as `Europe/Berlin` or `UTC`. */
			readonly timeZone: string;
	  }
	/** The interval in milliseconds, 1_000 or more: at its multiples since 1970. */
	| { readonly everyMs: number };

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

type Subscribers<Emitter, C, N extends Needs> =
	Emitter extends Contract<string, infer D>
		? {
				readonly [Name in keyof NonNullable<D['events']>]?: NonNullable<
					D['events']
				>[Name] extends infer E extends EventDefinition
					? (
							data: OutputOf<E['data']>,
							delivery: E['reach'] extends 'every instance'
								? Omit<Delivery<C, N>, 't'>
								: Delivery<C, N>,
						) => Promise<unknown> | unknown
					: never;
			}
		: never;
