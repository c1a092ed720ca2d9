import type { HttpShape } from './http-shape.ts';
import type { Schema } from './schema.ts';

/** Marks the output of a query as a streaming result: any number of values, one after another. */
export interface StreamOf<S extends Schema = Schema> {
	readonly '~flotilla': 'stream';
	readonly item: S;
}

/**
 * A streaming result: the handler is an async generator, and the caller iterates. Leaving the loop ends
 * the handler.
 *
 * @example
 * const Clock = contract('clock', { version: 1, queries: { ticks: { output: stream(Tick) } } });
 */
export function stream<S extends Schema>(item: S): StreamOf<S> {
	return { '~flotilla': 'stream', item };
}

/** A declared error with its own HTTP status. */
export interface ErrorOf<S extends Schema = Schema> {
	readonly '~flotilla': 'error-definition';
	readonly data: S;
	/** The HTTP status, 400 to 499. */
	readonly status: number;
}

/** Declares an error with an HTTP status other than the default for its name. */
export function error<S extends Schema>(data: S, options: { readonly status: number }): ErrorOf<S> {
	return { '~flotilla': 'error-definition', data, status: options.status };
}

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/** A method and a path below the version; `{field}` stands for a field of the input. */
export type HttpRoute = `${Method} /${string}`;

/** The HTTP binding of an operation. */
export interface HttpBinding {
	/**
	 * Method and path: `POST /orders`, `POST /orders/{id}:cancel`. A segment has at most one field. The fields of the input
	 * that are bound to no other place are query parameters with GET or `body`, and otherwise the fields of a JSON body.
	 */
	readonly route: HttpRoute;
	/** Fields of the input that are query parameters: `['dryRun']`, or `{ dryRun: 'dry_run' }` for other names. */
	readonly query?: readonly string[] | Readonly<Record<string, string>>;
	/** Fields of the input that are headers: `{ locale: 'Accept-Language' }`. Commas separate the items of a list. */
	readonly headers?: Readonly<Record<string, string>>;
	/** The field of the input whose value is the whole body, such as a list. */
	readonly body?: string;
	/**
	 * Whether the body may also be a form without files: `application/x-www-form-urlencoded` or `multipart/form-data`. With
	 * `preferred`, calls of an external API send the first of these instead of JSON.
	 */
	readonly form?: boolean | 'preferred';
	/**
	 * Fields of the query or the form whose objects and lists are written with brackets: `filter[owner]=ada`, `items[0][price]=7`,
	 * `expand[]=lines`. OpenAPI calls this style `deepObject`.
	 */
	readonly brackets?: readonly string[];
	/** The `Content-Type` with which calls of an external API send a JSON body: `application/merge-patch+json`. */
	readonly mediaType?: `application/${string}+json`;
	/**
	 * The status of a successful response: 200 to 299, or a redirect (301, 302, 303, 307, 308) with `Location` among its
	 * `responseHeaders`. Default: 200, or 204 without an output.
	 */
	readonly status?: number;
	/** Fields of the output that are headers instead of fields of the body: `{ url: 'Location' }`. Their values must be ASCII. */
	readonly responseHeaders?: Readonly<Record<string, string>>;
	/** The field of the output whose value is the whole body. All others must be `responseHeaders`. */
	readonly responseBody?: string;
	/**
	 * For a command whose result is not final yet, such as a pending order: the gateway waits for the
	 * outcome before it responds, within a limit (RFC 7240, `Prefer: wait`).
	 */
	readonly awaitOutcome?: AwaitOutcome;
	/**
	 * The field of the input that names an account, for operations that check or hash a password: `email`, `user.email`. The
	 * gateway limits the attempts for each account and each client address, before it calls the service.
	 */
	readonly limitAttemptsBy?: string;
	/**
	 * The field that holds the version of a resource, a whole number: `version`. Responses have it as `ETag` too. A
	 * command takes it from `If-Match` instead of the body, so that a client changes only what it has seen
	 * (RFC 9110, 13.1.1). A command that deletes the resource needs no output.
	 */
	readonly version?: string;
	/**
	 * The field with a secret of a browser, such as `refreshToken`: an optional string. Between the gateway and its clients
	 * it travels in a cookie that scripts cannot read, never in a body. After each response the browser keeps what the
	 * output has in this field, or nothing. Pages of other origins cannot use it. Needs `idempotent`, because recorded
	 * results would store the secret.
	 */
	readonly cookie?: string;
	/**
	 * For a streaming query: the field with the token from which a client resumes, such as `token`. Each value has it,
	 * and the input may. The gateway sends it as the id of each server-sent event, and takes it from `Last-Event-ID`.
	 */
	readonly resume?: string;
}

