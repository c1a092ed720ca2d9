import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';

/** Returns `import.meta` for a path in the build. This code runs in a chunk, two directories below the top. */
export function importMetaOf(place: string): ImportMeta {
	const filename = join(import.meta.dirname, '../..', place);
	const url = pathToFileURL(filename).href;
	const resolve = (specifier: string): string =>
		/^[./]|^\w+:/.test(specifier)
			? new URL(specifier, url).href
			: pathToFileURL(createRequire(url).resolve(specifier)).href;
	return { url, filename, dirname: dirname(filename), main: false, resolve };
}
