import type {
	CorsOptions,
	GatewayOptions,
	GatewayRoute,
	GatewayTlsOptions,
	Pages,
	RequestRate,
	Transform,
	Verifier,
} from '@flotilla/gateway';
import type { Fleet, Registry, RunOptions } from 'flotilla/run';

/**
 * The default export of `flotilla.config.ts`. Every key is optional. Paths are relative to the
 * file; the environment and the arguments of a command override it.
 *
 * @example
 * import type { Config } from '@flotilla/server';
 *
 * export default { app: './src/app.ts', port: 9000 } satisfies Config;
 */
export interface Config {
	/** The module that exports the app by default; `app.ts` or `src/app.ts` beside the file when absent. */
	readonly app?: string;
	/** The port of the gateway: 0 to 65_535, 8080 when absent. 0 lets the operating system choose. */
	readonly port?: number;
	/**
	 * The address on which the gateway listens; `127.0.0.1` when absent, which only this machine can
	 * reach.
	 */
	readonly host?: string;
	/** The data folder; `.flotilla/NAME` beside the file when absent. */
	readonly data?: string;
	/**
	 * A PostgreSQL server instead of embedded SQLite: its URL, `postgres://...`, or `postgres({ url, ... })` of
	 * `@flotilla/postgres` with its other options.
	 */
	readonly database?: string | NonNullable<RunOptions['databases']>;
	/** The name of this process among `members`. */
	readonly member?: string;
	/** The 3, 5 or 7 processes that replicate their SQLite databases: `a=HOST:PORT,b=…`. These ports serve only them. */
	readonly members?: string;
	/** How the members agree; `raft` when absent. */
	readonly protocol?: 'raft' | 'paxos';
	/** The broker of the connectors of the app: `nats({ servers })` of `@flotilla/nats`. */
	readonly broker?: NonNullable<RunOptions['broker']>;
	/** A server for locks and elections, such as `etcd({ endpoints })` of `@flotilla/etcd`. */
	readonly lockStore?: NonNullable<RunOptions['lockStore']>;
	/**
	 * The services of this process: `orders,payments` or a list; all when absent. Their process has no gateway.
	 * `none` or an empty list: only the gateway runs here.
	 */
	readonly serve?: string | readonly string[];
	/**
	 * Lists the instances of each service in other processes: the path of a JSON file, or a registry such as
	 * `dns({ ... })` of `flotilla/run`. When absent, the processes find each other by the server of `database`.
	 */
	readonly registry?: string | Registry;
	/** The address and port where other processes reach the services of this one; `127.0.0.1:0` when absent. */
	readonly listen?: string;
	/** The zone of this process, such as a data centre. Its calls prefer instances of the same zone. */
	readonly zone?: string;
	/** The version of this program, such as `1.4.0`. Releases get calls in proportion to their weights. */
	readonly release?: string;
	/** The part of this process in the weight of its release; 1 when absent. */
	readonly weight?: number;
	/**
	 * How many instances `flotilla run` starts in its process, each in a thread: 1 to 64, 1 when absent. They
	 * take the ports after those of `listen` and `operations`.
	 */
	readonly cpus?: number;
	/** The processes that `flotilla up` starts and `flotilla deploy` describes, by name. */
	readonly processes?: Readonly<Record<string, ProcessConfig>>;
	/** The secret that all processes of the fleet share. Needed beyond this machine. */
	readonly fleetToken?: string;
	/** The control plane of a mesh, such as `https://10.0.0.3:7401`. It replaces `fleetToken` and `registry`. */
	readonly mesh?: string;
	/** The token for the first start in a mesh, or the absolute path of a file with it. */
	readonly joinToken?: string;
	/** The PEM file with the authorities of the mesh, for a pod that joins with its service account. */
	readonly meshAuthorities?: string;
	/** The port for gRPC inside a mesh, at the address of `listen`; a free one when absent. */
	readonly meshPort?: number;
	/** The lowest level that is logged; `info` when absent. */
	readonly logLevel?: 'debug' | 'info' | 'warn' | 'error';
	/**
	 * The settings of services, by name of the service: `{ notifier: { smsKey } }`. Environment variables such as
	 * `NOTIFIER_SMS_KEY` override them.
	 */
	readonly settings?: NonNullable<RunOptions['settings']>;
	/**
	 * Bounds for the calls to services in other processes, by name of the called service:
	 * `{ payments: { concurrency: 200, attemptTimeoutMs: 500 } }`.
	 */
	readonly policies?: NonNullable<RunOptions['policies']>;
	/** Wraps each call that a process serves: `(call, next) => next()`. For tenants, audits and caches. */
	readonly middleware?: NonNullable<RunOptions['middleware']>;
	/** Verifies bearer tokens. Without it, only public operations can be called. */
	readonly auth?: Verifier | VerifierOfFleet;
	/** The files of a certificate, with which the gateway speaks HTTPS; HTTP when absent, for a TLS proxy in front. */
	readonly tls?: GatewayTlsOptions;
	/** Pages that the gateway serves beside the API. */
	readonly pages?: readonly Pages[];
	/**
	 * Whether the gateway serves a page at `/docs` that shows the operations and calls them; `public`
	 * when absent.
	 */
	readonly docs?: 'public' | false;
	/** Which other origins may call the operations from a browser; none when absent. */
	readonly cors?: CorsOptions;
	/**
	 * Whether the gateway serves the operations over gRPC too; not when absent. `contracts.lock.json` has the numbers of their
	 * fields, where there is one.
	 */
	readonly grpc?: boolean;
	/** Serves the operations at `/graphql` too, with links between their types; not served when absent. */
	readonly graphql?: NonNullable<GatewayOptions['graphql']>;
	/** Routes beside those of the contracts, such as `proxy('/erp/*', { ... })`; none when absent. */
	readonly routes?: readonly GatewayRoute[];
	/** Other forms for the REST responses of operations, made by `transform`; none when absent. */
	readonly transforms?: readonly Transform[];
	/** How often the operations may be called; any number of times when absent. */
	readonly rates?: readonly RequestRate[];
	/** Counts `rates` for all gateways together, as `redis({ url })` or `postgres({ url })`; each gateway counts for itself when absent. */
	readonly rateStore?: NonNullable<GatewayOptions['rateStore']>;
	/** The proxies in front of the gateway, as addresses or subnets in a list or separated by commas; none by default. */
	readonly trustedProxies?: string | readonly string[];
	/**
	 * The address of the operations port, with health and `/metrics`, such as `0.0.0.0:9090`; a free
	 * port of `127.0.0.1` when absent.
	 */
	readonly operations?: string;
	/** The secret with which operators on other machines call the operator API, at least 16 characters. */
	readonly adminToken?: string;
	/**
	 * The URL of a receiver of OTLP over HTTP, or `off`. When absent, a whole app keeps its telemetry in its data
	 * folder, and a process with `serve` keeps none.
	 */
	readonly telemetry?: string;
	/** A URL that gets each alert of the app's own collector as JSON. */
	readonly alertWebhook?: string;
}

