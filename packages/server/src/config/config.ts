// Generated from options.ts and the tables of limits by `npm run reference`. Do not edit.

import type {
	CorsOptions,
	ErrorFormat,
	GatewayOptions,
	GatewayRoute,
	Link,
	Pages,
	RequestRate,
	Transform,
	Verifier,
} from '@flotilla/gateway';
import type { MeshPolicy } from '@flotilla/mesh';
import type { App } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import type { ContractsLock } from 'flotilla/internal';
import type { Address, Registry, RunOptions, TlsOptions } from 'flotilla/run';
import type { VerifierOfFleet } from './verifier-of-fleet.ts';

/**
 * The argument of `serve`, and the default export of `flotilla.config.ts`. Variables and flags override it.
 *
 * @example
 * export default { app: './src/app.ts', port: 9000, limits: { drainMs: 30_000 } } satisfies Config;
 */
export interface Config {
	/** The app, or the module that exports it by default. The commands also find `app.ts` or `src/app.ts`. Variable: `FLOTILLA_APP`. */
	readonly app?: string | App | undefined;
	/** The directory that contains `contracts.lock.json` and the default `dataDir`. Default: that of the configuration file, or else the working directory. */
	readonly projectDir?: string | undefined;
	/** The settings of services, by service name. Variables such as `NOTIFIER_SMS_KEY` override them. */
	readonly settings?: Readonly<Record<string, object>> | undefined;
	/** Wraps each call that this process serves, for tenants, audits or caches. */
	readonly middleware?: NonNullable<RunOptions['middleware']> | undefined;
	/** The fraction of transactions that deliberately run twice. Finds side effects in transaction functions during development. Must be a number from 0 to 1. Variable: `FLOTILLA_RERUN_TRANSACTIONS`. */
	readonly rerunTransactions?: number | undefined;
	/** The data directory. Default: `.flotilla/APP` in `projectDir`. Variable: `FLOTILLA_DATA`. */
	readonly dataDir?: string | undefined;
	/** The data directory of the whole app, if several processes on this machine run parts of it. It holds the SQLite databases. `flotilla up` sets it. */
	readonly appDir?: string | undefined;
	/** A PostgreSQL server instead of SQLite, which needs `@flotilla/postgres`. With a URL, databases or schemas are named `APP_SERVICE`. Each new connection reads the file or calls the function. Other users can read a password in the flag. Variable: `FLOTILLA_DATABASE`. */
	readonly databases?: string | ((service: string) => string | Promise<string>) | NonNullable<RunOptions['databases']> | undefined;
	/** The further servers of sharded services, by their numbers from 2 to 1000. `FLOTILLA_SHARD_2_DATABASE` sets `databases` of shard 2, and so on. With a URL, databases or schemas are named `APP_NUMBER_SERVICE`. */
	readonly shards?: Readonly<Record<string, { readonly databases?: string | ((service: string) => string | Promise<string>) | Databases; readonly reserved?: boolean }>> | undefined;
	/** The shard that this process serves of its sharded services, 1 by default. Must be an integer from 1 to 1000. Variable: `FLOTILLA_SHARD`. */
	readonly shard?: number | undefined;
	/** The name of this process in a group that replicates its databases. Excludes `databases`. Variable: `FLOTILLA_MEMBER`. */
	readonly member?: string | undefined;
	/** The 3, 5 or 7 members of that group. Their ports serve only members. Variable: `FLOTILLA_MEMBERS`. */
	readonly members?: string | undefined;
	/** The consensus protocol of that group, Raft by default. It cannot be changed later. Variable: `FLOTILLA_PROTOCOL`. */
	readonly protocol?: 'raft' | 'paxos' | undefined;
	/** The message broker of connectors. */
	readonly broker?: NonNullable<RunOptions['broker']> | undefined;
	/** The server for locks and elections. Default: the database of each service. */
	readonly lockStore?: NonNullable<RunOptions['lockStore']> | undefined;
	/** The port of the gateway; 0 chooses a free one. Must be an integer from 0 to 65535. Default: `8080`. Variable: `FLOTILLA_PORT`. */
	readonly port?: number | undefined;
	/** The address on which the gateway listens. Only this machine can reach the default. Default: `127.0.0.1`. Variable: `FLOTILLA_HOST`. */
	readonly host?: string | undefined;
	/** Whether other gateways of this user may listen on the same port (`SO_REUSEPORT`, Linux only). `cpus` implies it. */
	readonly reusePort?: boolean | undefined;
	/** Serves HTTPS. Default: HTTP, for a TLS proxy in front. */
	readonly tls?: TlsConfig | undefined;
	/** Verifies credentials. Without it, only public operations can be called. */
	readonly auth?: Verifier | VerifierOfFleet | undefined;
	/** The proxies in front of the gateway, whose `X-Forwarded-For` is trusted. Variable: `FLOTILLA_TRUSTED_PROXIES`. */
	readonly trustedProxies?: readonly string[] | undefined;
	/** The other origins whose pages may call the operations. */
	readonly cors?: CorsOptions | undefined;
	/** Rate limits for addresses, principals, API keys or operations. */
	readonly rates?: readonly RequestRate[] | undefined;
	/** Counts `rates` for all gateways together. Default: each counts separately. */
	readonly rateStore?: NonNullable<GatewayOptions['rateStore']> | undefined;
	/** Also serves the operations over gRPC. With `true`, field numbers come from `contracts.lock.json`, which must exist. */
	readonly grpc?: boolean | { readonly lock: ContractsLock } | undefined;
	/** Also serves the operations at `/graphql`. With `introspection: false`, clients cannot read the schema. */
	readonly graphql?: boolean | { readonly links?: readonly Link[]; readonly introspection?: boolean } | undefined;
	/** Serves these operations as tools at `/mcp`, which needs `@modelcontextprotocol/server`. */
	readonly mcp?: { readonly operations: readonly string[]; readonly instructions?: string } | undefined;
	/** Routes beside those of the contracts. */
	readonly routes?: readonly GatewayRoute[] | undefined;
	/** Changes the REST responses of operations. */
	readonly transforms?: readonly Transform[] | undefined;
	/** Another form for errors than problem details. */
	readonly errors?: ErrorFormat | undefined;
	/** Directories of static files that the gateway serves. */
	readonly pages?: readonly Pages[] | undefined;
	/** Whether `/docs` serves the API page: public or false. Default: `public`. Variable: `FLOTILLA_DOCS`. */
	readonly docs?: 'public' | false | undefined;
	/** The title of the API in its OpenAPI document. Default: the name of the app. */
	readonly title?: string | undefined;
	/** The version of the API in its OpenAPI document. Default: `1.0.0`. */
	readonly version?: string | undefined;
	/** The description of the API in its OpenAPI document. */
	readonly description?: string | undefined;
	/** The services of this process, such as orders,payments; none for the gateway alone. In the file, none is `[]`. A process with services has no gateway. Default: the whole app with its gateway. Variable: `FLOTILLA_SERVE`. */
	readonly serve?: readonly string[] | undefined;
	/** The connections to other processes. Used with `serve`, `member`, `mesh` or `transport.registry`, and on a database server also with `cpus` or `transport.listen`. */
	readonly transport?: TransportConfig | undefined;
	/** Joins a mesh, which replaces `transport.token` and `transport.registry`. */
	readonly mesh?: MeshConfig | undefined;
	/** Limits for calls to other processes, by name of the called service. */
	readonly policies?: Readonly<Record<string, NonNullable<RunOptions['policies']>[string]>> | undefined;
	/** Overrides the limits that contracts set for the jobs of commands. */
	readonly lanes?: Readonly<Record<string, NonNullable<RunOptions['lanes']>[string]>> | undefined;
	/** The number of instances in this process, one per thread. They take the ports after `transport.listen` and `operations`. Must be an integer from 1 to 64. Default: `1`. Variable: `FLOTILLA_CPUS`. */
	readonly cpus?: number | undefined;
	/** The processes that `flotilla up` starts and `flotilla deploy` describes. */
	readonly processes?: Readonly<Record<string, ProcessConfig>> | undefined;
	/** Where this process serves `/metrics`, health checks and the operator API. Default: a free port of 127.0.0.1. Variable: `FLOTILLA_OPERATIONS`. */
	readonly operations?: string | Address | false | undefined;
	/** The secret with which operators on other machines call the operator API. Give it only to gateways. `NEW,OLD` accepts both. An empty string withholds it and `adminGateways` from this process. Variable: `FLOTILLA_ADMIN_TOKEN`. */
	readonly adminToken?: string | undefined;
	/** Encrypts the stored results of services with secret fields. With `NEW,OLD` the first encrypts, and both decrypt. Variable: `FLOTILLA_ENCRYPTION_KEY`. */
	readonly encryptionKey?: string | undefined;
	/** The operations ports of the gateways, so that operators see them from every machine. A host name stands for all its addresses. Needs `adminToken`. Variable: `FLOTILLA_ADMIN_GATEWAYS`. */
	readonly adminGateways?: readonly string[] | NonNullable<RunOptions['adminGateways']> | undefined;
	/** The lowest level that is logged. Default: `info`. Variable: `FLOTILLA_LOG_LEVEL`. */
	readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | undefined;
	/** An OTLP/HTTP receiver for the telemetry, local to store it in the data directory, or off. Default: `local` for a whole app or `flotilla up`, if `@flotilla/cli` starts it or `alertWebhook` is set; otherwise `off`. Variable: `FLOTILLA_TELEMETRY`. */
	readonly telemetry?: string | 'local' | 'off' | NonNullable<RunOptions['telemetry']> | undefined;
	/** Receives each alert of `local` telemetry as JSON. Variable: `FLOTILLA_ALERT_WEBHOOK`. */
	readonly alertWebhook?: string | undefined;
	/** Overrides limits of the runtime and the gateway. */
	readonly limits?: LimitsConfig | undefined;
}