/** How the gateway waits for the outcome of a command. */
export interface AwaitOutcome {
	/** A streaming query of the same contract that returns newer results. The result's fields are its input. */
	readonly watch: string;
	/** The result is not final while its fields have these values. */
	readonly while: Readonly<Record<string, string | number | boolean>>;
	/** How long to wait, in milliseconds, 0 to 30_000. Default: 2_000. Clients may override it. */
	readonly waitMs?: number;
}

/** Announces a deprecation. Clients read it in the headers of each response (RFC 9745, RFC 8594). */
export interface Deprecation {
	/** The date of the deprecation: `2026-12-01`. */
	readonly since: string;
	/** The date from which it may be removed: `2027-12-01`. */
	readonly sunset?: string;
	/** The URL of a page that explains what to use instead: `https://…`, or a path of the gateway. */
	readonly see?: string;
}

export interface OperationDefinition {
	/** One sentence for the generated documents. */
	readonly description?: string;
	/** An object schema; absent when the operation has no input. */
	readonly input?: Schema;
	/** Absent when the operation returns nothing. */
	readonly output?: Schema | StreamOf;
	/**
	 * The fields of the output that must not be readable in a database or in telemetry, such as a new API key. The service,
	 * and each one that needs its contract, then encrypts its idempotency records and saga journals with `encryptionKey`.
	 */
	readonly secret?: readonly string[];
	/** Expected errors, by name: part of the interface, and recorded like any result. */
	readonly errors?: Readonly<Record<string, Schema | ErrorOf>>;
	readonly http?: HttpRoute | HttpBinding;
	/** The name of its gRPC method, if that is not its own name with a capital letter. */
	readonly grpc?: { readonly method: string };
	/** The permitted callers: `public`, or principals with this scope, or with all scopes of a list. Required when there is an `http` binding. */
	readonly auth?: string | readonly [string, ...string[]];
	/** The default timeout of callers, 1 to 3_600_000 ms. By default the limit `callTimeoutMs`, `jobTimeoutMs` for a job, and none for streams. */
	readonly timeoutMs?: number;
	/**
	 * The service level objective: the fraction `target` of the calls (between 0 and 1) succeeds within `latencyMs`.
	 * A collector raises an alert when it is missed. Not for streaming results.
	 */
	readonly slo?: { readonly latencyMs: number; readonly target: number };
	/** Set when callers should migrate to something else. Default: the value of the contract. */
	readonly deprecated?: Deprecation;
}

/** An operation that changes nothing: it may be repeated, hedged and cached. */
export interface QueryDefinition extends OperationDefinition {}

/**
 * Converts stored data from one schema version to the next. It gets and returns JSON in the input form of the schema,
 * and must be pure and synchronous. Personal fields are absent after an erasure.
 */
export type Upcaster = (old: Readonly<Record<string, unknown>>) => object;

/** How the jobs of a command run. Each enqueuing service keeps to it for itself, across all its instances. */
export interface LaneOptions {
	/**
	 * How many jobs run at once, 1 to 1_024. A job counts until its handler has returned and its saga has ended. By default
	 * each instance runs up to half of its limit `jobConcurrency`.
	 */
	readonly concurrency?: number;
	/** How many jobs start per second, 0.001 to 1_000. Default: no limit. Use it for an external server with a rate limit. */
	readonly perSecond?: number;
	/** Whether the groups of jobs take turns, so that the backlog of one does not delay the others. A group is a tenant, unless the job names another. Default: `true`. */
	readonly fair?: boolean;
	/** How many jobs of one group run at once, 1 to 1_024. It implies `fair`. Default: no limit. */
	readonly concurrencyPerGroup?: number;
}

