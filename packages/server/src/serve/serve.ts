import { globSync } from 'node:fs';
import { join } from 'node:path';
import {
	credentials,
	type Gateway,
	type GatewayOptions,
	type GatewayRules,
	gateway,
	listen,
	type Verifier,
} from '@flotilla/gateway';
import type { Collector } from '@flotilla/opentelemetry/collector';
import { type App, FlotillaError } from 'flotilla';
import { type Fleet, type RunOptions, run, writeWhole } from 'flotilla/run';
import type { TypedSettings } from '../config/flags.ts';
import { addressOf, type Settings, trustedProxiesOf } from '../config/schema.ts';
import { lockPath, readLock, requireLocked } from '../project/lock-file.ts';
import type { Project } from '../project/project.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { directoriesOf } from './data-directory.ts';
import { followConfiguration } from './follow-configuration.ts';
import { partOf } from './part.ts';
import { adviseOn } from './port-in-use.ts';
import { DEVELOPER_TOKEN_FILE, describeRunning, RUNNING_FILE } from './running-description.ts';
import { telemetryOf } from './telemetry.ts';

/** A running app and its gateway. */
export interface RunningApp extends AsyncDisposable {
	readonly fleet: Fleet;
	/** `undefined` for a process that only runs services for other processes. */
	readonly gateway: Gateway | undefined;
	/** Its data folder, absolute. */
	readonly data: string;
	/** Its own collector, if it has one. */
	readonly collector?: Collector | undefined;
}

export interface StartOptions {
	readonly project: Project;
	/** The settings of the command line. With them, the gateway follows changes of the configuration file. */
	readonly typed?: TypedSettings;
	/** The data directory of the whole app, if `data` is that of one of its processes. */
	readonly appDir?: string | undefined;
	/** Whether other gateways may listen on the same port. */
	readonly sharesPort?: boolean;
	/** How long closing waits for running calls; the default of the gateway when absent. */
	readonly drainMs?: number;
	/**
	 * Makes another verifier beside the configured one, after this process has locked the data
	 * directory.
	 */
	readonly verifier?: (fleet: Fleet, data: string, host: string) => Promise<Verifier | undefined>;
}

/**
 * Starts an app, or some of its services, and its gateway. Binds the port before it opens any data, so that a
 * misconfigured app changes nothing. If it rejects, everything is closed again.
 */