/** The keys of `tls`. */
export interface TlsConfig {
	/** The certificate of the gateway, followed by its intermediates. Variable: `FLOTILLA_TLS_CERTIFICATE`. */
	readonly certificate: string;
	/** The private key of that certificate. Variable: `FLOTILLA_TLS_PRIVATE_KEY`. */
	readonly privateKey: string;
}

/** The keys of `transport`. */
export interface TransportConfig {
	/** Where other processes reach the services of this one. Default: a free port of 127.0.0.1. Variable: `FLOTILLA_LISTEN`. */
	readonly listen?: string | Address | undefined;
	/** A JSON file with the instances of each service. It is watched, and looks like `{ "orders": [{ "host": "10.0.0.4", "port": 7400 }] }`. Default: processes find each other through the server of `databases`. Variable: `FLOTILLA_REGISTRY`. */
	readonly registry?: string | Registry | undefined;
	/** The secret that all processes share. Across machines, it or `transport.tls` is required. `NEW,OLD` rotates it. Variable: `FLOTILLA_FLEET_TOKEN`. */
	readonly token?: string | undefined;
	/** PEM strings for mutual TLS between processes. Each may be `file:/PATH`. */
	readonly tls?: TlsOptions | undefined;
	/** The name of this instance. Default: a generated one, kept in the data directory. */
	readonly instance?: string | undefined;
	/** The zone of this process, whose instances its calls prefer. Variable: `FLOTILLA_ZONE`. */
	readonly zone?: string | undefined;
	/** The version of this process, for canaries. Releases get calls in proportion to their weights. Variable: `FLOTILLA_RELEASE`. */
	readonly release?: string | undefined;
	/** The share of this process in the weight of its release, 1 by default. Must be a number above 0. Variable: `FLOTILLA_WEIGHT`. */
	readonly weight?: number | undefined;
}