/** An operation that changes state, in one transaction. */
export interface CommandDefinition extends OperationDefinition, LaneOptions {
	/**
	 * Whether running the command twice has the same effect as once. Its results are then not recorded.
	 * Required for services without a database.
	 * A repetition may come after later commands, so it does not suit a command that overwrites a value.
	 */
	readonly idempotent?: boolean;
	/**
	 * For a command of an external API: the header, or the string field of the input, by which that API recognises a repeated
	 * request. Calls put their idempotency key there, and only then are they retried. A gateway that serves the command reads
	 * the key from that header too.
	 */
	readonly deduplicatedBy?:
		| { readonly header: string; readonly field?: undefined }
		| { readonly field: string; readonly header?: undefined };
	/**
	 * The upcasters of the input, as for an event. They convert the input of jobs and of other services' calls that were
	 * made with an earlier schema version. Requests through the gateway must have the current form.
	 */
	readonly from?: Upcaster | readonly Upcaster[];
	/** For a command whose handler is a saga: the schema of the pieces that its steps stream with `write`, and `sagaStream` reads. */
	readonly pieces?: Schema;
}

/** The personal data in an event. */
export interface PersonalFields {
	/** The required string field with the id of the person. The id stays readable, so it must reveal nothing: use a UUID. */
	readonly of: string;
	/** Optional fields of the data. */
	readonly fields: readonly string[];
}

/** An event that the service emits to its subscribers. */
export interface EventDefinition {
	/** One sentence for the generated documents. */
	readonly description?: string;
	/** An object schema. */
	readonly data: Schema;
	/** The field of the data that holds the ordering key: events with the same key arrive in order. */
	readonly key: string;
	/**
	 * `durable`, the default: the log keeps the event, and it takes effect once in each subscribing service.
	 * `every instance`: each running instance of these services gets it after the commit, at most once and in any order.
	 * Nothing stores it, so it may be lost. For state in memory, such as a cache.
	 */
	readonly reach?: 'durable' | 'every instance';
	/**
	 * The upcasters, oldest first: `[v1ToV2, v2ToV3]`, or a single function. The schema version is 1 plus their number,
	 * and is stored with each event. A reader runs the upcasters from that version on, and never reads a newer version.
	 * Only append to the list.
	 */
	readonly from?: Upcaster | readonly Upcaster[];
	/**
	 * The newest schema version among events that carry none, because an earlier release of Flotilla stored them or
	 * another system sent them to an inbound connector. Needed only if such an event reads differently as two versions; an error says so.
	 */
	readonly unversioned?: number;
	/** The fields that the log encrypts under the key of a person. They are absent once that person is erased. */
	readonly personal?: PersonalFields;
	/** Whether the event permanently erases the person that its `key` names. Subscribers delete their copies. */
	readonly erases?: boolean;
	/**
	 * Whether the event concerns all tenants: each reader of `events()` gets it, its ordering key and its person are the same
	 * for all, and `erases` reaches that id in every tenant. By default these belong to the tenant that emits it.
	 */
	readonly allTenants?: boolean;
}

/** A message that a transaction of the service sends to one of its sagas. */
export interface SignalDefinition {
	/** One sentence for the readers of the contract. */
	readonly description?: string;
	/** A synchronous schema; absent when the signal has no data. */
	readonly data?: Schema;
	/** A required string field of the data that names the subject of the signal, at most 255 characters. A wait takes only signals with its `key`. */
	readonly key?: string;
}

/** The definition of a contract: its operations and events, by name. */
export interface ContractDefinition {
	/** The major version, from 1: part of every address (`orders@1/place`, `/v1/orders`). */
	readonly version: number;
	/** One sentence for the generated documents. */
	readonly description?: string;
	/** Set when callers should move all operations to another version or service. */
	readonly deprecated?: Deprecation;
	/** The conventions of its HTTP API, if they differ from the default: paths, credentials and strictness. */
	readonly http?: HttpShape;
	/** The service of an existing `.proto` file for which it stands, with its package: `library.v1.Library`. */
	readonly grpc?: { readonly service: string };
	/** Operations that change nothing. */
	readonly queries?: Readonly<Record<string, QueryDefinition>>;
	/** Operations that change state. */
	readonly commands?: Readonly<Record<string, CommandDefinition>>;
	/** Events that the service emits. */
	readonly events?: Readonly<Record<string, EventDefinition>>;
	/** The signals of its sagas. With it, `t.signal` and `s.wait` are typed, and reject any other name. */
	readonly signals?: Readonly<Record<string, SignalDefinition>>;
}
