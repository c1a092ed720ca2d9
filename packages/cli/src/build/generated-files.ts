import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { type Bundle, COMMANDS } from './bundle.ts';
import { LAUNCHER, pathBetween, placeOf } from './layout.ts';
import { workerPlaceOf } from './relocate-plugin.ts';
import { BUNDLE, type Manifest } from './runtime/manifest.ts';

export const CACHE: string = `${BUNDLE}/cache`;

/** The scripts that compile all chunks, and those that a process loads at its start. */
export const COMPILE_ALL: string = `${BUNDLE}/compile-all.mjs`;
export const COMPILE_ENTRIES: string = `${BUNDLE}/compile-entries.mjs`;

/** Returns the text of the chunks, their maps, and the scripts that start them, by their places. */
export function generatedFiles(root: string, bundle: Bundle): ReadonlyMap<string, string> {
	const files = new Map([['node_modules/flotilla/bin/package.json', '{ "type": "module" }\n']]);
	for (const { fileName, code, map } of bundle.chunks) {
		files.set(`${BUNDLE}/${fileName}`, code);
		if (map !== null) files.set(`${BUNDLE}/${fileName}.map`, map.toString());
	}
	const launcher = starterOf(LAUNCHER, chunkOf(bundle, COMMANDS));
	files.set(LAUNCHER, `${launcher}await entry.main(process.argv.slice(2));\n`);
	for (const need of bundle.needs) {
		if (need.kind !== 'worker') continue;
		const place = workerPlaceOf(root, need.path);
		files.set(place, starterOf(place, chunkOf(bundle, need.path)));
	}
	const entries = bundle.chunks.filter(({ isEntry }) => isEntry);
	return new Map([
		...files,
		...compilerOf(COMPILE_ALL, bundle.chunks),
		...compilerOf(COMPILE_ENTRIES, entries),
	]);
}

/** Node compiles and links all imports before it runs the first one, so no code of the app runs. */
function compilerOf(place: string, chunks: Bundle['chunks']): ReadonlyMap<string, string> {
	const list = place.replace(/\.mjs$/, '.imports.mjs');
	const imports = [
		'data:text/javascript,process.exit()',
		...chunks.map(({ fileName }) => `./${fileName}`),
	];
	return new Map([
		[list, imports.map((one) => `import ${JSON.stringify(one)};\n`).join('')],
		[place, starterOf(place, list)],
	]);
}

export function manifestEntry(
	root: string,
	bundle: Bundle,
	file: string,
): Manifest['entries'][number] {
	const sha256 = hash('sha256', readFileSync(file));
	return { source: placeOf(root, file), sha256, chunk: chunkOf(bundle, file) };
}

function chunkOf({ chunks }: Bundle, file: string): string {
	const chunk = chunks.find(({ isEntry, facadeModuleId }) => isEntry && facadeModuleId === file);
	if (chunk === undefined) throw new TypeError(`The bundle has no entry for ${file}.`);
	return `${BUNDLE}/${chunk.fileName}`;
}

/** The cache and the maps apply only to modules that a thread loads later. */
function starterOf(place: string, chunk: string): string {
	const pathTo = (other: string): string => JSON.stringify(pathBetween(place, other));
	return `import { enableCompileCache, setSourceMapsSupport } from 'node:module';
import { join } from 'node:path';

process.env.NODE_COMPILE_CACHE_PORTABLE = '1';
enableCompileCache(join(import.meta.dirname, ${pathTo(CACHE)}));
setSourceMapsSupport(true, { nodeModules: true });
const entry = await import(${pathTo(chunk)});
`;
}