/** The keys of `mesh`. */
export interface MeshConfig {
	/** The rules of the mesh. Without `url`, `flotilla up` or a process with the whole app runs the control plane itself. */
	readonly policy?: MeshPolicy | undefined;
	/** The control plane of the mesh that this process joins. Variable: `FLOTILLA_MESH`. */
	readonly url?: string | undefined;
	/** The join token for the first start in the mesh. Variable: `FLOTILLA_JOIN_TOKEN`. */
	readonly token?: string | undefined;
	/** The authorities of the mesh, for a pod that joins with its service account. Commands and the console verify operations ports with them. Variable: `FLOTILLA_MESH_AUTHORITIES`. */
	readonly authorities?: string | undefined;
	/** The port for gRPC inside the mesh, at the host of `transport.listen`. Default: a free one. Must be an integer from 0 to 65535. Variable: `FLOTILLA_MESH_PORT`. */
	readonly grpcPort?: number | undefined;
}

/** An entry of `processes`. */
export interface ProcessConfig {
	/** Its services; an empty list for the gateway alone. Default: the whole app with its gateway. */
	readonly serve?: readonly string[] | undefined;
	/** The number of processes, or the bounds for autoscaling. Default: 1. */
	readonly instances?: number | readonly [min: number, max: number] | undefined;
	/** The target utilization of an instance. Default: 0.6. Must be a number from 0.1 to 0.9. */
	readonly busy?: number | undefined;
	/** Adds processes when an event has waited this long for its services. Needs KEDA on Kubernetes. Default: 5 under `flotilla up`; Kubernetes scales by `busy` alone. Must be an integer from 1 to 3600. */
	readonly waitingSeconds?: number | undefined;
	/** Whether its services have CRDTs, for which `flotilla deploy` gives each instance a persistent volume. Default: detected from the services. */
	readonly crdts?: boolean | undefined;
	/** The memory of its container. Default: 512 for each of `cpus`. Must be an integer from 128 to 1048576. */
	readonly memoryMiB?: number | undefined;
	/** The cores that Kubernetes reserves for its pod, at most `cpus`. The pod may use more. Default: 0.25 for each of `cpus`. Must be a number from 0.001 to 64. */
	readonly requestedCores?: number | undefined;
	/** The instances in each process, one per thread. Default: 1. Must be an integer from 1 to 64. */
	readonly cpus?: number | undefined;
}

