import type { Extension } from '@electric-sql/pglite';
import { FlotillaError } from 'flotilla';

/**
 * Loads extensions by their names in `create extension`.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: PGlite lacks one of them.
 */
export async function loadExtensions(names: readonly string[]): Promise<Record<string, Extension>> {
	// Every database has this one.
	const wanted = names.filter((name) => name !== 'plpgsql');
	return Object.fromEntries(await Promise.all(wanted.map(loadExtension)));
}

async function loadExtension(name: string): Promise<[string, Extension]> {
	const exported = name.replaceAll('-', '_');
	try {
		const module = await import(`@electric-sql/pglite/contrib/${exported}`);
		return [exported, module[exported]];
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		const message = `PGlite has no extension '${name}'. It has most of PostgreSQL's own, such as pg_trgm, citext and pgcrypto. Correct the name in \`database.extensions\`, or run the service on a server.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}
