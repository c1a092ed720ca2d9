import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Databases } from '../host/database.ts';

/** Not a literal in `import()`: the package depends on this one, and bundlers must leave it out. */
const PACKAGE: string = '@flotilla/pglite';

/**
 * Loads the embedded engine for a service that declares PostgreSQL.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: its package is not installed.
 */
export async function loadPglite(
	service: string,
): Promise<Required<Pick<Databases, 'open' | 'check'>>> {
	try {
		return (await import(PACKAGE)).pgliteDatabases;
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		const message = `'${service}' declares the dialect 'postgres', but has no server. In production, set 'databases' (FLOTILLA_DATABASE). For development and tests, run \`npm install --save-dev ${PACKAGE}\`.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}
