import { FlotillaError, isFlotillaError, sql } from 'flotilla';
import {
	type AutocommitSession,
	type Database,
	type DatabaseDeclaration,
	type DatabaseInspection,
	type Databases,
	nodeHost,
	type OpenDatabaseOptions,
	type RandomSource,
	type ServerCapacity,
	ServerDatabase,
	type ServerDatabaseOptions,
} from 'flotilla/engine';
import {
	CONNECTION_REMEDY,
	connectionsPerService,
	defaultLimits,
	endOfTurn,
	type Limits,
	rejectUnknownOptions,
	schemaOf,
} from 'flotilla/internal';
import { inByteOrder } from './byte-order.ts';
import { capacityOf } from './capacity.ts';
import { convertColumns, hasByteOrder } from './collations.ts';
import { PostgresConnection } from './connection.ts';
import { inspect } from './inspection.ts';
import { choosePlace, type Place } from './layout.ts';
import { codeOf, isStale, NO_SUCH_DATABASE } from './postgres-errors.ts';
import { PrimaryWatch, type Route } from './primary-watch.ts';
import {
	claimSchema,
	findPlatformSchema,
	hasPlatformTables,
	hasTables,
	isSeparate,
	PLATFORM_SCHEMA,
	type PlatformSchemas,
	platformSchemaOf,
	searchPathFor,
	usualSearchPath,
} from './schemas.ts';
import { Servers } from './servers.ts';
import { type ServiceConnection, ServiceGroup } from './service-group.ts';
import { StatementTexts } from './statement-texts.ts';
import { walPositions } from './wal-positions.ts';

/**
 * The layout of services on a server:
 * - `database`: each service has its own database, created if it is missing. The user needs the right to
 *   create databases, or an administrator creates them.
 * - `schema`: the services share the database in the URL, and have a schema each. Those with the same role share their
 *   connections.
 */
export type PostgresLayout = 'database' | 'schema';

/**
 * A URL, or a function that returns the URL for a service. The function is called for each new connection, so
 * credentials can rotate, and may take 10 seconds. It gets the name of the service, `flotilla-registry` for the list of
 * instances, or `flotilla-rates` for the `rateStore` of gateways.
 */
export type PostgresUrl = string | ((service: string) => string | Promise<string>);

/** The address of the server, and how services use it. Pool sizes and the statement timeout are among the `limits` of `run`. */
export interface PostgresOptions {
	/**
	 * `postgres://USER:PASSWORD@HOST:PORT/DATABASE`; add `?sslmode=verify-full` for verified TLS. Several hosts,
	 * `HOST:PORT,HOST:PORT`, are a primary and its standbys: services use the one that accepts writes. It may lead to a
	 * pooler in session or transaction mode.
	 */
	readonly url: PostgresUrl;
	/**
	 * A hot standby of that server, in the form of `url`, for `causal` and `eventual` queries. The primary serves them while the
	 * standby is unavailable, behind the caller's session, or not known to follow the primary. By default, all queries are strong. An
	 * instance with neither this nor several hosts in `url` records no positions, so the primary serves the next `causal` queries of
	 * its callers. It may equal `url`.
	 */
	readonly replicaUrl?: PostgresUrl | undefined;
	/**
	 * If `url` leads to a pooler: a direct or session-mode URL of the same server, for the connections that
	 * receive notifications. Without it, instances behind a pooler poll for each other's events and jobs.
	 */
	readonly listenUrl?: PostgresUrl | undefined;
	/**
	 * Default: each service stays where its data is. A new one gets a database if that exists or the user may create it, and
	 * otherwise a schema. Services that share tables create no database.
	 */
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

/** SQLSTATE: the role lacks a right. */
const NO_RIGHT = '42501';

const RIGHTS =
	" The role needs access to the service's data. For a new service it needs CREATEDB (layout 'database'), or CREATE on the database of the URL (layout 'schema').";

/** Errors that say more than that a database cannot be opened. */
const OWN_REJECTIONS: ReadonlySet<string> = new Set([
	'FLOTILLA_CONFIGURATION',
	'FLOTILLA_DATA_MISMATCH',
]);

/** PostgreSQL truncates longer names. */
const NAME_BYTES_MAX = 63;

/** Where a service has its data, and with whom it shares its connections. */
interface Placement {
	readonly servers: Servers;
	readonly place: Place;
	/** The services in its database that have the same role, including itself. All of them have the same array. */
	readonly neighbors: readonly string[];
}

/** Opens the databases of services on one PostgreSQL server. Holds no connections itself. */
export class PostgresDatabases implements Databases {
	readonly #options: PostgresOptions;
	readonly #proxies: Set<string> = new Set();
	readonly #watches: Map<string, PrimaryWatch> = new Map();
	/** By `OpenDatabaseOptions.together`. */
	readonly #placements = new WeakMap<readonly string[], Promise<ReadonlyMap<string, Placement>>>();
	/** By `Placement.neighbors`. */
	readonly #groups = new WeakMap<readonly string[], ServiceGroup>();

