import { createHash } from 'node:crypto';
import { glob, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';

/** A larger directory is probably not that of one app. */
const FILES_MAX = 5_000;

/**
 * Hashes the source files, bundles and lock files below a directory. Returns `undefined` if it has none or too many, or
 * cannot be read.
 */
export async function codeVersionOf(directory: string): Promise<string | undefined> {
	const patterns = ['**/*.{ts,mts,cts,js,mjs,cjs}', '{package-lock.json,pnpm-lock.yaml,yarn.lock}'];
	const exclude = (path: string): boolean => basename(path) === 'node_modules';
	const hash = createHash('sha256');
	const paths: string[] = [];
	try {
		for await (const path of glob(patterns, { cwd: directory, exclude })) {
			if (paths.push(path) > FILES_MAX) return undefined;
		}
		for (const path of paths.sort())
			hash.update(`${path}\0`).update(await readFile(join(directory, path)));
	} catch {
		return undefined;
	}
	return paths.length === 0 ? undefined : hash.digest('hex');
}
