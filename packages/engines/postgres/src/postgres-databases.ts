import { FlotillaError } from 'flotilla';
import {
	type AutocommitSession,
	type Database,
	type DatabaseInspection,
	type Databases,
	defaultLimits,
	endOfTurn,
	type Limits,
	nodeHost,
	type OpenDatabaseOptions,
	type RandomSource,
	rejectUnknownOptions,
	ServerDatabase,
	type ServerDatabaseOptions,
} from 'flotilla/engine';
import { type ConnectionOptions, PostgresConnection } from './connection.ts';
import { inspect, type Place } from './inspection.ts';
import { codeOf, isStale, NO_SUCH_DATABASE } from './postgres-errors.ts';
import { Servers } from './servers.ts';
import { StatementTexts } from './statement-texts.ts';
import { walPositions } from './wal-positions.ts';

/**
 * The layout of services on a server:
 * - `database`: each service has its own database, created if it is missing. The user needs the
 * right to
 *   create databases, or an administrator creates them.
 * - `schema`: the services share the database in the URL, and have a schema each.
 */
export type PostgresLayout = 'database' | 'schema';

/** The address of the server, and how services use it. Pool sizes and the statement timeout are among the `limits` of `run`. */
export interface PostgresOptions {
	/**
	 * `postgres://USER:PASSWORD@HOST:PORT/DATABASE`; add `?sslmode=verify-full` for verified TLS. Several hosts,
	 * `HOST:PORT,HOST:PORT`, are a primary and its standbys: services use the one that accepts writes. A function
	 * returns the URL for each service, so that each has its own role. It gets the name of the service,
	 * `flotilla-registry` for the list of instances, or `flotilla-rates` for the `rateStore` of gateways.
	 */
	readonly url: string | ((service: string) => string);
	/**
	 * A hot standby of that server, in the form of `url`, for `causal` and `eventual` queries. The primary serves them while the
	 * standby is unavailable, or behind the caller's session. By default, all queries are strong.
	 */
	readonly replicaUrl?: string | ((service: string) => string) | undefined;
	/** Default: `database`. */
	readonly layout?: PostgresLayout;
	/** A prefix for the name of each database or schema: `a-z`, `0-9` and `_`. Default: none. */
	readonly prefix?: string;
	/** Randomises the backoff after a conflict. Default: the real random source. */
	readonly random?: Pick<RandomSource, 'next'>;
}

/** PostgreSQL as the database of services, for `run(app, { databases: postgres({ url }) })`. */
export function postgres(options: PostgresOptions): PostgresDatabases {
	return new PostgresDatabases(options);
}

/** SQLSTATE: another process created it in the meantime. */
const ALREADY_THERE: ReadonlySet<unknown> = new Set(['42P04', '42P06', '23505']);

/** PostgreSQL truncates longer names. */
const NAME_BYTES_MAX = 63;

const URL_SUBJECT = 'The url of a PostgreSQL server';
const REPLICA_SUBJECT = 'The replicaUrl of a PostgreSQL server';

type ServiceConnection = Omit<ConnectionOptions, 'url'>;

/** Opens the databases of services on one PostgreSQL server. Holds no connections itself. */
export class PostgresDatabases implements Databases {
	readonly #options: PostgresOptions;

	/**
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the URL is invalid, or an option is unknown.
	 * @throws {TypeError} The prefix is invalid.
	 */
	constructor(options: PostgresOptions) {
		checkOptions(options);
		this.#options = options;
	}

	/** Ignores the directory. */
	async open(
		name: string,
		{ rerunShare = 0, among = 1, limits = defaultLimits }: OpenDatabaseOptions,
	): Promise<Database> {
		const servers = this.#serversOf(name);
		const replicas = this.#replicasOf(name);
		const { clock, random } = nodeHost();
		const connection = this.#connectionTo(name, this.#placesOf(name).place, limits);
		const options: ServerDatabaseOptions = {
			name,
			dialect: 'postgres',
			connect: () => connectTo(servers, connection),
			openSession: () => openSession(servers, connection),
			connectionsMax: connectionsPerService(limits, among),
			queuedMax: limits.queuedTransactions,
			clock,
			random: this.#options.random ?? random,
			endOfTurn,
			rerunShare,
			// This can happen only once per connection, so retrying ends.
			isTransient: isStale,
			replica: replicas && {
				...walPositions,
				connect: () => connectTo(replicas, { ...connection, isReplica: true }),
			},
		};
		try {
			return await openOrMake(servers, connection, options);
		} catch (error) {
			throw unavailable(connection.physicalName, servers, error);
		}
	}

