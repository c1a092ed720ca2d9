import { existsSync, realpathSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { FlotillaError } from 'flotilla';

/**
 * Returns the default export of a configuration file.
 *
 * @param version A new value runs the file again, but not the modules that it imports.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the file is missing, or has thrown.
 */
export async function importConfigFile(file: string, version?: string): Promise<unknown> {
	if (!existsSync(file)) {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', `There is no file ${file}.`);
	}
	const { explainLoadFailure, importEntry, installLoader } = await import('@flotilla/loader');
	installLoader();
	try {
		// Node.js caches modules by their URL, and the targets of symbolic links.
		const url =
			version === undefined
				? pathToFileURL(file).href
				: `${pathToFileURL(realpathSync(file))}?${version}`;
		return (await importEntry(url)).default;
	} catch (cause) {
		// The message may be logged, and the line may have a secret.
		const message = `${file} cannot be read: ${explainLoadFailure(cause, { quote: false })}`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}
