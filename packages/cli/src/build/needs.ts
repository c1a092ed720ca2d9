import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, extname, join, resolve, sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { shownPath } from '@flotilla/server/cli';
import { isInside, ownerOf, packageOf } from './layout.ts';
import type { Reference, Scan } from './scan.ts';

/** Something that a module needs at run time, beside the modules that it imports. */
export type Need =
	/** A file or directory to copy. */
	| { readonly kind: 'file'; readonly path: string }
	/** The entry point of a thread or a process. */
	| { readonly kind: 'worker'; readonly path: string }
	/** A package that works only from its own directory. */
	| { readonly kind: 'unbundled'; readonly path: string }
	/** A package that must be found by its name from a directory. */
	| { readonly kind: 'package'; readonly path: string; readonly name: string }
	| { readonly kind: 'impossible'; readonly reason: string };

/** The modules of the platform that start a thread or a process, with its entry point. */
const PLATFORM_WORKERS = Object.entries({
	'serve/workers': './worker',
	'up/up': './child',
	'collector/store-thread': '../store/worker',
});

/** It uses `__filename` only to tidy stacks, and each gateway loads it. */
const UNDICI = join('node_modules', 'undici', 'index.js');

export function targetOf(file: string, url: string): string {
	return fileURLToPath(new URL(url, pathToFileURL(file)));
}

export function needsOf(file: string, code: string, found: Scan): readonly Need[] {
	const owner = ownerOf(file);
	if (owner === 'platform') return platformNeeds(file, found);
	if (owner === 'user') return [...fileNeeds(file, found), ...moduleNeeds(file, code, found)];
	const uses = [found.locations, found.urls, found.loads, found.lookups].flat();
	if (uses.length === 0 || file.endsWith(UNDICI)) return [];
	return [{ kind: 'unbundled', path: packageOf(file) }];
}

function platformNeeds(file: string, { urls }: Scan): readonly Need[] {
	const extension = extname(file);
	const [, worker] =
		PLATFORM_WORKERS.find(([name]) => file.endsWith(join(sep, name + extension))) ?? [];
	if (worker !== undefined) return [{ kind: 'worker', path: targetOf(file, worker + extension) }];
	return urls
		.map(({ target }) => targetOf(file, target))
		.filter((path) => !isInside(path, file))
		.map((path) => ({ kind: 'file', path }));
}

function* fileNeeds(file: string, { urls, locations, parentPaths }: Scan): Iterable<Need> {
	for (const { target } of urls) yield { kind: 'file', path: targetOf(file, target) };
	if (locations.length === 0) return;
	// The module may compute the path of any file of its package.
	const own = packageOf(file);
	yield { kind: 'file', path: own };
	for (const path of parentPaths) {
		const target = resolve(dirname(file), path);
		if (isInside(own, target) || !existsSync(target)) continue;
		const reason = `${shownPath(file)}: '${path}' is outside of its package. Write new URL('${path}', import.meta.url).`;
		yield { kind: 'impossible', reason };
	}
}

function* moduleNeeds(
	file: string,
	code: string,
	{ workers, loads, lookups }: Scan,
): Iterable<Need> {
	const impossible = ({ start, end }: Reference, remedy: string): Need => ({
		kind: 'impossible',
		reason: `${shownPath(file)}: the module of \`${code.slice(start, end)}\` is only known at run time. ${remedy}.`,
	});
	for (const worker of workers) {
		if (worker.target !== undefined) yield { kind: 'worker', path: targetOf(file, worker.target) };
		else yield impossible(worker, "Write new URL('./worker.ts', import.meta.url) in its place");
	}
	for (const reference of [...loads, ...lookups]) {
		const { target } = reference;
		const name = target?.match(/^(?:@[^/]+\/)?\w[^/]*/)?.[0];
		if (target === undefined) yield impossible(reference, 'Name each module by a string literal');
		else if (isBuiltin(target)) continue;
		else if (name !== undefined) yield { kind: 'package', path: dirname(file), name };
		else if (loads.includes(reference) && !/\.(?:json|node)$/.test(target)) {
			yield impossible(reference, 'Use `import`');
		}
	}
}