export async function startApp(
	app: App,
	settings: Settings,
	options: StartOptions,
): Promise<RunningApp> {
	requireLocked(app, options.project.directory);
	await using opened = new AsyncDisposableStack();
	const { host, port, logLevel, broker, lockStore, policies, middleware } = settings;
	const { dataDir: data, appDir = options.appDir } = directoriesOf(app, settings, options.project);
	const part = partOf(settings);
	const listener = part.hasGateway
		? opened.use(
				await listen({ host, port, isShared: options.sharesPort ?? false }).catch(adviseOn(port)),
			)
		: undefined;
	const databases = await databasesOf(app, settings, options.project);
	const operations = addressOf(settings.operations ?? '127.0.0.1:0');
	const telemetry = await telemetryOf(settings, data);
	const fleet = opened.use(
		await runnerOf(settings, options.project)(app, {
			dataDir: data,
			logLevel,
			...part.options,
			...defined({ appDir, databases, broker, lockStore, policies, middleware, operations }),
			...defined({ adminToken: settings.adminToken }),
			...defined({ settings: settings.settings, telemetry: telemetry?.feature }),
		}),
	);
	if (listener === undefined) {
		const close = opened.move();
		return { fleet, gateway: undefined, data, [Symbol.asyncDispose]: () => close.disposeAsync() };
	}
	const extra = await options.verifier?.(fleet, data, listener.address.host);
	const { project, typed, drainMs } = options;
	const server = opened.use(
		await gateway(fleet, {
			listener,
			...defined({ tls: settings.tls, rateStore: settings.rateStore }),
			...(extra && { description: developerHint(data) }),
			...(drainMs !== undefined && { limits: { drainMs } }),
			...(await rulesOf(fleet, settings, extra)),
			...(settings.grpc && { grpc: grpcOptions(project) }),
		}),
	);
	const apply = async (next: Settings): Promise<void> =>
		server.reconfigure(await rulesOf(fleet, next, extra));
	opened.use(typed && followConfiguration({ project, typed, settings, fleet, apply }));
	const description = describeRunning({
		app: app.name,
		url: server.url,
		processId: process.pid,
		hasDeveloper: extra !== undefined,
	});
	const { disk } = fleet.host;
	await writeWhole(disk, data, RUNNING_FILE, description, 0o600);
	opened.defer(() => disk.remove(join(data, RUNNING_FILE)));
	const collector = telemetry?.collector;
	const close = opened.move();
	return {
		fleet,
		gateway: server,
		data,
		collector,
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

/** Imports the mesh only where it is used. */
function runnerOf(settings: Settings, { directory }: Project): typeof run {
	const {
		mesh: url,
		joinToken: token,
		meshAuthorities: authorities,
		meshPort: grpcPort,
	} = settings;
	if (url === undefined) return run;
	const mesh = { url, token, authorities, grpcPort, lock: readLock(lockPath(directory)) };
	return async (app, options) =>
		(await import('@flotilla/mesh')).runInMesh(app, { ...options, mesh });
}

/** The numbers of the fields in messages of gRPC are those of the lock. */
function grpcOptions({ directory }: Project): NonNullable<GatewayOptions['grpc']> {
	const lock = readLock(lockPath(directory));
	return lock === undefined ? true : { lock };
}

/** The hint for the token form of `/docs`. */
function developerHint(data: string): string {
	const file = shownPath(join(data, DEVELOPER_TOKEN_FILE));
	return `In development, a token for all operations is in the file ${file}.`;
}

/** The options of the gateway that can change while it runs. */
async function rulesOf(
	fleet: Fleet,
	settings: Settings,
	extra: Verifier | undefined,
): Promise<GatewayRules> {
	const { pages, docs, cors, graphql, routes, transforms, rates } = settings;
	const auth = await verifierOf(fleet, settings, extra);
	warnOfClosedOperations(fleet, auth);
	return {
		...(docs === false && { docs }),
		...defined({ auth, pages, cors, graphql, routes, rates, transforms }),
		trustedProxies: trustedProxiesOf(settings),
	};
}

/** Leaves out the values that are `undefined`, which options do not take. */
function defined<T extends object>(values: T): { [Name in keyof T]?: Exclude<T[Name], undefined> } {
	const given = Object.entries(values).filter(([, value]) => value !== undefined);
	return Object.fromEntries(given) as never;
}

async function verifierOf(
	fleet: Fleet,
	{ auth }: Settings,
	extra: Verifier | undefined,
): Promise<Verifier | undefined> {
	const configured = typeof auth === 'object' ? await auth.verifier(fleet) : auth;
	if (configured !== undefined && typeof configured !== 'function') {
		const message = "The function 'auth.verifier' of the configuration gave no verifier.";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	if (extra === undefined || configured === undefined) return extra ?? configured;
	return credentials(extra, configured);
}

/** Warns about operations that always respond with 401, because nothing verifies tokens. */
function warnOfClosedOperations(fleet: Fleet, auth: Verifier | undefined): void {
	if (auth !== undefined) return;
	const closed = fleet.contracts
		.flatMap(({ operations }) => [...operations.values()])
		.filter(({ http, auth: wanted }) => http !== undefined && wanted !== 'public');
	if (closed.length === 0) return;
	fleet.telemetry.log('warn', "operations want a scope, but no 'auth' is configured", {
		operations: closed.slice(0, 10).map(({ address }) => address),
		count: closed.length,
	});
}

/** Imports the PostgreSQL client only if it is configured: the package is optional. */
export async function databasesOf(
	{ name }: App,
	{ database, member = '', members = '', protocol }: Settings,
	{ directory }: Project,
): Promise<RunOptions['databases']> {
	if (member || members || protocol) {
		if (database === undefined) {
			const { replicated } = await import('flotilla/replication');
			return replicated({ member, members, protocol });
		}
		const message = "Members keep the data themselves. Set either 'members' or 'database'.";
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	if (typeof database !== 'string') return database;
	try {
		const { postgres } = await import('@flotilla/postgres');
		return postgres({ url: database, prefix: `${name.replaceAll('-', '_')}_` });
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		// `flotilla new` puts the package there, because no registry has it yet.
		const [tarball] = globSync('vendor/flotilla-postgres-*.tgz', { cwd: directory });
		const source = tarball === undefined ? '@flotilla/postgres' : `./${tarball}`;
		const message =
			"The setting 'database' wants the package @flotilla/postgres, which is not installed. " +
			`Run \`npm install ${source}\`.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}