	/**
	 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the URL is invalid, or an option is unknown.
	 * @throws {TypeError} The prefix is invalid.
	 */
	constructor(options: PostgresOptions) {
		checkOptions(options);
		this.#options = options;
	}

	/** Ignores the directory. */
	async open(name: string, options: OpenDatabaseOptions): Promise<Database> {
		const { declaration = {}, limits = defaultLimits } = options;
		rejectSqlite(name, declaration);
		const { servers, place, neighbors } = await this.#placementOf(name, options);
		try {
			const plain = { ...this.#connectionTo(name, place, limits), isTool: options.isTool };
			const schemas = this.#schemasIn(name, place);
			const connection = await prepare(servers, plain, { schemas, declaration });
			const client = this.#clientOptions({ servers, neighbors }, connection, options);
			return await ServerDatabase.open(client);
		} catch (error) {
			throw unavailable(this.#physicalName(name), servers, error);
		}
	}

	async #placementOf(
		name: string,
		{ together, declaration }: OpenDatabaseOptions,
	): Promise<Placement> {
		const names = together?.includes(name) ? together : [name];
		const placements = this.#placements.getOrInsertComputed(names, () => this.#place(names));
		const placement = (await placements).get(name) as Placement;
		if ('schema' in placement.place || declaration?.sharedBy === undefined) return placement;
		// That place was chosen without the declaration.
		return (await this.#place([name], declaration)).get(name) as Placement;
	}

	async #place(
		names: readonly string[],
		declaration: DatabaseDeclaration = {},
	): Promise<ReadonlyMap<string, Placement>> {
		const placements = new Map<string, Placement>();
		const byLogin = new Map<string, string[]>();
		for (const name of names) {
			const servers = serversOf(this.#options.url, 'url', name);
			const physicalName = this.#physicalName(name);
			try {
				const place = await this.#placeOf(name, servers, declaration);
				const mayShare = 'schema' in place && names.length > 1;
				if (mayShare) await servers.refresh();
				const neighbors = mayShare ? byLogin.getOrInsert(servers.login, []) : [];
				neighbors.push(name);
				placements.set(name, { servers, place, neighbors });
			} catch (error) {
				throw unavailable(physicalName, servers, error);
			}
		}
		return placements;
	}

	async sharedPools(names: readonly string[]): Promise<readonly (readonly string[])[]> {
		const all = (await this.#place(names)).values().map(({ neighbors }) => neighbors);
		return [...new Set(all)].filter(({ length }) => length > 1);
	}

	#clientOptions(
		{ servers, neighbors }: Omit<Placement, 'place'>,
		connection: ServiceConnection,
		{ declaration, rerunShare = 0, among = 1, limits = defaultLimits }: OpenDatabaseOptions,
	): ServerDatabaseOptions {
		const { name } = connection;
		const { url, replicaUrl, listenUrl } = this.#options;
		const hasStandbys = servers.urls.length > 1;
		const readsPrimary = replicaUrl === undefined || (replicaUrl === url && !hasStandbys);
		const replicas = readsPrimary ? undefined : serversOf(replicaUrl, 'replicaUrl', name);
		const direct = listenUrl === undefined ? undefined : serversOf(listenUrl, 'listenUrl', name);
		const { clock, random } = nodeHost();
		const newGroup = () => new ServiceGroup({ services: neighbors.length, among, limits, clock });
		const group =
			neighbors.length > 1 ? this.#groups.getOrInsertComputed(neighbors, newGroup) : undefined;
		const connectionsMax = group?.serviceMax ?? connectionsPerService(limits, among);
		const standby = { ...connection, isReplica: true };
		const primary = {
			...connection,
			poolSize: (group?.connectionsMax ?? connectionsMax) + 1,
			siblings: group?.siblings ?? new Set<PostgresConnection>(),
			connectListener: direct && (() => connectTo(direct, connection)),
		};
		return {
			name,
			dialect: 'postgres',
			declaration,
			connect: () => connectTo(servers, primary),
			openSession: () => openSession(servers, connection),
			connectionsMax,
			shared: group?.poolOf(servers, primary),
			openChannel: group && ((connect) => group.listener.channelOf(primary, connect)),
			queuedMax: limits.queuedTransactions,
			clock,
			random: this.#options.random ?? random,
			endOfTurn,
			rerunShare,
			// This can happen only once per connection, so retrying ends.
			isTransient: isStale,
			mayHaveReplica: true,
			// Another instance may read a standby, and then needs the position of what a session has seen here.
			replica:
				hasStandbys || replicaUrl !== undefined
					? {
							...walPositions,
							connect: replicas && (() => connectTo(replicas, standby)),
							shared: replicas && group?.poolOf(replicas, standby),
						}
					: undefined,
		};
	}

	async inspect(name: string, declaration: DatabaseDeclaration = {}): Promise<DatabaseInspection> {
		rejectSqlite(name, declaration);
		const physicalName = this.#physicalName(name);
		const servers = serversOf(this.#options.url, 'url', name);
		const connect = (place: Place) =>
			connectUnlessMissing(servers, {
				...this.#connectionTo(name, place, defaultLimits),
				isTool: true,
			});
		const schemasIn = (place: Place) => this.#schemasIn(name, place);
		try {
			const place = await this.#placeOf(name, servers, declaration);
			const other = 'schema' in place ? { database: physicalName } : { schema: physicalName };
			const found = await inspect({ place, other, servers, connect, schemasIn });
			return declaration.sharedBy && 'database' in place ? { ...found, isApart: true } : found;
		} catch (error) {
			throw unavailable(physicalName, servers, error);
		}
	}

	async capacities(names: readonly string[]): Promise<readonly ServerCapacity[]> {
		const all = names.map((name) => ({ name, servers: serversOf(this.#options.url, 'url', name) }));
		await Promise.all(all.map(({ servers }) => servers.refresh()));
		const capacities: ServerCapacity[] = [];
		for (const [address, sharing] of Map.groupBy(all, ({ servers }) => servers.addresses)) {
			const { name, servers } = sharing[0] as (typeof all)[number];
			const own = this.#connectionTo(name, this.#configuredPlace(name), defaultLimits);
			// The role may have no access to the database of the URL.
			const connection = await connectTo(servers, administrative(own)).catch(() =>
				connectTo(servers, own),
			);
			try {
				if (connection.isPooled) continue;
				const services = sharing.map((one) => one.name);
				capacities.push({ address, services, ...(await capacityOf(connection)) });
			} finally {
				await connection.close();
			}
		}
		return capacities;
	}

	#configuredPlace(name: string): Place {
		const physicalName = this.#physicalName(name);
		return this.#options.layout === 'schema'
			? { schema: physicalName }
			: { database: physicalName };
	}

	async #placeOf(
		service: string,
		servers: Servers,
		{ sharedBy }: DatabaseDeclaration,
	): Promise<Place> {
		const place = this.#configuredPlace(service);
		if (this.#options.layout !== undefined) return place;
		const own = { ...this.#connectionTo(service, place, defaultLimits), isTool: true };
		return choosePlace({
			service,
			name: own.physicalName,
			isSharing: sharedBy !== undefined,
			connectToUrl: () => connectTo(servers, administrative(own)),
			connectToOwn: () => connectTo(servers, own),
			schemasIn: (one) => this.#schemasIn(service, one),
		});
	}

	#schemasIn(name: string, place: Place): PlatformSchemas {
		if ('database' in place) return { declared: PLATFORM_SCHEMA, portable: undefined };
		// An existing database may have a schema with the name of the service.
		return { declared: platformSchemaOf(this.#physicalName(name)), portable: place.schema };
	}

	#connectionTo(name: string, place: Place, limits: Limits): ServiceConnection {
		return {
			name,
			physicalName: this.#physicalName(name),
			statementTimeoutMs: limits.statementTimeoutMs,
			texts: new StatementTexts(),
			proxies: this.#proxies,
			watches: this.#watches,
			...place,
		};
	}

	#physicalName(name: string): string {
		if (!/^[a-z0-9-]+$/.test(name)) {
			throw new TypeError(`a database is named with a-z, 0-9 and -, unlike ${name}`);
		}
		return checkedLength(`${this.#options.prefix ?? ''}${name.replaceAll('-', '_')}`);
	}
}

function checkedLength(name: string): string {
	if (name.length <= NAME_BYTES_MAX) return name;
	throw new TypeError(`PostgreSQL takes ${NAME_BYTES_MAX} bytes as a name: ${name}`);
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a string is no valid URL. */
function serversOf(url: PostgresUrl, option: string, service: string): Servers {
	if (typeof url !== 'function') return new Servers(url, `The ${option} of a PostgreSQL server`);
	return new Servers(() => url(service), `The ${option} for ${service}`);
}

function rejectSqlite(name: string, { dialect }: DatabaseDeclaration): void {
	if (dialect !== 'sqlite') return;
	const message = `'${name}' declares the dialect 'sqlite', but 'databases' names a PostgreSQL server. Nothing was changed. Run it in a process without that setting, or make its SQL portable.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

interface Wanted {
	readonly schemas: PlatformSchemas;
	readonly declaration: DatabaseDeclaration;
}

/** Creates the database and the platform's schema if they are missing. Returns the connection with its schemas. */
async function prepare(
	servers: Servers,
	plain: ServiceConnection,
	{ schemas, declaration }: Wanted,
): Promise<ServiceConnection> {
	const serviceSchema = schemaOf(declaration);
	// A portable service needs text to sort and change to lower case as in SQLite.
	const locale =
		serviceSchema === undefined ? "locale_provider libc lc_collate 'C' lc_ctype 'C'" : '';
	const existing = await connectUnlessMissing(servers, plain);
	if (existing === undefined) await rejectIgnoredTables(servers, plain, declaration);
	const connection = existing ?? (await makeAndConnect(servers, plain, locale));
	let isInOrder: boolean;
	try {
		const found = await findPlatformSchema(connection, schemas);
		if (serviceSchema !== undefined) {
			const platform = found ?? checkedLength(schemas.declared);
			const isNamed = declaration.schema !== undefined;
			await claimSchema(connection, {
				service: plain.name,
				platform,
				schema: serviceSchema,
				isNamed,
			});
			const usual = await usualSearchPath(connection, plain.schema !== undefined);
			const path = searchPathFor(declaration, platform, usual);
			// No table may hide one of the platform, or one from the time when the service was portable.
			const mayHide =
				platform !== schemas.declared || (await hasPlatformTables(connection, serviceSchema));
			return { ...plain, schema: platform, searchPath: mayHide ? `"${platform}", ${path}` : path };
		}
		if (found !== undefined && (await isSeparate(connection, found, schemas)))
			throw wasDeclared(plain.name);
		isInOrder = await hasByteOrder(connection);
		const areOwn = found !== undefined && declaration.baseline === undefined;
		if (!isInOrder) await convertColumns(connection, { service: plain.name, areOwn });
	} finally {
		await connection.close();
	}
	const { schema } = plain;
	if (schema !== undefined) {
		// `if not exists` would need the right to create schemas, even where the schema exists.
		await make(
			servers,
			plain,
			`do $$ begin if to_regnamespace('${schema}') is null then create schema "${schema}"; end if; end $$`,
		);
	}
	return isInOrder ? plain : { ...plain, texts: new StatementTexts(inByteOrder) };
}

function wasDeclared(name: string): FlotillaError {
	const message = `The database of '${name}' was created for the dialect 'postgres', and a portable service would not find its tables. Nothing was changed. Declare \`database: { dialect: 'postgres' }\` again.`;
	return new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}

/** A service that takes over existing tables must not get an empty database beside the one that has them. */
async function rejectIgnoredTables(
	servers: Servers,
	plain: ServiceConnection,
	declaration: DatabaseDeclaration,
): Promise<void> {
	if (declaration.baseline === undefined && declaration.managedElsewhere !== true) return;
	const schema = schemaOf(declaration) ?? 'public';
	const ofUrl = await connectTo(servers, administrative(plain));
	if (!(await hasTables(ofUrl, schema).finally(() => ofUrl.close()))) return;
	const message = `'${plain.name}' takes over existing tables, but would get the new, empty database ${plain.database}, while the database of the URL has tables in the schema ${schema}. Nothing was changed. To use those, configure \`postgres({ url, layout: 'schema' })\`, and unset FLOTILLA_DATABASE, which replaces that setting. To start empty, create the database first.`;
	throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}

async function makeAndConnect(
	servers: Servers,
	connection: ServiceConnection,
	locale: string,
): Promise<PostgresConnection> {
	await make(
		servers,
		administrative(connection),
		`create database "${connection.physicalName}" template template0 encoding 'UTF8' ${locale}`,
	);
	return connectTo(servers, connection);
}

/**
 * Returns `undefined` if the database of the service does not exist. Asks the server first: after a login to a missing
 * database, PgBouncer rejects all clients of that database for 15 seconds.
 */
async function connectUnlessMissing(
	servers: Servers,
	connection: ServiceConnection,
): Promise<PostgresConnection | undefined> {
	const { database } = connection;
	if (database === undefined) return connectTo(servers, connection);
	// The role may have no access to the database of the URL.
	const server = await connectTo(servers, administrative(connection)).catch(() => undefined);
	const found = await server
		?.execute(sql`select from pg_database where datname = ${database}`)
		.finally(() => server.close());
	if (found?.rows.length === 0) return undefined;
	try {
		return await connectTo(servers, connection);
	} catch (error) {
		if (codeOf(error) !== NO_SUCH_DATABASE) throw error;
		return undefined;
	}
}

/** A connection to the database of the URL. */
function administrative({ database, ...rest }: ServiceConnection): ServiceConnection {
	return database === undefined ? rest : { ...rest, fallbackDatabase: 'postgres' };
}

function connectTo(servers: Servers, connection: ServiceConnection): Promise<PostgresConnection> {
	const { watches, isReplica } = connection;
	const route: Route = {
		urls: () => servers.refresh().then(() => servers.urls),
		open: (url, isProbe) =>
			PostgresConnection.open({ ...connection, url, ...(isProbe && { isTool: true }) }),
	};
	// The hosts of a function are known only after its call.
	const watch = (): PrimaryWatch | undefined =>
		isReplica || servers.urls.length === 1
			? undefined
			: watches.getOrInsertComputed(servers.addresses, () => new PrimaryWatch());
	return servers.connect(
		(url) => watch()?.open(url, route) ?? route.open(url, false),
		() => watch()?.address,
	);
}

async function openSession(
	servers: Servers,
	connection: ServiceConnection,
): Promise<AutocommitSession> {
	return (await connectTo(servers, connection)).intoSession();
}

async function make(servers: Servers, connection: ServiceConnection, text: string): Promise<void> {
	const session = await openSession(servers, connection);
	try {
		await session.run(text);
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
		listenUrl: true,
		layout: true,
		prefix: true,
		random: true,
	});
	const { url, replicaUrl, listenUrl, layout, prefix = '' } = options;
	if (layout !== undefined && layout !== 'database' && layout !== 'schema') {
		throw new TypeError(`a layout is 'database' or 'schema', unlike ${layout}`);
	}
	serversOf(url, 'url', '');
	if (replicaUrl !== undefined) serversOf(replicaUrl, 'replicaUrl', '');
	if (listenUrl !== undefined) serversOf(listenUrl, 'listenUrl', '');
	if (!/^[a-z0-9_]*$/.test(prefix)) {
		throw new TypeError(`a prefix has a-z, 0-9 and _, unlike ${prefix}`);
	}
}

function unavailable(database: string, servers: Servers, error: unknown): FlotillaError {
	// A function that has failed names no server.
	if (isFlotillaError(error) && (OWN_REJECTIONS.has(error.code) || !servers.addresses))
		return error;
	const { cause = error } = error as { readonly cause?: unknown };
	const reason = cause instanceof AggregateError ? cause.errors[0] : cause;
	return new FlotillaError(
		'FLOTILLA_DATABASE_UNAVAILABLE',
		`Database ${database} at ${servers.addresses} cannot be opened: ${reasonOf(reason)}.${remedyOf(error)}`,
		{ details: { database }, cause },
	);
}

function remedyOf(error: unknown): string {
	if (codeOf(error) === NO_RIGHT) return RIGHTS;
	return reasonOf(error).includes(CONNECTION_REMEDY) ? ` ${CONNECTION_REMEDY}` : '';
}

function reasonOf(error: unknown): string {
	return error instanceof Error ? error.message : String(error);
}
