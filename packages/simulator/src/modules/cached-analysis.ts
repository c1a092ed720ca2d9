// Parsing an app costs each thread as much as the start of a run. The results stay in the compile cache.
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { extname } from 'node:path';
import { cached } from '@flotilla/loader';
import { type Declarations, declarationsOf } from './declarations.ts';
import { type FactorySource, factorySource, type ImportKind } from './factory-source.ts';

interface Module {
	/** Without an incarnation. */
	readonly url: string;
	readonly source: string;
}

/** Changes with the code of the analyses, and with the versions of their parsers. */
const version = ['declarations', 'factory-source', 'parse-module', 'cached-analysis']
	.map((name) => name + extname(import.meta.url))
	.concat('../../package.json')
	.map((path) => hash('sha256', readFileSync(new URL(path, import.meta.url))))
	.join();

/** See `declarationsOf`. */
export function cachedDeclarations({ url, source }: Module): Declarations | undefined {
	return cached(`declarations of ${url}`, {
		input: version + source,
		compute: () => declarationsOf(source),
	});
}

/** See `factorySource`. An unchanged module is converted again if one of its imports has gained or lost state. */
export function cachedFactorySource(
	module: Module,
	kindOf: (specifier: string) => ImportKind,
): FactorySource | undefined {
	const { factory } = cached(`factory of ${module.url}`, {
		input: version + module.source,
		compute() {
			const kinds = new Map<string, ImportKind>();
			const factory = factorySource(module, (specifier) =>
				kinds.getOrInsertComputed(specifier, () => kindOf(specifier)),
			);
			return { factory, kinds: [...kinds] };
		},
		isCurrent: ({ kinds }) => kinds.every(([specifier, kind]) => kindOf(specifier) === kind),
	});
	return factory;
}
