import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { bundle, type FileInfo } from '@apidevtools/json-schema-ref-parser';
import { UsageError } from '@flotilla/server/cli';
import { readTextFile } from 'flotilla/internal';
import { parse } from 'yaml';
import type { Notes } from '../notes.ts';

/** Counts nested aliases as often as they expand. */
const ALIASES_MAX = 100_000;

/**
 * Returns a document with the files to which it refers. They must be in its directory or in `includes`, and the notes list
 * them: a hostile document could make a secret the default of a parameter, which each call would then send to its server.
 *
 * @throws {UsageError}
 */
export async function bundleFiles(
	file: string,
	includes: readonly string[],
	notes: Notes,
): Promise<unknown> {
	const root = realpathSync(file);
	const directories = [dirname(file), ...includes.filter(existsSync)].map((one) =>
		join(realpathSync(one), sep),
	);
	let outside: string | undefined;
	const read = ({ url }: FileInfo): string => {
		const path = realpathSync(fileURLToPath(url));
		if (path === root) return readTextFile(path);
		if (!directories.some((directory) => path.startsWith(directory))) {
			outside = path;
			throw new Error('Not read.');
		}
		notes.add(relative(dirname(file), path), 'Parts of another file may be included');
		return readTextFile(path);
	};
	return bundle(pathToFileURL(file).href, {
		parse: { yaml: { parse: parseYaml } },
		resolve: { http: false, file: { canRead: /^(?!https?:).*\.(?:json|ya?ml)$/i, read } },
	}).catch((error: Error) => {
		const [reason] = error.message.split('\n', 1);
		throw new UsageError(
			outside === undefined
				? `${file} cannot be read: ${reason}\nNothing was written. It and its references must be local .json or .yaml files.`
				: `${file} refers to ${outside}, which is outside its directory. Nothing was written. If that file belongs to the API, name its directory with -I.`,
		);
	});
}

/** The bundler's own parser takes `<<` for an ordinary key. */
function parseYaml({ data }: FileInfo): unknown {
	return parse(String(data), { merge: true, maxAliasCount: ALIASES_MAX, logLevel: 'error' });
}
