import type { Administrations } from '../admin/administer.ts';
import type { FailedWorkStores } from '../admin/failed-work-store.ts';
import type { CallPipeline } from '../call/call-pipeline.ts';
import type { FileServer } from '../call/files/file-server.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import type { LaneOptions } from '../contract/definition.ts';
import type { Migration } from '../database/migrations/migration.ts';
import type { Writer } from '../database/session/session.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Broker } from '../host/broker.ts';
import type { Host } from '../host/host.ts';
import type { LockStore } from '../host/lock-store.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import type { PeerHandler } from '../transport/handlers.ts';
import type { CommandRunner } from '../work/command.ts';
import type { UnitOfWork } from '../work/unit-of-work.ts';
import type { App } from './app.ts';
import type { Call } from './environment.ts';
import type { SkippedTime } from './saga-control.ts';
import type { AnyImplementation, Service } from './service.ts';
import type { Siblings } from './shard-tools.ts';
import type { Feature } from './uses.ts';

/** The argument of `feature()`. */
export interface FeatureDefinition<Instance> {
	/** 1 to 40 letters, digits and `-`, starting with a letter. Unique within an app, and never changed. */
	readonly name: string;
	/**
	 * Applied to the database of each service that uses the feature, before the service's own migrations. Never change
	 * their names or texts after a release.
	 */
	readonly migrations?: readonly Migration[];
	/** Called once in each process that runs a service with the feature. It must not use a database before `start`. */
	readonly create: (parts: FeatureParts) => Instance;
}

/**
 * Defines a feature. A service that lists it in `uses` gets its tables, its members and their types. An app that lists it
 * in `features` applies it to all services, and runs it in every process.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the name is invalid.
 * @example
 * const stopwatch = feature({
 *   name: 'stopwatch',
 *   create: ({ host }) => ({ environmentOf: () => ({ nowMs: () => host.clock.monotonicMs() }) }),
 * });
 * service(Race, { uses: [stopwatch] }, ({ nowMs }) => ({ queries: { time: () => nowMs() } }));
 */
export function feature<
	Environment extends object = object,
	Transaction extends object = object,
	Client extends object = object,
	Implementation = unknown,
>(
	definition: FeatureDefinition<FeatureInstance<Environment, Transaction, Client, Implementation>>,
): Feature<{
	readonly environment: Environment;
	readonly transaction: Transaction;
	readonly client: Client;
	readonly implementation: Partial<Implementation>;
}> {
	const { name } = definition;
	if (typeof name === 'string' && /^[a-z][a-z0-9-]{0,39}$/i.test(name)) return definition;
	const message = `The feature name '${name}' must be 1 to 40 letters, digits and -, starting with a letter.`;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
}

/**
 * A feature in a running process. `run()` calls its members in the order of this interface, and only for the services
 * that use the feature. All members are optional.
 */
export interface FeatureInstance<
	Environment extends object = object,
	Transaction extends object = object,
	Client extends object = object,
	Implementation = unknown,
