import {
	type ImportAttributes,
	type LoadFnOutput,
	type LoadHookSync,
	type ResolveHookSync,
	registerHooks,
} from 'node:module';
import { installLoader, isTypeScript } from '@flotilla/loader';
import { installGlobals } from '../globals/install.ts';
import { allowSourceFiles } from '../globals/source-files.ts';
import { runningProcess, runOutside } from '../kernel/kernel.ts';
import { packageOf, readTag, tagged } from '../kernel/tagged-url.ts';
import { type CompiledApp, compileApp, type ModuleGraph } from './compiled-app.ts';
import type { Namespace } from './factory-source.ts';
import type { LoadOptions } from './load-options.ts';
import { isPlatform, ModuleCopies, WARM_UP } from './module-copies.ts';
import { compilable, type Source, textOf } from './module-source.ts';
import { SharedModules } from './shared-modules.ts';

interface Resolved {
	/** The URL without the incarnation. */
	readonly url: string;
	readonly format: string | undefined;
	readonly importAttributes: ImportAttributes | undefined;
}

/**
 * Imports a module for one incarnation of a process. The module and everything that it imports, now
 * or later, gets its own copy for this incarnation, except the platform, most packages in
 * `node_modules` and Node's own modules. Those are shared, so the state of a shared package
 * connects processes and runs. Modules without state are shared too: see `SharedModules`.
 *
 * Settles within the microtasks of the calling event. The shop and the platform, 128 modules of 430
 * kB, take at least 22 ms, mostly for V8's compiler, and 0.5 s the first time. They leave 1.5 MiB
 * on the heap (3 MiB resident) that Node never frees: end a thread that has loaded too much.
 *
 * Patches the globals of this thread: see `installGlobals`.
 *
 * @param url A `file:` URL.
 * @param incarnation Unique in this thread, over all of its runs.
 * @throws {TypeError} A module of the app itself is CommonJS, or is loaded by `require`: Node would
 * share it.
 */
export async function loadIncarnation(
	url: string,
	incarnation: number,
	options: LoadOptions = {},
): Promise<Record<string, unknown>> {
	loader ??= runOutside(() => new IncarnationLoader());
	return await loader.load(url, incarnation, options);
}

/**
 * Like `loadIncarnation`, for the only entry by which an incarnation loads an app. After the first call outside of a
 * process, most apps cost no compilation and leave nothing on the heap: see `compileApp`.
 */
export async function loadApp(
	url: string,
	incarnation: number,
	options: LoadOptions = {},
): Promise<Namespace> {
	loader ??= runOutside(() => new IncarnationLoader());
	using _ = allowSourceFiles();
	return await loader.loadApp(url, incarnation, options);
}

/**
 * Removes the hooks from this thread. Loaded modules stay; their dynamic imports are shared from
 * then on.
 */
export function uninstallIncarnations(): void {
	loader?.uninstall();
	loader = undefined;
}

/** Returns the URL to which an import of a loaded module has led. Both URLs lack the incarnation. */
export function resolvedImport(specifier: string, importer: string): string | undefined {
	return loader?.resolved(specifier, importer);
}

/** One loader per thread, because Node's hooks belong to the thread. */
let loader: IncarnationLoader | undefined;

/** The incarnation of the last compiled app. They count down, so that no process has their number. */
let lastCompiled = Number.MAX_SAFE_INTEGER;

const PATH_OR_PLATFORM = /^(?:[./]|file:|@?flotilla(?:\/|$))/;

const MIGRATIONS_URL = new URL(
	import.meta.url.endsWith('.ts') ? './migrations.ts' : './migrations.js',
	import.meta.url,
).href;

