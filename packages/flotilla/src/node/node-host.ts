import { homedir } from 'node:os';
import { join } from 'node:path';
import type { EmbeddedDatabases } from '../database/sqlite/sqlite-database.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import type { OpenDatabaseOptions } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { LogLevel } from '../host/logs.ts';
import type { Network } from '../host/network.ts';
import { NodeClock } from './clock.ts';
import { NodeCryptography } from './cryptography.ts';
import type { NodeDatabases } from './databases.ts';
import { NodeDisk } from './disk.ts';
import { endProcess } from './end-process.ts';
import { NodeLogs } from './logs.ts';
import { nodeRandom } from './random.ts';

export interface NodeHostOptions {
	/** The lowest level that is logged. Default: `info`. */
	readonly logLevel?: LogLevel;
	/** Makes `random` reproducible, for tests. `crypto` stays unpredictable. */
	readonly seed?: number | string;
}

/** Creates the real host, on Node.js. */
export function nodeHost(options: NodeHostOptions = {}): Host {
	const { logLevel: level, seed } = options;
	const clock = new NodeClock();
	const random = nodeRandom(seed);
	const logs = new NodeLogs({ level });
	const end = (reason: string, cause?: unknown): void => {
		const { message: error, code, stack } = (cause ?? {}) as Partial<FlotillaError>;
		const message = `the process ends, because ${reason}`;
		const fields = code === undefined ? { error, stack } : { error, code };
		logs.write({ timeMs: clock.wallMs(), level: 'error', message, fields });
		endProcess(1);
	};
	const diskFailed = (error: FlotillaError): void => end('its disk failed', error);
	const disk = new NodeDisk(diskFailed);
	return {
		clock,
		random,
		crypto: new NodeCryptography(),
		network: networkOnDemand(),
		disk,
		objects: {
			openDirectory: async (directory) =>
				(await import('./directory-store.ts')).directoryStore(disk, directory),
			openS3: async (options, warn) => (await import('./s3-store.ts')).openS3Store(options, warn),
		},
		databases: databasesOnDemand(clock, random, diskFailed),
		logs,
		end,
		environment: process.env,
		...userDirectory(),
	};
}

/** Loads TCP and TLS with the first listener or connection. A process that runs alone has none. */
function networkOnDemand(): Network {
	let loading: Promise<Network> | undefined;
	const load = () => {
		loading ??= import('./network.ts').then(({ nodeNetwork }) => nodeNetwork);
		return loading;
	};
	return {
		listen: async (options, accept) => (await load()).listen(options, accept),
		connect: async (options) => (await load()).connect(options),
	};
}

/** Loads SQLite or PGlite with its first database. Apps without a database, or on a database server, have none. */
function databasesOnDemand(
	...parts: ConstructorParameters<typeof NodeDatabases>
): EmbeddedDatabases {
	const load = async () => new (await import('./databases.ts')).NodeDatabases(...parts);
	const engineOf = async (name: string, { declaration }: OpenDatabaseOptions) =>
		declaration?.dialect === 'postgres'
			? (await import('./load-pglite.ts')).loadPglite(name)
			: load();
	return {
		check: async (name, options) => (await engineOf(name, options)).check(name, options),
		open: async (name, options) => (await engineOf(name, options)).open(name, options),
		openFile: async (name, options) => (await load()).openFile(name, options),
	};
}

function userDirectory(): Pick<Host, 'userDirectory'> {
	try {
		return { userDirectory: join(homedir(), '.flotilla') };
	} catch {
		return {};
	}
}