> {
	/** Handlers for requests of other instances, by name: `peers.request(to, name, body)`. For a mesh, see `checkingPeer`. */
	readonly handlers?: Readonly<Record<string, PeerHandler>>;
	/**
	 * Returns the operations for operators, made with `administer` or `administerServices` of `flotilla/admin`. It is called
	 * once, at the first request of an operator, so it can import them lazily. They may be called before `start`.
	 */
	admin?(): Administrations | Promise<Administrations>;
	/** Returns the failed work of a built-in kind for `flotilla work`. It is called once, together with `admin`. */
	failedWork?(): Promise<FailedWorkStores>;
	/** Only the sagas feature has it: see `SagaTime`. Returns `undefined` for a service without sagas here. */
	'~skipSagaTime'?(service: string, ms: number): Promise<SkippedTime> | undefined;
	/** Only the feature of external services has it: further parts of the health of this process, by name. Each rejects if it does not work. */
	'~health'?(): Readonly<Record<string, Promise<unknown>>>;
	/** The buckets of the built-in feature `bucket`, which callers in this process reach without the transport. */
	readonly fileServers?: readonly FileServer[];
	/**
	 * Adds members to the environment of a service.
	 *
	 * @param commands Runs its commands; `undefined` when it has no database.
	 */
	environmentOf?(service: Service, commands: CommandRunner | undefined): Environment;
	/** Adds members to a service's client of a needed one. An operation with the same name comes first. */
	clientOf?(service: Service, needed: Contract): Client;
	/** Adds members to the handle `t`. Called for each run of each transaction, so keep it cheap. */
	transactionOf?(service: Service, t: FeatureTransaction): Transaction;
	/**
	 * Lets a service return further members beside `queries` and `commands`. Each function gets the member with its name,
	 * if the service returns one.
	 */
	readonly implementationMembers?: {
		readonly [Name in keyof Implementation]: (
			service: Service,
			member: Implementation[Name],
		) => void;
	};
	/**
	 * Registers the feature's part of an implementation, such as the subscribers.
	 *
	 * @param withMiddleware For a feature that runs the operations of the service without a call.
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
	 */
	implemented?(
		service: Service,
		implementation: AnyImplementation,
		withMiddleware: WithMiddleware,
	): void;
	/**
	 * Wraps each call of an operation that runs in this process, for tenants, audits and caches. The first feature is
	 * the outermost one. An error of the platform that it throws before `next` becomes the response. It also sees a saga
	 * that a transaction or a parent has started, before its first step; `next` then resolves at once. It does not surround
	 * subscribers, projections and the code of sagas, which start in an empty async context.
	 *
	 * @param next Runs the operation, once. A query may return a result without it. A command always has the result of `next`,
	 *   which it has committed.
	 */
	middleware?(call: ServedCall, next: () => Promise<unknown>): unknown;
	/** Imports code that only some processes need. It is called for all features before the first one starts. */
	load?(): Promise<void>;
	/** Starts to work. The databases are migrated, and no other instance has connected yet. */
	start?(): Promise<void>;
	/** Resolves when other instances know everything they need. Rejects if the process stops before. */
	ready?(): Promise<void>;
	/** Stops taking new work; work in progress may finish. */
	drain?(): Promise<void>;
	/** Stops the rest. All calls have ended; the databases are still open. */
	close?(): Promise<void>;
}

type Run = (input: never, call: never) => unknown;

/** Wraps a function in the middleware of a service. Returns the function itself if there is none. */
export type WithMiddleware = (operation: Operation, run: Run) => Run;

/** The transaction to which a feature adds members. */
export interface FeatureTransaction extends Writer {
	/** Runs `callback` in this process after the commit, for example to wake a background task. A crash can skip it. */
	afterCommit(callback: () => unknown): void;
}

/** A call of an operation that runs in this process. */
export interface ServedCall extends Omit<Call, 'errors'> {
	readonly operation: {
		/** `orders@1/place` */
		readonly address: string;
		/** `orders` */
		readonly service: string;
		/** `place` */
		readonly name: string;
		readonly kind: 'query' | 'command';
	};
	/** The input as the caller gave it, after any upcasters. It matches its schema. */
	readonly input: unknown;
}

/** Creates a feature for one process. It must not use a database before `start`. */
export type FeatureFactory = (parts: FeatureParts) => FeatureInstance;

/** The shard that a process serves of its sharded services. */
export interface OwnShard {
	/** For a new service, which takes over their map. */
	readonly siblings?: Siblings | undefined;
	readonly number: number;
	/** Whether it gets only the tenants that an operator moves there. */
	readonly isReserved: boolean;
}

/** The process to which a feature belongs. */
export interface FeatureParts {
	readonly app: App;
	/** The services that run here and use the feature. */
	readonly services: readonly Service[];
	/** The transactions of those services that have a database, by name of the service. */
	readonly units: ReadonlyMap<string, UnitOfWork>;
	/** The path of the data directory. */
	readonly directory: string;
	/** The directory that the app's processes on this machine share. Data in it follows a service to another process. Default: `directory`. */
	readonly appDirectory?: string;
	/** The data directories of the app's other processes on this machine, past and present. Do not write there. */
	readonly otherDirectories?: readonly string[];
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly peers: Peers;
	/** The limits of this process, with the defaults filled in. */
	readonly limits: Limits;
	/** The option `codeVersion` of this process. */
	readonly codeVersion?: (() => string | undefined | Promise<string | undefined>) | undefined;
	/** The option `lanes` of this process. */
	readonly lanes?: Readonly<Record<string, LaneOptions>> | undefined;
	/** Default: shard 1. */
	readonly shard?: OwnShard | undefined;
	/** The broker of connectors, if one is configured. */
	readonly broker?: Broker | undefined;
	/** The server that keeps locks, if one is configured. */
	readonly lockStore?: LockStore | undefined;
	/** The checked settings of a resource or of the bucket. Other features have none. */
	readonly settings?: unknown;
	/** Runs calls, of services here and elsewhere. */
	readonly calls: Pick<CallPipeline, 'invoke'>;
}