	async inspect(name: string): Promise<DatabaseInspection> {
		const places = this.#placesOf(name);
		const servers = this.#serversOf(name);
		const connect = (place: Place) =>
			connectTo(servers, this.#connectionTo(name, place, defaultLimits));
		try {
			return await inspect({ ...places, addresses: servers.addresses, connect });
		} catch (error) {
			throw unavailable(this.#physicalName(name), servers, error);
		}
	}

	/** The place of a service in the configured layout, and in the other one. */
	#placesOf(name: string): { readonly place: Place; readonly other: Place } {
		const database = { database: this.#physicalName(name) };
		const schema = { schema: this.#physicalName(name) };
		return this.#options.layout === 'schema'
			? { place: schema, other: database }
			: { place: database, other: schema };
	}

	#connectionTo(name: string, place: Place, limits: Limits): ServiceConnection {
		return {
			name,
			physicalName: this.#physicalName(name),
			statementTimeoutMs: limits.statementTimeoutMs,
			texts: new StatementTexts(),
			...place,
		};
	}

	#serversOf(name: string): Servers {
		const { url } = this.#options;
		if (typeof url === 'string') return new Servers(url, URL_SUBJECT);
		return new Servers(url(name), `The url for ${name}`);
	}

	#replicasOf(name: string): Servers | undefined {
		const { replicaUrl: url } = this.#options;
		if (url === undefined) return undefined;
		return new Servers(typeof url === 'string' ? url : url(name), REPLICA_SUBJECT);
	}

	#physicalName(name: string): string {
		if (!/^[a-z0-9-]+$/.test(name)) {
			throw new TypeError(`a database is named with a-z, 0-9 and -, unlike ${name}`);
		}
		const physicalName = `${this.#options.prefix ?? ''}${name.replaceAll('-', '_')}`;
		if (physicalName.length > NAME_BYTES_MAX) {
			throw new TypeError(`PostgreSQL takes ${NAME_BYTES_MAX} bytes as a name: ${physicalName}`);
		}
		return physicalName;
	}
}

/** The connections of one of several services, besides the one for notifications. */
function connectionsPerService(limits: Limits, services: number): number {
	const share = Math.floor(limits.databaseConnectionsPerProcess / services) - 1;
	return Math.min(limits.databaseConnections, Math.max(2, share));
}

async function openOrMake(
	servers: Servers,
	connection: ServiceConnection,
	options: ServerDatabaseOptions,
): Promise<Database> {
	const { schema } = connection;
	if (schema !== undefined) {
		// `if not exists` would need the right to create schemas, even where the schema exists.
		await make(
			servers,
			connection,
			`do $$ begin if to_regnamespace('${schema}') is null then create schema "${schema}"; end if; end $$`,
		);
	}
	try {
		return await ServerDatabase.open(options);
	} catch (error) {
		if (schema !== undefined || codeOf(error) !== NO_SUCH_DATABASE) throw error;
		await makeDatabase(servers, connection);
		return ServerDatabase.open(options);
	}
}

function connectTo(servers: Servers, connection: ServiceConnection): Promise<PostgresConnection> {
	return servers.connect((url) => PostgresConnection.open({ ...connection, url }));
}

async function openSession(
	servers: Servers,
	connection: ServiceConnection,
): Promise<AutocommitSession> {
	return (await connectTo(servers, connection)).intoSession();
}

async function makeDatabase(servers: Servers, connection: ServiceConnection): Promise<void> {
	const { database: _, ...elsewhere } = connection;
	// Makes text sort and change to lower case as in SQLite.
	await make(
		servers,
		{ ...elsewhere, ...(!servers.hasDatabase && { database: 'postgres' }) },
		`create database "${connection.physicalName}" template template0 encoding 'UTF8' lc_collate 'C' lc_ctype 'C'`,
	);
}

async function make(servers: Servers, connection: ServiceConnection, sql: string): Promise<void> {
	const session = await openSession(servers, connection);
	try {
		await session.run(sql);
	} catch (error) {
		if (!ALREADY_THERE.has(codeOf(error))) throw error;
	} finally {
		await session.close();
	}
}

function checkOptions(options: PostgresOptions): void {
	rejectUnknownOptions('postgres', options, {
		url: true,
		replicaUrl: true,
		layout: true,
		prefix: true,
		random: true,
	});
	const { url, prefix = '' } = options;
	if (typeof url !== 'function') new Servers(url, URL_SUBJECT);
	if (typeof options.replicaUrl === 'string') new Servers(options.replicaUrl, REPLICA_SUBJECT);
	if (!/^[a-z0-9_]*$/.test(prefix)) {
		throw new TypeError(`a prefix has a-z, 0-9 and _, unlike ${prefix}`);
	}
}

function unavailable(database: string, servers: Servers, error: unknown): FlotillaError {
	const { cause = error } = error as { readonly cause?: unknown };
	const reason = cause instanceof AggregateError ? cause.errors[0] : cause;
	return new FlotillaError(
		'FLOTILLA_DATABASE_UNAVAILABLE',
		`Database ${database} at ${servers.addresses} cannot be opened: ${reasonOf(reason)}.`,
		{ details: { database }, cause },
	);
}

function reasonOf(error: unknown): string {
	return error instanceof Error ? error.message : String(error);
}
