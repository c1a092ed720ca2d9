import { dirname, extname, join, resolve, sep } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { UsageError } from '@flotilla/server/cli';
import { build, type InputOptions, type OutputChunk, type OutputOptions } from 'rolldown';
import { externalPlugin } from './external-plugin.ts';
import { ownerOf, pathBetween, placeOf } from './layout.ts';
import { lazyHttpPlugin } from './lazy-http-plugin.ts';
import type { Need } from './needs.ts';
import { UnbundledPackages } from './packages.ts';
import { IMPORT_META, relocatePlugin } from './relocate-plugin.ts';
import { BUNDLE, MANIFEST } from './runtime/manifest.ts';
import { typescriptPlugin } from './typescript-plugin.ts';

export interface Bundle {
	readonly chunks: readonly OutputChunk[];
	readonly needs: readonly Need[];
	readonly packages: UnbundledPackages;
}

const extension = extname(import.meta.filename);
const runtime = (name: string): string => join(import.meta.dirname, 'runtime', name + extension);

/** The module with the commands of production. */
export const COMMANDS: string = runtime('commands');

const OPTIONS: InputOptions = {
	platform: 'node',
	tsconfig: false,
	logLevel: 'silent',
	preserveEntrySignatures: 'allow-extension',
	makeAbsoluteExternalsRelative: false,
	transform: { inject: { [IMPORT_META]: [runtime('import-meta'), 'importMetaOf'] } },
	resolve: {
		alias: { '@flotilla/loader': runtime('loader') },
		conditionNames: ['node', 'module-sync', ...(extension === '.ts' ? ['flotilla-src'] : [])],
		mainFields: ['main'],
		extensions: ['.ts', '.tsx', '.js', '.json', '.node'],
	},
};

/**
 * Bundles modules with the commands of production, in memory.
 *
 * @throws {UsageError}
 */
export async function bundle(
	root: string,
	entries: readonly string[],
	packages: UnbundledPackages = new UnbundledPackages(),
): Promise<Bundle> {
	const known = packages.directories.size;
	const byModule = new Map<string, readonly Need[]>();
	const { output } = await build({
		...OPTIONS,
		cwd: root,
		input: [COMMANDS, ...entries],
		plugins: [
			lazyHttpPlugin,
			externalPlugin(root, packages),
			typescriptPlugin(),
			relocatePlugin(root, byModule),
		],
		output: outputOptions(root),
		write: false,
	}).catch((error: Error) => reject([stripVTControlCharacters(error.message)]));
	const chunks = output.filter((file) => file.type === 'chunk');
	// Modules that the bundler has dropped need nothing.
	const needs = chunks
		.flatMap(({ moduleIds }) => moduleIds)
		.flatMap((id) => byModule.get(id) ?? []);
	const reasons = needs.flatMap((need) => (need.kind === 'impossible' ? need.reason : []));
	if (reasons.length > 0) reject(reasons);
	for (const need of needs) {
		if (need.kind === 'unbundled') packages.add(need.path);
		if (need.kind === 'package') packages.addDependency(need.path, need.name);
	}
	// A package that is both copied and bundled would have its state twice.
	if (packages.directories.size > known) return bundle(root, entries, packages);
	return { chunks, needs, packages };
}

function outputOptions(root: string): OutputOptions {
	return {
		dir: join(root, BUNDLE),
		entryFileNames: '[name]-[hash].mjs',
		chunkFileNames: '[name]-[hash].mjs',
		keepNames: true,
		// A single other character doubles the size of a chunk in memory, and slows its loading.
		charset: 'ascii',
		strictExecutionOrder: true,
		// By default the shared modules of the platform make over 100 small chunks, which are slow to load.
		codeSplitting: {
			includeDependenciesRecursively: false,
			groups: [{ name: 'platform', test: isCommon, minShareCount: 2 }],
		},
		comments: { legal: true, annotation: false, jsdoc: false },
		sourcemap: true,
		sourcemapExcludeSources: true,
		sourcemapPathTransform: (source, map) =>
			pathBetween(MANIFEST, placeOf(root, resolve(dirname(map), source))),
	};
}

/** Several commands share these, but most processes need none of them. */
const RARE: readonly RegExp[] = [
	/\/(?:src|dist|features)\/(?:replication|consensus)[./](?!admin-contract)/,
	/\/(?:protocols|console|mesh|postgres)\/(?:src|dist)\//,
	/\/http\/(?:src|dist)\/(?:proxy|protobuf|grpc)[./]/,
];

function isCommon(file: string): boolean {
	const path = file.replaceAll(sep, '/');
	return ownerOf(file) === 'platform' && !RARE.some((pattern) => pattern.test(path));
}

function reject(reasons: readonly string[]): never {
	throw new UsageError(`The app cannot be bundled, so nothing was built.\n${reasons.join('\n')}`);
}