/** The keys of `limits`. */
export interface LimitsConfig {
	/** How long a stopping process waits for requests and calls in flight, then for deliveries, then for `stop` of each service. It cancels what is left. Must be an integer from 0 to 3600000. Default: `10000`. Variable: `FLOTILLA_LIMITS_DRAIN_MS`. */
	readonly drainMs?: number | undefined;
	/** Timeout of a call whose contract and caller set none. Streaming calls have no default timeout. Must be an integer from 100 to 3600000. Default: `10000`. Variable: `FLOTILLA_LIMITS_CALL_TIMEOUT_MS`. */
	readonly callTimeoutMs?: number | undefined;
	/** How long a new request may wait for a saturated CPU or database before it fails with `FLOTILLA_OVERLOADED`. A burst may wait three times as long, within half of its timeout. `Infinity` turns admission control off. Must be an integer from 10 to Infinity. Default: `1000`. Variable: `FLOTILLA_LIMITS_ADMISSION_DELAY_MS`. */
	readonly admissionDelayMs?: number | undefined;
	/** Calls in flight in one process; further ones fail with `FLOTILLA_OVERLOADED`, background calls from half of it. Must be an integer from 2 to 1000000. Default: `10000`. Variable: `FLOTILLA_LIMITS_CALLS_IN_FLIGHT`. */
	readonly callsInFlight?: number | undefined;
	/** Open streaming calls in one process; further ones fail with `FLOTILLA_OVERLOADED`. Must be an integer from 1 to 1000000. Default: `10000`. Variable: `FLOTILLA_LIMITS_STREAMING_CALLS`. */
	readonly streamingCalls?: number | undefined;
	/** Depth of nested calls; deeper ones fail with `FLOTILLA_OVERLOADED`. The usual cause is a cycle between services. Must be an integer from 1 to 100. Default: `32`. Variable: `FLOTILLA_LIMITS_CALL_DEPTH`. */
	readonly callDepth?: number | undefined;
	/** Calls in flight to one service in other processes; further ones fail with `FLOTILLA_OVERLOADED`. `policies` overrides it for a service. Must be an integer from 1 to 1000000. Default: `1000`. Variable: `FLOTILLA_LIMITS_CALLS_PER_SERVICE`. */
	readonly callsPerService?: number | undefined;
	/** Attempts of a call to another process, where a retry is safe. Must be an integer from 1 to 100. Default: `8`. Variable: `FLOTILLA_LIMITS_CALL_ATTEMPTS`. */
	readonly callAttempts?: number | undefined;
	/** Longest delay between two attempts of a call to another process. Must be an integer from 20 to 60000. Default: `500`. Variable: `FLOTILLA_LIMITS_CALL_BACKOFF_MAX_MS`. */
	readonly callBackoffMaxMs?: number | undefined;
	/** Time without a response after which a query is also sent to another instance. `policies` overrides it for a service. Must be an integer from 1 to 3600000. Default: `1000`. Variable: `FLOTILLA_LIMITS_QUERY_HEDGE_MS`. */
	readonly queryHedgeMs?: number | undefined;
	/** How long an instance may stay silent, even after a ping, before its waiting calls also go to another instance. Keep it above the round trip, and above the longest time that a handler blocks its process. Must be an integer from 100 to 3600000. Default: `1000`. Variable: `FLOTILLA_LIMITS_INSTANCE_STALL_MS`. */
	readonly instanceStallMs?: number | undefined;
	/** Timeout for the delivery of an event to another process, and for other internal requests. The event is then delivered again. Must be an integer from 15000 to 3600000. Default: `30000`. Variable: `FLOTILLA_LIMITS_PEER_TIMEOUT_MS`. */
	readonly peerTimeoutMs?: number | undefined;
	/** How long idempotency records are kept. Those of delivered events, of jobs and of calls between services last at least 7 days, because the platform repeats that work. Must be an integer from 86400000 to 31622400000. Default: `604800000`. Variable: `FLOTILLA_LIMITS_IDEMPOTENCY_RETENTION_MS`. */
	readonly idempotencyRetentionMs?: number | undefined;
	/** Rows that one `t.all` returns; more fail with `FLOTILLA_ROW_COUNT`. Must be an integer from 10 to 10000000. Default: `100000`. Variable: `FLOTILLA_LIMITS_ROWS_PER_QUERY`. */
	readonly rowsPerQuery?: number | undefined;
	/** Transactions that wait for one database, and separately its reads; further ones fail with `FLOTILLA_OVERLOADED`. Must be an integer from 100 to 1000000. Default: `10000`. Variable: `FLOTILLA_LIMITS_QUEUED_TRANSACTIONS`. */
	readonly queuedTransactions?: number | undefined;
	/** Connections of one service to a database server, plus one for notifications. Writes leave one free for the decisions of `atomic`, which therefore needs 2. Must be an integer from 1 to 1000. Default: `10`. Variable: `FLOTILLA_LIMITS_DATABASE_CONNECTIONS`. */
	readonly databaseConnections?: number | undefined;
	/** Connections of one process to a database server. Services in one database share a pool of four fifths of their part, and at least 8. Any other service gets an even part, and at least 3. The registry of a fleet needs up to 3 more. Must be an integer from 1 to 10000. Default: `50`. Variable: `FLOTILLA_LIMITS_DATABASE_CONNECTIONS_PER_PROCESS`. */
	readonly databaseConnectionsPerProcess?: number | undefined;
	/** Time after which a database server cancels a statement. Must be an integer from 1 to 3600000. Default: `30000`. Variable: `FLOTILLA_LIMITS_STATEMENT_TIMEOUT_MS`. */
	readonly statementTimeoutMs?: number | undefined;
	/** How long migrations on PostgreSQL retry while another transaction holds a lock that they need; then they fail with `FLOTILLA_MIGRATION_FAILED`. Must be an integer from 0 to 86400000. Default: `300000`. Variable: `FLOTILLA_LIMITS_MIGRATION_WAIT_MS`. */
	readonly migrationWaitMs?: number | undefined;
	/** Time after which other instances take over the events, jobs, sagas and projections of one that stopped renewing its leases, and the registry drops it. Must be an integer from 5000 to 300000. Default: `5000`. Variable: `FLOTILLA_LIMITS_LEASE_MS`. */
	readonly leaseMs?: number | undefined;
	/** Consecutive crashes during retries of one job, event, saga step, projection or message, after which it has failed. Must be an integer from 2 to 100. Default: `4`. Variable: `FLOTILLA_LIMITS_WORK_CRASHES`. */
	readonly workCrashes?: number | undefined;
	/** Timeout for the health check of one part of a process, such as a database. Must be an integer from 100 to 60000. Default: `5000`. Variable: `FLOTILLA_LIMITS_HEALTH_CHECK_TIMEOUT_MS`. */
	readonly healthCheckTimeoutMs?: number | undefined;
	/** Size of the data of a new event, as JSON. Stored events stay readable after it is lowered. Must be an integer from 1024 to 2000000. Default: `1048576`. Variable: `FLOTILLA_LIMITS_EVENT_LENGTH`. */
	readonly eventLength?: number | undefined;
	/** Events that one transaction emits. Must be an integer from 128 to 1000000. Default: `100000`. Variable: `FLOTILLA_LIMITS_EVENTS_PER_TRANSACTION`. */
	readonly eventsPerTransaction?: number | undefined;
	/** Concurrent deliveries from one service to one subscriber, each for another ordering key. The process of the emitting service applies it. Must be an integer from 1 to 1024. Default: `64`. Variable: `FLOTILLA_LIMITS_SUBSCRIBER_CONCURRENCY`. */
	readonly subscriberConcurrency?: number | undefined;
	/** Attempts of a subscriber at one event, after which it has failed. Outages do not count. `retry` of a subscriber overrides it. Must be an integer from 1 to Infinity. Default: `Infinity`. Variable: `FLOTILLA_LIMITS_SUBSCRIBER_ATTEMPTS`. */
	readonly subscriberAttempts?: number | undefined;
	/** Longest delay between two attempts of a subscriber. `retry` of a subscriber overrides it. Must be an integer from 100 to 86400000. Default: `30000`. Variable: `FLOTILLA_LIMITS_SUBSCRIBER_BACKOFF_MAX_MS`. */
	readonly subscriberBackoffMaxMs?: number | undefined;
	/** How long the log keeps events that every reader has passed. The option `eventRetentionMs` of a service overrides it. Must be an integer from 0 to Infinity. Default: `604800000`. Variable: `FLOTILLA_LIMITS_EVENT_RETENTION_MS`. */
	readonly eventRetentionMs?: number | undefined;
	/** How long the log keeps unread events for a reader that is not running. Daily warnings are logged before they are deleted. Must be an integer from 172800000 to Infinity. Default: `2592000000`. Variable: `FLOTILLA_LIMITS_INACTIVE_READER_RETENTION_MS`. */
	readonly inactiveReaderRetentionMs?: number | undefined;
	/** Size of the input of a new job, as JSON. Must be an integer from 1024 to 5500000. Default: `5500000`. Variable: `FLOTILLA_LIMITS_JOB_INPUT_LENGTH`. */
	readonly jobInputLength?: number | undefined;
	/** Jobs that one transaction enqueues. Must be an integer from 1 to 1000000. Default: `200000`. Variable: `FLOTILLA_LIMITS_JOBS_PER_TRANSACTION`. */
	readonly jobsPerTransaction?: number | undefined;
	/** Time after the start or the last heartbeat of a job at which it is aborted and retried, at least `callTimeoutMs`. `timeoutMs` of its command overrides it. The process of that command applies it. Must be an integer from 100 to 86400000. Default: `900000`. Variable: `FLOTILLA_LIMITS_JOB_TIMEOUT_MS`. */
	readonly jobTimeoutMs?: number | undefined;
	/** Jobs that one instance of a service runs concurrently. One command may use half of them, unless its lane sets another number. A command that runs no job may always start one. Must be an integer from 1 to 1024. Default: `64`. Variable: `FLOTILLA_LIMITS_JOB_CONCURRENCY`. */
	readonly jobConcurrency?: number | undefined;
	/** Slots beyond `jobConcurrency` that only jobs with `priority: 'normal'` may use. Must be an integer from 0 to 1024. Default: `16`. Variable: `FLOTILLA_LIMITS_URGENT_JOB_RESERVE`. */
	readonly urgentJobReserve?: number | undefined;
	/** Runs that a schedule with `missed: 'all'` may be behind. After the first missed one it continues with the latest so many. Must be an integer from 1 to 1000. Default: `100`. Variable: `FLOTILLA_LIMITS_MISSED_RUNS`. */
	readonly missedRuns?: number | undefined;
	/** Attempts of a job, after which it has failed. `retry` of a job overrides it. Must be an integer from 1 to Infinity. Default: `20`. Variable: `FLOTILLA_LIMITS_JOB_ATTEMPTS`. */
	readonly jobAttempts?: number | undefined;
	/** Longest delay between two attempts of a job. `retry` of a job overrides it. Must be an integer from 1000 to 86400000. Default: `3600000`. Variable: `FLOTILLA_LIMITS_JOB_BACKOFF_MAX_MS`. */
	readonly jobBackoffMaxMs?: number | undefined;
	/** Unfinished jobs and schedules of one service, counted at most every 10 seconds; further ones are rejected with `FLOTILLA_OVERLOADED`. Must be an integer from 1 to 1000000000. Default: `1000000`. Variable: `FLOTILLA_LIMITS_PENDING_JOBS`. */
	readonly pendingJobs?: number | undefined;
	/** How long a job is kept after its command rejected it with a declared error. Must be an integer from 60000 to 31622400000. Default: `604800000`. Variable: `FLOTILLA_LIMITS_REJECTED_JOB_RETENTION_MS`. */
	readonly rejectedJobRetentionMs?: number | undefined;
	/** Size of the input of a new saga, as JSON. Must be an integer from 1024 to 5500000. Default: `5500000`. Variable: `FLOTILLA_LIMITS_SAGA_INPUT_LENGTH`. */
	readonly sagaInputLength?: number | undefined;
	/** Size of the result of a step, and of the data of a signal, as JSON. Must be an integer from 1024 to 4194304. Default: `262144`. Variable: `FLOTILLA_LIMITS_SAGA_VALUE_LENGTH`. */
	readonly sagaValueLength?: number | undefined;
	/** Steps in one journal of a saga. `s.continueAsNew` begins another one. Must be an integer from 10 to 50000. Default: `10000`. Variable: `FLOTILLA_LIMITS_SAGA_STEPS`. */
	readonly sagaSteps?: number | undefined;
	/** Time after which an attempt of a step or of its compensation is aborted and retried. `timeoutMs` of a step overrides it. Must be an integer from 1 to 86400000. Default: `300000`. Variable: `FLOTILLA_LIMITS_SAGA_STEP_TIMEOUT_MS`. */
	readonly sagaStepTimeoutMs?: number | undefined;
	/** Unfinished sagas of a service that a start replays against its code. With 0 it starts even if it cannot continue some. Must be an integer from 0 to 100000. Default: `1000`. Variable: `FLOTILLA_LIMITS_SAGA_REPLAY_CHECKS`. */
	readonly sagaReplayChecks?: number | undefined;
	/** Sagas of one command that an instance runs concurrently, for each call depth. Those that have run for 2 seconds do not count, up to 20 times as many. The others wait in the database. Must be an integer from 1 to 10000. Default: `500`. Variable: `FLOTILLA_LIMITS_SAGA_CONCURRENCY`. */
	readonly sagaConcurrency?: number | undefined;
	/** Attempts of a step, after which its saga has failed: by default about six hours. Outages do not count. `retry` of a step overrides it. Must be an integer from 1 to Infinity. Default: `500`. Variable: `FLOTILLA_LIMITS_SAGA_STEP_ATTEMPTS`. */
	readonly sagaStepAttempts?: number | undefined;
	/** Attempts of a compensation, after which its saga has failed: by default about 45 minutes. Outages do not count. Must be an integer from 1 to Infinity. Default: `66`. Variable: `FLOTILLA_LIMITS_SAGA_COMPENSATION_ATTEMPTS`. */
	readonly sagaCompensationAttempts?: number | undefined;
	/** Longest delay between two attempts of a saga. `retry` of a step overrides it. Must be an integer from 1000 to 86400000. Default: `60000`. Variable: `FLOTILLA_LIMITS_SAGA_BACKOFF_MAX_MS`. */
	readonly sagaBackoffMaxMs?: number | undefined;
	/** Unfinished sagas of one service, counted at intervals; further ones are rejected with `FLOTILLA_OVERLOADED`. Must be an integer from 1 to 100000000. Default: `10000000`. Variable: `FLOTILLA_LIMITS_PENDING_SAGAS`. */
	readonly pendingSagas?: number | undefined;
	/** How long a saga and its journal are kept after it has ended. Must be an integer from 60000 to 31622400000. Default: `604800000`. Variable: `FLOTILLA_LIMITS_SAGA_RETENTION_MS`. */
	readonly sagaRetentionMs?: number | undefined;
	/** How long a `read` waits for a projection to catch up before it fails. Keep it above `leaseMs`, so that reads outlast a takeover. Must be an integer from 100 to 3600000. Default: `8000`. Variable: `FLOTILLA_LIMITS_PROJECTION_WAIT_MS`. */
	readonly projectionWaitMs?: number | undefined;
	/** How long projections collect events between two batches, unless a `read` waits for them or their batches are full. Must be an integer from 0 to 60000. Default: `200`. Variable: `FLOTILLA_LIMITS_PROJECTION_INTERVAL_MS`. */
	readonly projectionIntervalMs?: number | undefined;
	/** Attempts of a projection at one event, after which it has failed. Outages do not count. `retry` of a projection overrides it. Must be an integer from 1 to Infinity. Default: `Infinity`. Variable: `FLOTILLA_LIMITS_PROJECTION_ATTEMPTS`. */
	readonly projectionAttempts?: number | undefined;
	/** Longest delay between two attempts of a projection. `retry` of a projection overrides it. Must be an integer from 100 to 86400000. Default: `30000`. Variable: `FLOTILLA_LIMITS_PROJECTION_BACKOFF_MAX_MS`. */
	readonly projectionBackoffMaxMs?: number | undefined;
	/** Events of an aggregate between two snapshots of its state. Must be an integer from 1 to 100000. Default: `100`. Variable: `FLOTILLA_LIMITS_EVENTS_PER_SNAPSHOT`. */
	readonly eventsPerSnapshot?: number | undefined;
	/** Time after which a lock that is not renewed expires, unless `lock` sets another. Must be an integer from 1000 to 3600000. Default: `15000`. Variable: `FLOTILLA_LIMITS_LOCK_TTL_MS`. */
	readonly lockTtlMs?: number | undefined;
	/** How long `lock` waits for a lock, unless it sets another time. Must be an integer from 0 to 3600000. Default: `5000`. Variable: `FLOTILLA_LIMITS_LOCK_WAIT_MS`. */
	readonly lockWaitMs?: number | undefined;
	/** Time after which a leader that has crashed or stalled is replaced. Must be an integer from 1000 to 3600000. Default: `10000`. Variable: `FLOTILLA_LIMITS_ELECTION_TTL_MS`. */
	readonly electionTtlMs?: number | undefined;
	/** How long a user stays signed in. A session keeps the lifetime with which it began. Must be an integer from 60000 to 31622400000. Default: `2592000000`. Variable: `FLOTILLA_LIMITS_SESSION_TTL_MS`. */
	readonly sessionTtlMs?: number | undefined;
	/** How long an access token is valid, and so how long it can outlive its session. At most `sessionTtlMs`. Must be an integer from 10000 to 86400000. Default: `600000`. Variable: `FLOTILLA_LIMITS_ACCESS_TOKEN_TTL_MS`. */
	readonly accessTokenTtlMs?: number | undefined;
	/** Sessions of one user in one tenant; beyond it, the oldest ends. Must be an integer from 1 to 10000. Default: `100`. Variable: `FLOTILLA_LIMITS_SESSIONS_PER_USER`. */
	readonly sessionsPerUser?: number | undefined;
	/** Age at which the key that signs access tokens is replaced. Must be an integer from 172800000 to 31622400000. Default: `2592000000`. Variable: `FLOTILLA_LIMITS_SIGNING_KEY_ROTATION_MS`. */
	readonly signingKeyRotationMs?: number | undefined;
	/** Bytes of a body, where the schema of the operation has no smaller bound; a larger one gets 413. Must be an integer from 1024 to 67108864. Default: `8388608`. Variable: `FLOTILLA_LIMITS_BODY_BYTES`. */
	readonly bodyBytes?: number | undefined;
	/** The same for a request without credentials, at most `bodyBytes`. If you set only `bodyBytes`, it applies to guests too. Must be an integer from 1024 to 67108864. Default: `1048576`. Variable: `FLOTILLA_LIMITS_GUEST_BODY_BYTES`. */
	readonly guestBodyBytes?: number | undefined;
	/** Bytes of a gRPC request, before and after decompression; a larger one gets RESOURCE_EXHAUSTED. Must be an integer from 1024 to 67108864. Default: `8388608`. Variable: `FLOTILLA_LIMITS_GRPC_MESSAGE_BYTES`. */
	readonly grpcMessageBytes?: number | undefined;
	/** Budget for the bodies of requests in flight. Beyond its share, the slowest requests of a client get 503. Must be an integer from 1024 to 4294967296. Default: `67108864`. Variable: `FLOTILLA_LIMITS_BODIES_BYTES`. */
	readonly bodiesBytes?: number | undefined;
	/** Budget for uploads of files, each of which holds up to 5 MiB. Beyond its share, a client gets 503. Must be an integer from 16777216 to 68719476736. Default: `268435456`. Variable: `FLOTILLA_LIMITS_UPLOADS_BYTES`. */
	readonly uploadsBytes?: number | undefined;
	/** Budget for responses that are being built or have not been read. Beyond its share, a client gets 503 instead of a large response. Must be an integer from 65536 to 68719476736. Default: `134217728`. Variable: `FLOTILLA_LIMITS_RESPONSES_BYTES`. */
	readonly responsesBytes?: number | undefined;
	/** Bytes of the request line and headers together; larger ones get 431. Must be an integer from 1024 to 131072. Default: `16384`. Variable: `FLOTILLA_LIMITS_HEADER_BYTES`. */
	readonly headerBytes?: number | undefined;
	/** Characters of a query string; a longer one gets 414. Must be an integer from 128 to 65536. Default: `8192`. Variable: `FLOTILLA_LIMITS_QUERY_LENGTH`. */
	readonly queryLength?: number | undefined;
	/** Fields of objects and items of arrays in a body, where the schema of the operation has no smaller bound, and unknown fields in a gRPC request; more get 413. Must be an integer from 100 to 10000000. Default: `1000000`. Variable: `FLOTILLA_LIMITS_JSON_ENTRIES`. */
	readonly jsonEntries?: number | undefined;
	/** The same for a request without credentials, at most `jsonEntries`. If you set only `jsonEntries`, it applies to guests too. Must be an integer from 100 to 10000000. Default: `100000`. Variable: `FLOTILLA_LIMITS_GUEST_JSON_ENTRIES`. */
	readonly guestJsonEntries?: number | undefined;
	/** Nesting depth of objects and arrays in a body, where the schema of the operation has no smaller bound; a deeper one gets 400. Must be an integer from 2 to 200. Default: `100`. Variable: `FLOTILLA_LIMITS_JSON_DEPTH`. */
	readonly jsonDepth?: number | undefined;
	/** The cost of one GraphQL request, in which a value counts 1 and an operation 200; the rest of a more expensive one fails. Must be an integer from 1000 to 100000000. Default: `100000`. Variable: `FLOTILLA_LIMITS_GRAPHQL_COST`. */
	readonly graphqlCost?: number | undefined;
	/** Budget for the cost of expensive GraphQL requests in a second. Beyond its share, they fail for a client with `FLOTILLA_RATE_LIMITED`. Must be an integer from 1000 to 1000000000. Default: `1000000`. Variable: `FLOTILLA_LIMITS_GRAPHQL_COST_PER_SECOND`. */
	readonly graphqlCostPerSecond?: number | undefined;
	/** Budget for the connections of one proxy route: half for new requests, half for lasting ones. Beyond its share, a client gets 503. Must be an integer from 2 to 1000000. Default: `2048`. Variable: `FLOTILLA_LIMITS_UPSTREAM_CONNECTIONS`. */
	readonly upstreamConnections?: number | undefined;
	/** Open connections; further ones are closed immediately. Must be an integer from 1 to 1000000. Default: `10000`. Variable: `FLOTILLA_LIMITS_CONNECTIONS`. */
	readonly connections?: number | undefined;
	/** Open connections from one address, at most half of `connections`; further ones are closed. Proxies are not limited. Must be an integer from 1 to 1000000. Default: `1000`. Variable: `FLOTILLA_LIMITS_CONNECTIONS_PER_ADDRESS`. */
	readonly connectionsPerAddress?: number | undefined;
	/** Budget for requests in flight on HTTP/2, streams included. Beyond its share, those of an address are rejected and can be sent again. Proxies are not limited. Must be an integer from 1 to 100000000. Default: `10000`. Variable: `FLOTILLA_LIMITS_HTTP2REQUESTS`. */
	readonly http2Requests?: number | undefined;
	/** Connections that wait for the gateway to start; further ones are closed. Must be an integer from 0 to 100000. Default: `1000`. Variable: `FLOTILLA_LIMITS_CONNECTIONS_WAITING`. */
	readonly connectionsWaiting?: number | undefined;
	/** Attempts a minute from one address at operations with `limitAttemptsBy`, such as to sign in; further ones get 429. Clients that have succeeded before are not counted. Must be an integer from 1 to 1000000. Default: `20`. Variable: `FLOTILLA_LIMITS_ATTEMPTS_PER_ADDRESS`. */
	readonly attemptsPerAddress?: number | undefined;
	/** Attempts a minute at one account; further ones get 429. Must be an integer from 1 to 1000000. Default: `10`. Variable: `FLOTILLA_LIMITS_ATTEMPTS_PER_ACCOUNT`. */
	readonly attemptsPerAccount?: number | undefined;
	/** Budget for open event streams and WebSockets. Beyond its share, a client gets 503. Must be an integer from 0 to 100000. Default: `1000`. Variable: `FLOTILLA_LIMITS_STREAMS`. */
	readonly streams?: number | undefined;
	/** Time from the start of a connection or request to the end of its headers; then 408. Must be an integer from 100 to 120000. Default: `10000`. Variable: `FLOTILLA_LIMITS_HEADERS_TIMEOUT_MS`. */
	readonly headersTimeoutMs?: number | undefined;
	/** Time from the start of a request to the end of its body; then 408. Must be an integer from 100 to 600000. Default: `30000`. Variable: `FLOTILLA_LIMITS_REQUEST_TIMEOUT_MS`. */
	readonly requestTimeoutMs?: number | undefined;
	/** How long an idle connection or WebSocket stays open. It must be longer than that of a load balancer in front. Must be an integer from 100 to 600000. Default: `65000`. Variable: `FLOTILLA_LIMITS_KEEP_ALIVE_TIMEOUT_MS`. */
	readonly keepAliveTimeoutMs?: number | undefined;
	/** How long a closing gateway waits for a last request on idle connections, at most `drainMs`. Its response closes the connection without a race. With 0 it waits for no new connections either, so a request on its way may fail. Must be an integer from 0 to 600000. Default: `100`. Variable: `FLOTILLA_LIMITS_IDLE_LINGER_MS`. */
	readonly idleLingerMs?: number | undefined;
	/** Interval between heartbeats on a quiet event stream. Must be an integer from 100 to 300000. Default: `15000`. Variable: `FLOTILLA_LIMITS_HEARTBEAT_MS`. */
	readonly heartbeatMs?: number | undefined;
	/** How long a client may stop reading a response or event stream before it is disconnected. Must be an integer from 100 to 600000. Default: `60000`. Variable: `FLOTILLA_LIMITS_STALL_TIMEOUT_MS`. */
	readonly stallTimeoutMs?: number | undefined;
}

/** A validated configuration with its defaults, except those of limits. */
export interface Settings extends Config {
	readonly projectDir: string;
	readonly port: number;
	readonly host: string;
	readonly docs: 'public' | false;
	readonly cpus: number;
	readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
}
