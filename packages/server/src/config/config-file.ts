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
	try {
		// Node.js caches modules by their URL, and the targets of symbolic links.
		const url =
			version === undefined
				? pathToFileURL(file).href
				: `${pathToFileURL(realpathSync(file))}?${version}`;
		const module: { readonly default?: unknown } = await import(url);
		return module.default;
	} catch (cause) {
		const message = `${file} cannot be read: ${reasonOf(cause)}.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}

/** Adds the line of a syntax error, which Node.js puts at the beginning of the stack. */
function reasonOf(cause: unknown): string {
	if (!(cause instanceof Error)) return String(cause);
	const [, line] = /^\S+:(\d+)\n/.exec(cause.stack ?? '') ?? [];
	const message = cause.message.trim().replace(/\.$/, '');
	return line === undefined ? message : `${message} (line ${line})`;
}
