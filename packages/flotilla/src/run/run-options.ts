import type { LaneOptions } from '../contract/definition.ts';
import { type OptionNames, rejectUnknownOptions } from '../errors/unknown-options.ts';
import type { Broker } from '../host/broker.ts';
import type { Databases } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { LockStore } from '../host/lock-store.ts';
import type { LogLevel } from '../host/logs.ts';
import type { Address, TlsOptions } from '../host/network.ts';
import type { Limits } from '../limits.ts';
import type { DatabaseGroup } from '../service/database-group.ts';
import type { FeatureFactory, FeatureInstance } from '../service/feature.ts';
import type { TransportOptions } from '../transport/discovery/peers.ts';
import type { Policy } from '../transport/discovery/policy.ts';

/** A shard of the sharded services. */
export interface ShardOptions {
	/** Its server: `postgres({ url })`. Shard 1 has none of its own: it is on the server of `databases`. */
	readonly databases?: Databases;
	/** Whether it gets no new tenants, but only those that an operator moves there. Default: `false`. */
	readonly reserved?: boolean;
}

/** Options for an app in this process. */
export interface RunOptions {
	/** The directory of the embedded databases. It is created if necessary, and locked while the app runs. */
	readonly dataDir: string;
	/**
	 * The data directory of the whole app, if several processes on this machine run parts of it; `dataDir` by default.
	 * It has the databases, so services keep them when they move between these processes. Put each `dataDir` inside it.
	 */
	readonly appDir?: string;
	/**
	 * The names of the services that run here. Default: all. With an empty list this process only calls.
	 * Only the contracts of the other services are used.
	 */
	readonly serve?: readonly string[];
	/** The connection to other processes. Without it, this process must run every service that is needed. */
	readonly transport?: TransportOptions;
	/**
	 * Bounds for the calls to services in other processes, by name of the service:
	 * `{ payments: { concurrency: 200, attemptTimeoutMs: 500 } }`. Services without an entry have the usual ones.
	 */
	readonly policies?: Readonly<Record<string, Partial<Policy>>>;
	/**
	 * Overrides what the contracts say about the jobs of commands: `{ 'mailer.send': { concurrency: 4, perSecond: 10 } }`. It
	 * applies in the enqueuing services. Give all their instances the same values.
	 */
	readonly lanes?: Readonly<Record<string, LaneOptions>>;
	/**
	 * Identifies the code of the app, such as by a commit or a hash. Code that has run the sagas of a service before may start
	 * again even if it cannot continue some of them, and the snapshots of aggregates count only for the code that has made them.
	 * `serve()` and the command line pass a hash of the project's source files. Default: every start counts as an update.
	 */
	readonly codeVersion?: () => string | undefined | Promise<string | undefined>;
	/**
	 * Wraps each call that is served here, outside of the features of the app: `(call, next) => next()`. For tenants,
	 * audits and caches. Simulations run only the features of the app.
	 */
	readonly middleware?: NonNullable<FeatureInstance['middleware']>;
	/**
	 * The settings of services, by name of the service: `{ notifier: { smsKey } }`. Environment variables override them:
	 * `NOTIFIER_SMS_KEY`.
	 */
	readonly settings?: Readonly<Record<string, object>>;
	/** Another database than embedded SQLite: `postgres({ url })`, or `replicated({ member, members })` from `flotilla/replication`. */
	readonly databases?: Databases | DatabaseGroup;
	/** The shards of the services that are `sharded`, by their numbers from 1 to 1,000. Default: only shard 1. */
	readonly shards?: Readonly<Record<number, ShardOptions>>;
	/** The shard that this process serves of its sharded services. Default: 1. */
	readonly shard?: number;
	/** The broker of the connectors of the app, such as `nats({ servers })`. Without one they wait, and warn. */
	readonly broker?: Broker;
	/** A server for locks and elections, such as `etcd({ endpoints })`. By default, each service keeps them in its database. */
	readonly lockStore?: LockStore;
	/**
	 * Where this process serves health, metrics and the requests of operators; a free port of the loopback
	 * interface by default, `false` for none. The file `operations.json` of the data directory has the address.
	 * A process in a simulation has none.
	 */
	readonly operations?: Address | false;
	/**
	 * Overrides limits of this process: `{ drainMs: 60_000 }`. `limitTable` has their ranges and defaults.
	 */
	readonly limits?: Partial<Limits>;
	/**
	 * The secret with which operators call the operator API from other machines: at least 16 printable ASCII characters,
	 * without spaces. By default only the token in `operations.json` is accepted, which changes at each start.
	 * `NEW,OLD` accepts both. `file:/PATH` names a file, which is read each second.
	 */
	readonly adminToken?: string;
	/**
	 * Returns the operations ports of the app's gateways as `HOST:PORT`, for each request of an operator. No registry lists
	 * them, so by default the operator API covers only those of this machine. Needs `adminToken`, which is sent there.
	 */
	readonly adminGateways?: () => Promise<readonly string[]>;
	/**
	 * Returns the current certificate and key with which the operations port also speaks TLS. It then accepts `adminToken`
	 * from other machines only by TLS. A mesh sets this.
	 */
	readonly operationsTls?: () => TlsOptions;
	/**
	 * Encrypts the stored results of services that serve or need an operation with `secret` fields. They do not start without it.
	 * A random string of at least 16 characters. With `NEW,OLD` the first encrypts, and both decrypt. `file:/PATH` names a
	 * file, which is read each second.
	 */
	readonly encryptionKey?: string;
	/** Another host than the real one, for simulations. */
	readonly host?: Host;
	/** Sends spans, log lines and metrics to a collector: `openTelemetry({ url })`. By default they stay in memory. */
	readonly telemetry?: FeatureFactory;
	/** The lowest level of log records that are written. Default: `info`. */
	readonly logLevel?: LogLevel;
	/**
	 * The share of transactions that run twice on purpose, 0 to 1. Default: 0. For development and tests:
	 * it finds transaction functions with side effects.
	 */
	readonly rerunTransactions?: number;
}

const runOptions: OptionNames<RunOptions> = {
	dataDir: true,
	appDir: true,
	serve: true,
	transport: true,
	policies: true,
	lanes: true,
	codeVersion: true,
	middleware: true,
	settings: true,
	databases: true,
	shards: true,
	shard: true,
	broker: true,
	lockStore: true,
	operations: true,
	adminToken: true,
	adminGateways: true,
	operationsTls: true,
	encryptionKey: true,
	limits: true,
	host: true,
	telemetry: true,
	logLevel: true,
	rerunTransactions: true,
};

const transportOptions: OptionNames<TransportOptions> = {
	listen: true,
	registry: true,
	token: true,
	tls: true,
	mesh: true,
	instance: true,
	zone: true,
	release: true,
	weight: true,
};

const tlsOptions: OptionNames<TlsOptions> = {
	certificate: true,
	privateKey: true,
	authority: true,
	serverName: true,
	onRenewal: true,
};

const addressOptions: OptionNames<Address> = { host: true, port: true };

/**
 * Rejects misspelt options of `run`. `limits`, `policies` and `settings` have their own checks.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export function checkOptionNames(options: Partial<RunOptions>): void {
	rejectUnknownOptions('run', options, runOptions);
	const { operations = false, transport = {} } = options;
	if (operations !== false) rejectUnknownOptions('operations', operations, addressOptions);
	rejectUnknownOptions('transport', transport, transportOptions);
	const { listen, tls } = transport;
	if (listen !== undefined) rejectUnknownOptions('transport.listen', listen, addressOptions);
	if (tls !== undefined) rejectUnknownOptions('transport.tls', tls, tlsOptions);
}
