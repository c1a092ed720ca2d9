import { appendFileSync, mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { fencesOf, fileOf } from './fences.ts';

// Inside the checkout, so that its packages are found.
const parent = fileURLToPath(new URL('../../.flotilla/recipes', import.meta.url));

/** Imports the fence `file=NAME` of a page in `docs`, with those that continue it. The documents' own test checks its types. */
export async function importFence<T>(page: string, file: string): Promise<T> {
	using directory = writeFences(page);
	return await import(pathToFileURL(join(directory.path, file)).href);
}

/** Writes the fences `file=NAME` of a page in `docs` to a new temporary directory. */
export function writeFences(page: string): ReturnType<typeof mkdtempDisposableSync> {
	mkdirSync(parent, { recursive: true });
	const directory = mkdtempDisposableSync(join(parent, 'page-'));
	let name: string | undefined;
	for (const fence of fencesOf(new URL(`../../docs/${page}.md`, import.meta.url))) {
		if (!fence.words.includes('continues')) name = fileOf(fence);
		if (name !== undefined) appendFileSync(join(directory.path, name), fence.code);
	}
	return directory;
}
