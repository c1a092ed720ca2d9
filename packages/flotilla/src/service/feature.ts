import type { CallPipeline } from '../call/call-pipeline.ts';
import type { Contract } from '../contract/contract.ts';
import type { Migration } from '../database/migration.ts';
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
import type { AnyImplementation, Service } from './service.ts';

/**
 * A capability of a running process, such as messaging. `run()` composes the features and calls their
 * members in the order of this interface. All members are optional.
 */
export interface Feature {
	/** Migrations for the database of each service. Never change their names or texts after a release. */
	readonly migrations?: readonly Migration[];
	/** Handlers for requests of other instances, by name: `peers.ask(to, name, body)`. For a mesh, see `checkingPeer`. */
	readonly handlers?: Readonly<Record<string, PeerHandler>>;
	/**
	 * Handlers for requests of operators, by method and path: `GET /events`. The operations port of the
	 * process serves them to callers with its token.
	 */
	readonly operations?: Readonly<Record<string, OperationsHandler>>;
	/**
	 * Adds members to the environment of a service.
	 *
	 * @param commands Runs its commands; `undefined` when it has no database.
	 */
	environmentOf?(service: Service, commands: CommandRunner | undefined): object;
	/** Adds members to a service's client of a needed one. An operation with the same name comes first. */
	clientOf?(service: Service, needed: Contract): object;
	/**
	 * Registers the feature's part of an implementation, such as the subscribers.
	 *
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
	 */
	implemented?(service: Service, implementation: AnyImplementation): void;
	/**
	 * Wraps each call of an operation that runs in this process, for tenants, audits and caches. The first feature is
	 * the outermost one. An error of the platform that it throws before `next` is the answer. It does not run for
	 * subscribers, projections and the code of sagas, which start in an empty async context.
	 *
	 * @param next Runs the operation, once. A query may be answered without it. A command always has the answer of `next`,
	 *   which it has committed.
	 */
	middleware?(call: ServedCall, next: () => Promise<unknown>): unknown;
	/** Starts to work. The databases are migrated, and no other instance has connected yet. */
	start?(): Promise<void>;
	/** Resolves when other instances know everything they need. Rejects if the process stops before. */
	ready?(): Promise<void>;
	/** Stops taking new work; work in progress may finish. */
	drain?(): Promise<void>;
	/** Stops the rest. All calls have ended; the databases are still open. */
	close?(): Promise<void>;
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

/**
 * Answers a request of an operator with a JSON value. An error of the platform gives its own status, any
 * other one 500; both show their message.
 */
export type OperationsHandler = (request: OperationsRequest) => Promise<unknown>;

/** A request of an operator. */
export interface OperationsRequest {
	readonly query: URLSearchParams;
	/** The body as text; empty when there is none. */
	readonly body: string;
}

/** Creates a feature for one process. It must not use a database before `start`. */
export type FeatureFactory = (parts: FeatureParts) => Feature;

/** The process to which a feature belongs. */
export interface FeatureParts {
	readonly app: App;
	/** The services of the app that run here. */
	readonly services: readonly Service[];
	/** The transactions of the services with a database, by name of the service. */
	readonly units: ReadonlyMap<string, UnitOfWork>;
	/** The path of the data folder. */
	readonly folder: string;
	/** The data directories of the app's other processes on this machine, past and present. Do not write there. */
	readonly otherDirectories?: readonly string[];
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly peers: Peers;
	/** The limits of this process, with the defaults filled in. */
	readonly limits: Limits;
	/** The broker of connectors, if one is configured. */
	readonly broker?: Broker | undefined;
	/** The server that keeps locks, if one is configured. */
	readonly lockStore?: LockStore | undefined;
	/** Runs calls, of services here and elsewhere. */
	readonly calls: Pick<CallPipeline, 'invoke'>;
}