/** One kind of process of a fleet. */
export interface ProcessConfig {
	/** Its services. An empty list: only the gateway. When absent, the whole app with its gateway. */
	readonly serve?: readonly string[];
	/** How many such processes run, or the bounds between which the load decides: 1 to 100, 1 when absent. */
	readonly instances?: number | readonly [min: number, max: number];
	/** The share of its time that an instance should work: 0.1 to 0.9, 0.6 when absent. */
	readonly busy?: number;
	/**
	 * The age of an event that waits for its services above which processes are added: 1 to 3_600. Needs KEDA
	 * on Kubernetes. When absent, `flotilla up` takes 5, and Kubernetes scales by `busy` alone.
	 */
	readonly waitingSeconds?: number;
	/**
	 * Whether its services have CRDTs, for which `flotilla deploy` gives each instance a lasting volume. When
	 * absent: whether the function of a service has the text `crdt(`.
	 */
	readonly crdts?: boolean;
	/** The memory of its container: at least 128; 512 for each of `cpus` when absent. */
	readonly memoryMiB?: number;
	/** The cores that it uses, by an instance in a thread for each: 1 to 64, 1 when absent. */
	readonly cpus?: number;
}

/** Makes a verifier that calls a service of the app, such as one that stores the keys. */
export interface VerifierOfFleet {
	/** Called after the services have started and before the gateway opens, and after each change of the file. */
	readonly verifier: (fleet: Fleet) => Verifier | Promise<Verifier>;
}