class IncarnationLoader {
	readonly #resolved = new Map<string, Resolved>();
	readonly #sources = new Map<string, Source>();
	readonly #replaced = new WeakMap<ReadonlyMap<string, string>, Map<string, Source>>();
	readonly #replacements = new Map<number, ReadonlyMap<string, string>>();
	readonly #warm = new Set<string>();
	readonly #stateless = new SharedModules({
		resolved: (specifier, importer) => this.resolved(specifier, importer),
		importShared: (url) => import(tagged(url, WARM_UP)),
	});
	readonly #copies = new ModuleCopies(this.#stateless);
	/** By URL and options; `undefined` for an app that cannot be compiled. */
	readonly #compiled = new Map<string, CompiledApp | undefined>();
	/** The sources of their modules, by tagged URL. */
	readonly #factories = new Map<string, string>();
	readonly #hooks: ReturnType<typeof registerHooks>;
	#checkouts: readonly string[] = [];

	constructor() {
		// First, so that `next` leads to it. It reads files, which simulated processes may not.
		installLoader();
		this.#hooks = registerHooks({
			resolve: (...args) => runOutside(() => this.#resolve(...args)),
			load: (...args) => runOutside(() => this.#load(...args)),
		});
	}

	async load(
		url: string,
		incarnation: number,
		options: LoadOptions,
	): Promise<Record<string, unknown>> {
		this.#prepare(incarnation, options);
		if (runningProcess() !== undefined) await this.#warmUp(url, incarnation);
		const loaded = await import(this.#copies.urlFor(url, incarnation));
		this.#warm.add(url);
		if (runningProcess() === undefined) await this.#stateless.examine();
		return loaded;
	}

	async loadApp(url: string, incarnation: number, options: LoadOptions): Promise<Namespace> {
		if (options.ownPlatform) return await this.load(url, incarnation, options);
		const { replacements = [], ownPackages, checkouts } = options;
		const key = JSON.stringify([url, [...replacements], ownPackages, checkouts]);
		const compiled = this.#compiled.get(key);
		if (compiled !== undefined) return compiled();
		// Node loads every app first, so it resolves the imports and reports the errors.
		const loaded = await this.load(url, incarnation, options);
		if (runningProcess() === undefined && !this.#compiled.has(key))
			this.#compiled.set(key, await compileApp(url, this.#graphOf(--lastCompiled, options)));
		return loaded;
	}

	#prepare(incarnation: number, options: LoadOptions): void {
		const { replacements, checkouts = [] } = options;
		// One may be inside the other, so the inner one comes first.
		this.#checkouts = checkouts.toSorted((a, b) => b.length - a.length);
		// Before anything else, because shared packages may copy globals when they are evaluated.
		installGlobals();
		if (replacements !== undefined) this.#replacements.set(incarnation, replacements);
		this.#copies.add(incarnation, options);
	}

	#graphOf(incarnation: number, options: LoadOptions): ModuleGraph {
		this.#prepare(incarnation, options);
		const replaced = options.replacements && this.#replaced.get(options.replacements);
		return {
			sourceOf: (url) => {
				const found = replaced?.get(url) ?? this.#sources.get(url);
				if (found === undefined || this.#copies.kindOf(url, incarnation) !== 'own')
					return undefined;
				return { format: found.format, text: textOf(found.source) };
			},
			resolve: (specifier, importer) => {
				if (specifier === 'flotilla/migrations') return { url: MIGRATIONS_URL, kind: 'constant' };
				const resolved =
					this.#resolved.get(importKey(specifier, importer)) ??
					this.#resolved.get(importKey(specifier, importer, 'json'));
				// Another hook has resolved it. Without its source, the app is not compiled.
				if (resolved === undefined) return { url: '', kind: 'own' };
				const url = this.#inCheckoutOf(importer, specifier, resolved.url);
				return { url, kind: this.#copies.kindOf(url, incarnation) };
			},
			importAs: (url, source) => {
				this.#factories.set(tagged(url, incarnation), source);
				return import(tagged(url, incarnation));
			},
		};
	}

	resolved(specifier: string, importer: string): string | undefined {
		return this.#resolved.get(importKey(specifier, importer))?.url;
	}

	uninstall(): void {
		this.#hooks.deregister();
	}

	/**
	 * Evaluates shared packages outside of the simulation. Otherwise the first run of a thread would
	 * evaluate them with its own time and randomness, and later runs would differ.
	 */
	async #warmUp(url: string, incarnation: number): Promise<void> {
		const platform = this.#copies.platformOf(incarnation) ?? incarnation;
		const isChangedPlatform = isPlatform(url) && platform !== incarnation;
		if (!isChangedPlatform && this.#warm.has(url)) return;
		await runOutside(
			() => import(this.#copies.urlFor(url, isChangedPlatform ? platform : WARM_UP)),
		);
	}

	#resolve: ResolveHookSync = (specifier, context, next) => {
		const tag = readTag(context.parentURL);
		// Incarnations share required modules, because Node caches them by file name.
		if (tag === undefined) return next(specifier, context);
		if (context.conditions.includes('require')) {
			const found = next(specifier, context);
			const isOfApp = this.#copies.isOwn(found.url, tag.incarnation) && !isPlatform(found.url);
			if (isOfApp) throw sharedByRequire(found.url);
			return found;
		}
		if (specifier === 'flotilla/migrations') return next(MIGRATIONS_URL, context);
		const key = importKey(specifier, tag.url, context.importAttributes?.type);
		const { url, format, importAttributes } = this.#resolved.getOrInsertComputed(key, () => {
			const { url, format, importAttributes } = next(specifier, context);
			return { url: readTag(url)?.url ?? url, format: format ?? undefined, importAttributes };
		});
		return {
			url: this.#copies.urlFor(this.#inCheckoutOf(tag.url, specifier, url), tag.incarnation),
			shortCircuit: true,
			...(format !== undefined && { format }),
			...(importAttributes !== undefined && { importAttributes }),
		};
	};

	/** A checkout without `node_modules` finds the links of the one around it, which lead to the other version. */
	#inCheckoutOf(importer: string, specifier: string, url: string): string {
		const [own, found] = [importer, url].map((one) =>
			this.#checkouts.find((directory) => one.startsWith(directory)),
		);
		if (own === undefined || found === undefined) return url;
		const isWorkspace = packageOf(url) === undefined && !PATH_OR_PLATFORM.test(specifier);
		return isWorkspace ? own + url.slice(found.length) : url;
	}

	#load: LoadHookSync = (url, context, next) => {
		const tag = readTag(url);
		if (tag === undefined) return next(url, context);
		const factory = this.#factories.get(url);
		if (factory !== undefined) return { format: 'module', source: factory, shortCircuit: true };
		const replacements = this.#replacements.get(tag.incarnation);
		const text = replacements?.get(tag.url);
		const { format, source } =
			replacements === undefined || text === undefined
				? this.#source(tag.url, () => next(tag.url, context))
				: this.#replacement(replacements, tag.url, text);
		return { format, source, shortCircuit: true };
	};

	#source(url: string, read: () => LoadFnOutput): Source {
		return this.#sources.getOrInsertComputed(url, () => {
			const { format, source } = read();
			const loaded = compilable(url, format ?? 'module', source);
			if (loaded.format === 'module' && !isPlatform(url))
				this.#stateless.add(url, String(loaded.source));
			return loaded;
		});
	}

	#replacement(replacements: ReadonlyMap<string, string>, url: string, text: string): Source {
		const sources = this.#replaced.getOrInsertComputed(replacements, () => new Map());
		const ofCode = isTypeScript(url) ? 'module-typescript' : 'module';
		const format = url.endsWith('.json') ? 'json' : ofCode;
		return sources.getOrInsertComputed(url, () => compilable(url, format, text));
	}
}

/** @param type The import attribute. Without it, a JSON file resolves to a module that also exports its keys. */
function importKey(specifier: string, importer: string, type = ''): string {
	return `${specifier}\0${importer}\0${type}`;
}

function sharedByRequire(url: string): TypeError {
	return new TypeError(
		`${url} is required, and so would be shared by all processes of a simulation. Import it.`,
	);
}
