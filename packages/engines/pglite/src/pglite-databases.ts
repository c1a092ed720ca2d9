import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { type Databases, type DiskLock, nodeHost, type OpenDatabaseOptions } from 'flotilla/engine';
import { createCluster } from './empty-cluster.ts';
import { loadExtensions } from './extensions.ts';
import { SingleSession } from './single-session.ts';

/** A running PGlite with its lock. */
interface Cluster {
	readonly session: SingleSession;
	readonly resources: AsyncDisposableStack;
	/** The number of its open databases. */
	users: number;
}

/** By `OpenDatabaseOptions.together`, and by path. */
const clusters = new WeakMap<readonly string[], Map<string, Cluster>>();

/**
 * PGlite as the database of services, in `DIRECTORY/NAME.pglite`, or in that of `hostedBy`. `run()` uses it by itself for a service that declares
 * PostgreSQL and has no server. Commits survive the end of the process, but not that of the machine: nothing is synced.
 *
 * Besides the errors of `Databases`, it rejects with `FLOTILLA_DATABASE_IN_USE` if the database is open already, and with
 * `FLOTILLA_CONFIGURATION` for an unknown extension.
 */
export const pgliteDatabases: Required<Pick<Databases, 'open' | 'check'>> = {
	async check(service, { directory, exists, declaration, hostedBy: name = service }) {
		await loadExtensions(declaration?.extensions ?? []);
		const path = pathOf(name, directory);
		if (!exists && !existsSync(path)) return;
		await (await lock(name, directory)).release();
		if (existsSync(`${path}/PG_VERSION`)) return;
		const message = `${path} is damaged: it has been made, but is missing or incomplete now.`;
		throw new FlotillaError('FLOTILLA_DATABASE_CORRUPT', message, { details: { path } });
	},

	async open(name, options) {
		const { directory, hostedBy = name, together = [name] } = options;
		const path = pathOf(hostedBy, directory);
		const running = clusters.getOrInsert(together, new Map());
		const cluster = running.get(path) ?? (await openCluster(hostedBy, options));
		running.set(path, cluster);
		cluster.users++;
		await using opened = new AsyncDisposableStack();
		opened.defer(async () => {
			if (--cluster.users > 0) return;
			running.delete(path);
			await cluster.resources.disposeAsync();
		});
		const database = await cluster.session.open(name, options);
		opened.defer(() => database.close());
		const resources = opened.move();
		let closed: Promise<void> | undefined;
		return { ...database, close: () => (closed ??= resources.disposeAsync()) };
	},
};

async function openCluster(name: string, options: OpenDatabaseOptions): Promise<Cluster> {
	await nodeHost().disk.makeDirectory(options.directory);
	await using opened = new AsyncDisposableStack();
	opened.adopt(await lock(name, options.directory), (held) => held.release());
	const session = opened.use(await start(pathOf(name, options.directory), options));
	return { session, resources: opened.move(), users: 0 };
}

function pathOf(name: string, directory: string): string {
	if (/^[a-z0-9-]+$/.test(name)) return resolve(directory, `${name}.pglite`);
	throw new TypeError(`a database is named with a-z, 0-9 and -, unlike ${name}`);
}

async function lock(name: string, directory: string): Promise<DiskLock> {
	try {
		return await nodeHost().disk.lock(resolve(directory, `${name}.lock`));
	} catch (cause) {
		if (!isFlotillaError(cause, 'FLOTILLA_LOCKED')) throw cause;
		const path = pathOf(name, directory);
		const message = `${path} is open in another process. Several processes need a PostgreSQL server.`;
		throw new FlotillaError('FLOTILLA_DATABASE_IN_USE', message, { details: { path }, cause });
	}
}

async function start(path: string, { declaration }: OpenDatabaseOptions) {
	try {
		if (!existsSync(path)) await createCluster(path);
		return await SingleSession.start(path, declaration?.extensions);
	} catch (cause) {
		if (isFlotillaError(cause)) throw cause;
		const message = `${path} cannot be opened: ${(cause as Error).message}. If a power failure has damaged it, or another version of PGlite has written it, use a new data directory.`;
		throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message, { details: { path }, cause });
	}
}
