import { pathToFileURL } from 'node:url';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { shownPath } from '../terminal/shown-path.ts';

/**
 * Imports a module of the user, which may be ordinary TypeScript.
 *
 * @param version A new value runs the module again, but not those that it imports.
 * @throws {FlotillaError} `FLOTILLA_MODULE_FAILED`, or the error of the platform that the module has thrown. Both name
 *   the file and line.
 */
export async function importModule(
	path: string,
	version?: string,
): Promise<Readonly<Record<string, unknown>>> {
	// A process that gets its app as a value needs no loader.
	const { explainLoadFailure, importEntry, installLoader, placesOf } = await import(
		'@flotilla/loader'
	);
	installLoader();
	try {
		return await importEntry(pathToFileURL(path) + (version === undefined ? '' : `?${version}`));
	} catch (cause) {
		if (!isFlotillaError(cause)) {
			const message = `${shownPath(path)} cannot be loaded: ${explainLoadFailure(cause)}`;
			throw new FlotillaError('FLOTILLA_MODULE_FAILED', message, { cause });
		}
		cause.message += placesOf(cause)
			.map((place) => `\n  at ${place}`)
			.join('');
		throw cause;
	}
}
