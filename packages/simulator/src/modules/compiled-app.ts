import { cachedFactorySource } from './cached-analysis.ts';
import type { Factory, ImportKind, Namespace } from './factory-source.ts';

/** The modules of an app that Node has loaded before. */
export interface ModuleGraph {
	sourceOf(url: string): { readonly format: string; readonly text: string } | undefined;
	resolve(specifier: string, importer: string): { readonly url: string; readonly kind: ImportKind };
	/** Imports `source` in the place of a module. */
	importAs(url: string, source: string): Promise<Namespace>;
}

/** Evaluates all own modules of an app once more, and returns the exports of its entry. Throws the error of a module. */
export type CompiledApp = () => Namespace;

interface Converted {
	/** The URLs of the imports that are not shared, by specifier. */
	readonly dependencies: ReadonlyMap<string, string>;
	load(): Promise<Factory>;
}

/**
 * Compiles each module of an app into a function, which every process calls to get its own state. Node would compile the
 * module again for each process, optimize each copy separately, and never free one.
 *
 * @returns `undefined` if the app needs Node's loader: for an import cycle, or see `factorySource`.
 */
export async function compileApp(
	entry: string,
	graph: ModuleGraph,
): Promise<CompiledApp | undefined> {
	const converted = convertAll(entry, graph);
	if (converted === undefined) return undefined;
	const modules = await Promise.all(
		[...converted].map(async ([url, { dependencies, load }]) => ({
			url,
			dependencies,
			factory: await load(),
		})),
	);
	return () => {
		const evaluated = new Map<string | undefined, Namespace>();
		for (const { url, dependencies, factory } of modules) {
			const imported = (specifier: string) =>
				evaluated.get(dependencies.get(specifier)) as Namespace;
			evaluated.set(url, evaluate(factory, imported));
		}
		return evaluated.get(entry) as Namespace;
	};
}

/** Returns the modules by URL, in the order of evaluation. */
function convertAll(entry: string, graph: ModuleGraph): Map<string, Converted> | undefined {
	const visited = new Set<string>();
	const finished = new Map<string, Converted>();
	const visit = (url: string): boolean => {
		// A module that is visited again before it has finished is part of a cycle.
		if (visited.has(url)) return finished.has(url);
		visited.add(url);
		const module = convert(url, graph);
		if (!module?.dependencies.values().every(visit)) return false;
		finished.set(url, module);
		return true;
	};
	return visit(entry) ? finished : undefined;
}

function convert(url: string, graph: ModuleGraph): Converted | undefined {
	const { format, text = '' } = graph.sourceOf(url) ?? {};
	if (format === 'json') {
		const factory: Factory = (_, define) => define({ default: JSON.parse(text) });
		return { dependencies: new Map(), load: async () => factory };
	}
	if (format !== 'module') return undefined;
	const made = cachedFactorySource(
		{ url, source: text },
		(specifier) => graph.resolve(specifier, url).kind,
	);
	if (made === undefined) return undefined;
	return {
		dependencies: new Map(made.dependencies.map((one) => [one, graph.resolve(one, url).url])),
		load: async () => (await graph.importAs(url, made.source)).default as Factory,
	};
}

function evaluate(factory: Factory, imported: (specifier: string) => Namespace): Namespace {
	const own: [string, unknown][] = [];
	const forwarded: Namespace[] = [];
	factory(
		imported,
		(exports) => own.push(...Object.entries(exports)),
		(namespace) => forwarded.push(namespace),
	);
	const exports = new Map([...starExports(forwarded), ...own]);
	const namespace = Object.create(null, { [Symbol.toStringTag]: { value: 'Module' } });
	for (const name of [...exports.keys()].sort()) {
		// Configurable, because a proxy could not replace the value of a frozen property.
		const property = { value: exports.get(name), enumerable: true, configurable: true };
		Object.defineProperty(namespace, name, property);
	}
	return Object.preventExtensions(namespace);
}

/** `export *` leaves out `default`, and the names that are ambiguous. */
function starExports(namespaces: readonly Namespace[]): readonly [string, unknown][] {
	const isAmbiguous = (name: string, value: unknown): boolean =>
		namespaces.some((other) => name in other && !Object.is(other[name], value));
	return namespaces
		.flatMap((namespace) => Object.entries(namespace))
		.filter(([name, value]) => name !== 'default' && !isAmbiguous(name, value));
}
