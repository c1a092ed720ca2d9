import { globSync } from 'node:fs';
import { type App, FlotillaError } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import { namesFile } from 'flotilla/internal';
import type { RunOptions } from 'flotilla/run';
import type { Settings } from '../config/config.ts';
import { followSecret } from '../config/follow-secret.ts';
import { shardVariable } from '../config/shards.ts';

/** Creates the configured database engine, and imports only its code. Connects to nothing. */
export async function databasesOf(
	{ name }: Pick<App, 'name'>,
	{ databases, member = '', members = '', protocol, projectDir }: Settings,
): Promise<RunOptions['databases']> {
	if (member || members || protocol) {
		const { replicated } = await import('flotilla/replication');
		return replicated({ member, members, protocol });
	}
	if (databases === undefined || typeof databases === 'object') return databases;
	return serverAt(databases, { key: 'databases', prefix: name, projectDir });
}

/**
 * Like `databasesOf`, for the option `shards` of `run`.
 *
 * @param used The only shard whose server is used. The URLs of the others may then be missing.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a shard has no server.
 */
export async function shardsOf(
	{ name }: App,
	{ shards, projectDir }: Settings,
	used?: number,
): Promise<RunOptions['shards']> {
	const serverOf = async (shard: number): Promise<Databases> => {
		const databases = shards?.[shard]?.databases;
		const key = `shards.${shard}.databases`;
		if (typeof databases === 'object') return databases;
		if (databases !== undefined)
			return serverAt(databases, { key, prefix: `${name}_${shard}`, projectDir });
		const message = `Shard ${shard} has no server. Set ${shardVariable(shard)} or '${key}'.`;
		const error = new FlotillaError('FLOTILLA_CONFIGURATION', message);
		if (shard === (used ?? shard)) throw error;
		return { open: () => Promise.reject(error) };
	};
	const entries = Object.entries(shards ?? {}).map(async ([shard, { reserved = false }]) => [
		shard,
		{ reserved, ...(shard !== '1' && { databases: await serverOf(Number(shard)) }) },
	]);
	return shards && Object.fromEntries(await Promise.all(entries));
}

async function serverAt(
	given: string | ((service: string) => string | Promise<string>),
	{ key, prefix, projectDir }: Readonly<Record<'key' | 'prefix' | 'projectDir', string>>,
): Promise<Databases> {
	const url = namesFile(given) ? followSecret(`'${key}'`, given, checkUrl) : given;
	try {
		const { postgres } = await import('@flotilla/postgres');
		return postgres({ url, prefix: `${prefix.replaceAll('-', '_')}_` });
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		// `flotilla new` puts the package there, because no registry has it yet.
		const [tarball] = globSync('vendor/flotilla-postgres-*.tgz', { cwd: projectDir });
		const source = tarball === undefined ? '@flotilla/postgres' : `./${tarball}`;
		const message =
			`The setting '${key}' wants the package @flotilla/postgres, which is not installed. ` +
			`Run \`npm install ${source}\`.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}

function checkUrl(name: string, url: string): void {
	if (/^postgres(?:ql)?:\/\//.test(url)) return;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `The file of ${name} has no postgres:// URL.`);
}
