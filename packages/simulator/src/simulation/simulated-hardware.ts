import { isFlotillaError } from 'flotilla';
import type {
	Database,
	Databases,
	Dialect,
	FaultPoints,
	Host,
	OpenDatabaseOptions,
	SqlRow,
	SqlStatement,
} from 'flotilla/engine';
import type { PlatformState, SqliteValue } from 'flotilla/internal';
import { defaultLimits } from 'flotilla/internal';
import { cryptographyOf } from '../cryptography/simulated-cryptography.ts';
import { Copies } from '../database/copies.ts';
import { DatabaseMachine } from '../database/database-machine.ts';
import { DATABASE_PORT, databaseMachineName } from '../database/database-protocol.ts';
import { EmbeddedStorage, type OwnEngine } from '../database/embedded-storage.ts';
import { PostgresEngine } from '../database/postgres-engine.ts';
import { SimulatedConnection } from '../database/simulated-connection.ts';
import type { SimulatedSqlite } from '../database/simulated-sqlite.ts';
import { SqliteEngine } from '../database/sqlite-engine.ts';
import { SimulatedDisk } from '../disk/simulated-disk.ts';
import { clockOf } from '../kernel/clock.ts';
import type { Death, Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { faultPointsOf } from '../machine/host.ts';
import type { LogBook } from '../machine/logs.ts';
import type { Role } from '../machine/machine.ts';
import { DATA_DIRECTORY } from '../machine/machine-app.ts';
import { MemoryObjects } from '../machine/memory-objects.ts';
import { HOME_SHARD, shardName } from '../machine/shard-names.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import { recordedDatabases } from '../recording/recorded-database.ts';
import type { Recording } from '../recording/recording.ts';
import type { RestoredFiles } from '../snapshot/restore-files.ts';
import type { PostgresServers } from './postgres-servers.ts';

export interface SimulatedHardwareOptions {
	readonly kernel: Kernel;
	readonly network: SimulatedNetwork;
	readonly log: LogBook;
	readonly recording: Recording;
	/** Whether databases are embedded in the processes instead of running on separate machines. */
	readonly embedded: boolean;
	/** These databases are never embedded. */
	readonly postgres: PostgresServers;
	/** See `DatabaseMachineOptions.isInstant`. */
	readonly hasInstantServers: boolean;
	/** The initial content of the other ones, and the journals of CRDTs. */
	readonly restored: RestoredFiles | undefined;
	/** Whether embedded databases of one name are copies of each other. */
	readonly replicated: boolean;
	/** Ends a process after a disk failure, or causes a power loss of its machine. */
	readonly fail: (process: SimulatedProcess, how: Death) => void;
	readonly onHandlerError: (process: SimulatedProcess, handler: string, error: unknown) => void;
}

/** The connections of one process to one database machine, without the one for notifications. */
const CONNECTIONS_MAX = 10;

/** The devices of all machines, which outlive processes. */
export class SimulatedHardware {
	/** A generated workload replaces it. */
	aimedDelayMs: FaultPoints['deliveryDelayMs'] = () => 0;
	/** See `FaultPoints.reversesLogs`. A generated workload sets it. */
	reversesLogs = false;
	/** See `FaultPoints.beforeDelivery`. A run of the oracles sets it. */
	beforeDelivery: FaultPoints['beforeDelivery'];
	readonly #options: SimulatedHardwareOptions;
	readonly #objects: MemoryObjects;
	/** By the name of the shard. */
	readonly #servers = new Map<string, DatabaseMachine>();
	readonly #storages = new Map<string, EmbeddedStorage>();
	readonly #disks = new Map<string, SimulatedDisk>();
	/** The services with a database. */
	readonly #services = new Set<string>();
	readonly #states = new Map<PlatformState, number>();
	readonly #onState = (state: PlatformState): void => {
		this.#states.set(state, (this.#states.get(state) ?? 0) + 1);
	};

	constructor(options: SimulatedHardwareOptions) {
		this.#options = options;
		this.#objects = new MemoryObjects(options.hasInstantServers);
		options.recording.databaseOf = (service) => this.serverOf(service)?.services[0] ?? service;
		options.recording.traits.askDatabase = ({ service, machine }, statement) =>
			this.#servers.has(service)
				? this.#servers.get(service)?.usesOf(statement)
				: this.#storages.get(machine)?.usesOf(service, statement.strings.join('?'));
	}

	/** How often the processes have reached each state of the platform. */
	get states(): Readonly<Record<string, number>> {
		return Object.fromEntries(this.#states);
	}

	/** Makes the host of a process. @param engine The process's own copy of the database engines. */
	hostOf(process: SimulatedProcess, role: Role, engine: OwnEngine): Host {
		const { kernel, network, log, recording } = this.#options;
		const databases = recordedDatabases(
			this.#databasesOf(process, role, engine),
			recording,
			process.machine,
		);
		const clock = clockOf(kernel, process);
		return {
			clock,
			objects: { fixed: this.#objects.of(clock) },
			random: process.random,
			faults: {
				...faultPointsOf(kernel, process, (...delivery) => this.aimedDelayMs(...delivery)),
				reversesLogs: () => this.reversesLogs,
				beforeDelivery: (...delivery) => this.beforeDelivery?.(...delivery),
			},
			crypto: cryptographyOf(kernel, process),
			disk: this.#disk(process.machine).of(process),
			network: network.networkOf(process),
			databases,
			logs: log.sinkOf(process),
			end: (reason, cause) => this.#end(process, reason, cause),
			onHandlerError: (handler, error) => this.#options.onHandlerError(process, handler, error),
			onState: this.#onState,
		};
	}

	#databasesOf(process: SimulatedProcess, role: Role, engine: OwnEngine): Host['databases'] {
		const { open: onServer } = this.serversOf(HOME_SHARD, process, engine);
		if (!this.#options.embedded || role !== 'instance') return { open: onServer };
		const embedded = this.#storage(process.machine).databasesOf(process, engine);
		return {
			...embedded,
			open: (name, options) => (this.#servers.has(name) ? onServer : embedded.open)(name, options),
		};
	}

	/** The database servers of one shard, for a process. */
	serversOf(shard: number, process: SimulatedProcess, engine: OwnEngine): Databases {
		return { open: (name, options) => this.#connect(name, options, { process, engine, shard }) };
	}

	/** Opens a database on a separate machine, with the real client of database servers. */
	#connect(
		name: string,
		{ declaration, rerunShare = 0, limits = defaultLimits }: OpenDatabaseOptions,
		{
			process,
			engine,
			shard,
		}: { readonly process: SimulatedProcess; readonly engine: OwnEngine; readonly shard: number },
	): Promise<Database> {
		const { kernel, network } = this.#options;
		const dialect = this.dialectOf(name);
		const connect = async (): Promise<SimulatedConnection> => {
			const address = this.serverOf(name, shard)?.addressOf(name) ?? {
				host: databaseMachineName(shardName(name, shard)),
				port: DATABASE_PORT,
			};
			const connection = await SimulatedConnection.open(name, network, process, address);
			connection.serverRun = this.serverOf(name, shard)?.serverRun;
			return connection;
		};
		return engine.ServerDatabase.open({
			name,
			dialect,
			declaration,
			connect,
			openSession: dialect === 'postgres' ? async () => (await connect()).intoSession() : undefined,
			connectionsMax: Math.min(CONNECTIONS_MAX, limits.databaseConnections),
			queuedMax: limits.queuedTransactions,
			clock: clockOf(kernel, process),
			random: process.random,
			endOfTurn: (check) => kernel.atEndOfEvent(process, check),
			rerunShare,
			onState: this.#onState,
		});
	}

	dialectOf(service: string): Dialect {
		return this.#options.postgres.has(service) ? 'postgres' : 'sqlite';
	}

	/** Adds the database of a service. Returns its machine, unless it is embedded or was added for another service. */
	addDatabase(service: string, shard: number): DatabaseMachine | undefined {
		const { kernel, network, embedded, postgres, restored, recording } = this.#options;
		this.#services.add(service);
		if (embedded && !postgres.has(service)) return undefined;
		const name = shardName(service, shard);
		if (this.#servers.has(name)) return undefined;
		const ofPostgres = postgres.get(name);
		const server = new DatabaseMachine({
			kernel,
			network,
			service,
			services: ofPostgres && [...ofPostgres.declarations.keys()],
			shardName: name,
			isInstant: this.#options.hasInstantServers,
			openEngine: (surroundings) =>
				ofPostgres === undefined
					? new SqliteEngine(surroundings, restored?.images.get(service))
					: new PostgresEngine(ofPostgres, surroundings),
			onStatement: (statement, changes) => recording.serverRan(statement, changes),
		});
		for (const one of server.services) this.#servers.set(shardName(one, shard), server);
		server.onCommit((statements) => recording.serverCommitted(statements));
		return server;
	}

	/** Gives a machine the restored CRDTs of its services. @param serve All if `undefined`. */
	addJournals(machine: string, serve: readonly string[] | undefined): void {
		for (const [service, journal] of this.#options.restored?.journals ?? []) {
			if (serve?.includes(service) ?? true)
				this.#disk(machine).put(`${DATA_DIRECTORY}/${service}.shared`, journal);
		}
	}

	onCommit(service: string, shard: number, listener: () => void): void {
		const server = this.serverOf(service, shard);
		if (server !== undefined) server.onCommit(listener);
		else if (this.#options.replicated) this.copiesOf(service).onCommit(listener);
		else for (const storage of this.#embedded(service)) storage.onCommit(service, listener);
	}

	/** @throws {TypeError} The service has no database. */
	rows(service: string, statement: SqlStatement, shard: number = HOME_SHARD): readonly SqlRow[] {
		const server = this.serverOf(service, shard);
		if (server !== undefined) return server.rows(statement, service);
		const sql = statement.strings.join('?');
		const values = statement.values as readonly SqliteValue[];
		if (this.#options.replicated) return this.copiesOf(service).rows(sql, values);
		return this.#embedded(service).flatMap((storage) => [...storage.rows(service, sql, values)]);
	}

	/** @throws {TypeError} The service has no database. */
	copiesOf(service: string): Copies {
		this.#embedded(service);
		return new Copies(service, this.#storages);
	}

	/** Returns the machine of a database, unless it is embedded. */
	serverOf(service: string, shard: number = HOME_SHARD): DatabaseMachine | undefined {
		return this.#servers.get(shardName(service, shard));
	}

	embeddedFile(machine: string, service: string): SimulatedSqlite {
		return this.#storage(machine).file(service);
	}

	died(machine: string, process: SimulatedProcess | undefined, how: Death): void {
		this.#disk(machine).processDied(process, how);
		this.#storages.get(machine)?.died(process, how);
	}

	/**
	 * Transfers the disk of a process that continues to run to its successor, as a volume moves to
	 * another computer. A disk with embedded databases cannot move: there the lock on the data directory
	 * keeps one of the processes out.
	 */
	diskTaken(process: SimulatedProcess): void {
		if (!this.#options.embedded) this.#disk(process.machine).detach(process);
	}

	/** Frees the memory of all databases. */
	close(): void {
		for (const server of new Set(this.#servers.values())) server.close();
		for (const storage of this.#storages.values()) storage.close();
	}

	#end(process: SimulatedProcess, reason: string, cause: unknown): void {
		const { kernel, fail } = this.#options;
		const end = (): void => {
			// A restart must not hide a broken invariant.
			if (cause !== undefined && !isFlotillaError(cause)) throw cause;
			fail(process, 'crash');
		};
		kernel.after(0, process, 'end', reason, end, () => `the process ends, because ${reason}`);
	}

	#embedded(service: string): readonly EmbeddedStorage[] {
		if (this.#options.embedded && this.#services.has(service)) return [...this.#storages.values()];
		const names = [...this.#services].join(', ');
		throw new TypeError(`There is no database of '${service}'. There are: ${names}.`);
	}

	#storage(machine: string): EmbeddedStorage {
		return this.#storages.getOrInsertComputed(
			machine,
			() => new EmbeddedStorage(this.#options.kernel, machine, this.#options.restored?.images),
		);
	}

	#disk(machine: string): SimulatedDisk {
		const { kernel, fail } = this.#options;
		return this.#disks.getOrInsertComputed(
			machine,
			() => new SimulatedDisk({ kernel, machine, fail }),
		);
	}
}
