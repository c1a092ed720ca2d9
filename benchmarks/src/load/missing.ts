// Finds the software that benchmarks need besides the packages of the repository.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

type Versions = Readonly<Record<string, string>>;

/** Directories of `peers` that have their own packages. */
type PeerDirectory = 'durable' | 'emmett' | 'graphql' | 'grpc' | 'lock' | 'opentelemetry';

function pathOf(directory: PeerDirectory): string {
	return fileURLToPath(new URL(`../peers/${directory}`, import.meta.url));
}

/** Returns the path of an executable; `undefined` if it is not installed. */
export function findExecutable(name: string): string | undefined {
	const directories = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin'];
	return directories.map((directory) => join(directory, name)).find((path) => existsSync(path));
}

/** Returns why there is no PostgreSQL; `undefined` if there is one. */
export function noPostgres(): string | undefined {
	return process.env.FLOTILLA_POSTGRES_URL === undefined
		? 'there is no PostgreSQL (as root: npm run engines -- postgres)'
		: undefined;
}

/** Returns why there is no PgBouncer with a server behind it; `undefined` if there is one. */
export function noPooler(): string | undefined {
	if (process.env.FLOTILLA_PGBOUNCER !== undefined) return noPostgres();
	return 'there is no PgBouncer (as root: npm run engines -- pgbouncer)';
}

/** @param engine Its name for `npm run engines`, if that is not the name of the executable. */
export function noExecutable(executable: string, engine = executable): string | undefined {
	if (findExecutable(executable) !== undefined) return undefined;
	return `${executable} is not installed (as root: npm run engines -- ${engine})`;
}

/** Returns the first version that an executable prints, if it is installed. */
export function versionOf(executable: string, option: string): string | undefined {
	const { stdout, stderr } = spawnSync(findExecutable(executable) ?? executable, [option]);
	return /\d+\.\d+\.\d+/.exec(`${stdout}${stderr}`)?.[0];
}

/** Returns why the packages of these peers are missing; `undefined` if they are installed. */
export function noPeers(directory: PeerDirectory): string | undefined {
	return existsSync(join(pathOf(directory), 'node_modules'))
		? undefined
		: `its packages are not installed (npm run engines -- ${directory}-peers)`;
}

/** Returns the version of the PostgreSQL server, if there is one. */
export async function serverVersions(): Promise<Versions> {
	const url = process.env.FLOTILLA_POSTGRES_URL;
	if (url === undefined) return {};
	const { postgresVersion } = await import('../checkout/postgres-server.ts');
	return { postgresql: await postgresVersion(url) };
}

/** Returns the versions of these packages of the peers, if they are installed. */
export function peerVersions(directory: PeerDirectory, names: readonly string[]): Versions {
	if (noPeers(directory) !== undefined) return {};
	const { dependencies } = JSON.parse(
		readFileSync(join(pathOf(directory), 'package.json'), 'utf8'),
	);
	return Object.fromEntries(names.map((name) => [name, dependencies[name]]));
}
