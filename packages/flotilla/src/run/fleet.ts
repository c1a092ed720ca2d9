import type { AdminConnection } from '../admin/client.ts';
import type { Consistency, Seen } from '../context/consistency.ts';
import type { Principal } from '../context/principal.ts';
import type { TraceContext } from '../context/trace-context.ts';
import type { Client } from '../contract/client.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import type { Host } from '../host/host.ts';
import type { Address } from '../host/network.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';

/** A running app. Close it, or declare it with `await using`. */
export interface Fleet extends AsyncDisposable, AdminConnection {
	/** The app's name. */
	readonly name: string;
	/** The contracts of all services that can be called here, wherever they run. */
	readonly contracts: readonly Contract[];
	/** The address for other processes; `undefined` when this process does not listen. */
	readonly address: Address | undefined;
	/**
	 * The URL of the operations port, without a slash at the end: it serves `/health/live`, `/health/ready` and
	 * `/metrics` of this process. `undefined` when it has none.
	 */
	readonly operationsUrl: string | undefined;
	/** The host: the real one, or a simulated one. */
	readonly host: Host;
	/** The recorded metrics, spans and log lines. */
	readonly telemetry: Telemetry;
	/** The limits of this process, with the defaults filled in. */
	readonly limits: Limits;

	/**
	 * Creates a typed client for callers outside of services. All clients of a fleet are one session for `causal` reads.
	 *
	 * @param caller The principal on whose behalf it calls: their scopes must suffice, as at the gateway; a guest when
	 *   its principal is `undefined`. Without a caller, the program itself calls, and may call every operation.
	 */
	client<C extends Contract>(
		contract: C,
		caller?: Pick<CallOrigin, 'principal' | 'trace'>,
	): Client<C>;

	/**
	 * Calls an operation for an outside caller, whose identity and trace a gateway has verified. Returns the
	 * answer in wire form: JSON, for readers without the schema. Rejects like a client's call, with a declared
	 * error or an error of the platform.
	 */
	invoke(operation: Operation, input: unknown, caller: CallOrigin): Promise<unknown>;

	/** Like `invoke`, for a streaming result. */
	stream(operation: Operation, input: unknown, caller: CallOrigin): AsyncIterable<unknown>;

	/**
	 * Resolves when every event emitted from now on reaches the subscribers of this process. Before that,
	 * emitters in other processes may not know them. Rejects when the fleet is closed.
	 */
	ready(): Promise<void>;

	/**
	 * Checks whether each part of the process works, which writes to each database and to the disk.
	 *
	 * @param options.cached Reuses a check of the last second. Set it wherever strangers can ask. `ready` still tells at
	 *   once that the process has started or is closing.
	 */
	health(options?: { readonly cached?: boolean }): Promise<Health>;

	/** Refuses new calls, waits for those in progress, stops the delivery of events, and closes the databases. */
	close(): Promise<void>;
}

/** The outside caller of an operation, and its options. */
export interface CallOrigin {
	/** The authenticated principal; absent for anonymous calls. */
	readonly principal?: Principal | undefined;
	/** The calling service, if its certificate has proved it. It needs a rule of the mesh instead of a scope. */
	readonly peer?: string | undefined;
	/** The span that causes the call. */
	readonly trace?: TraceContext | undefined;
	/** The idempotency key of a command: 1 to 255 printable ASCII characters. Generated when absent. */
	readonly idempotencyKey?: string | undefined;
	/**
	 * Whether the caller may only get the answer that was recorded under the idempotency key. If there is none,
	 * the command does not run, and the call rejects with `FLOTILLA_UNAUTHENTICATED`. For callers whose token
	 * has expired since their first try.
	 */
	readonly onlyRecorded?: boolean | undefined;
	/** Called before the answer, or the declared error, when it was recorded for an earlier try. */
	readonly onReplay?: (() => void) | undefined;
	/** The level of a query; `strong` when absent. */
	readonly consistency?: Consistency | undefined;
	/** The session of the caller, which the call advances. Without one, `causal` is `strong`. */
	readonly seen?: Seen | undefined;
	/** The timeout in milliseconds; that of the contract when absent. */
	readonly timeoutMs?: number | undefined;
	/** Cancels the call when it aborts. */
	readonly signal?: AbortSignal | undefined;
}

/** The health of a fleet and its parts. */
export interface Health {
	/**
	 * Whether this process can do its work: it has started, is not closing, and its parts work. A process without
	 * services needs only one of those that it calls.
	 */
	readonly ready: boolean;
	/**
	 * The databases, and the services in other processes that this one needs; `reason` describes the
	 * problem of a part that does not work.
	 */
	readonly parts: readonly {
		readonly name: string;
		readonly ok: boolean;
		readonly reason?: string;
	}[];
}
