import {
	type ImportAttributes,
	type LoadFnOutput,
	type LoadHookSync,
	type ResolveHookSync,
	registerHooks,
} from 'node:module';
import { installLoader, toJavaScript } from '@flotilla/loader';
import { installGlobals } from '../globals/install.ts';
import { getOrAdd } from '../kernel/collections.ts';
import { runningProcess, runOutside } from '../kernel/kernel.ts';
import { packageOf, readTag, tagged } from '../kernel/tagged-url.ts';
import { type CompiledApp, compileApp, type ModuleGraph } from './compiled-app.ts';
import type { ImportKind, Namespace } from './factory-source.ts';
import { rejectStatefulPrismaDefaults } from './prisma-defaults.ts';
import { SharedModules } from './shared-modules.ts';

export interface LoadOptions {
	/** Source texts that replace files on disk, by file URL. For planted bugs. */
	readonly replacements?: ReadonlyMap<string, string>;
	/**
	 * Whether each incarnation also gets its own copies of the platform's modules. They have no state
	 * between processes, so the result is the same, only slower. Default: `false`, so incarnations
	 * share the platform, or one copy of it for each set of replacements that changes it.
	 */
	readonly ownPlatform?: boolean;
	/**
	 * Installed packages of which each incarnation gets its own copy, besides those that are known to
	 * keep random state between calls. Default: none.
	 */
	readonly ownPackages?: readonly string[] | undefined;
	/** The URLs of directories with versions of one project. Each uses its own workspaces. */
	readonly checkouts?: readonly string[];
}

/**
 * These packages draw random bytes in advance. If they were shared, one process would get the bytes
 * of another, and the trace would depend on earlier runs of the thread.
 */
const drawingAhead: readonly string[] = ['nanoid', 'uuid', 'ulid', 'uid', '@paralleldrive/cuid2'];

/** The source of a module, the same for every incarnation. */
interface Source {
	readonly format: string;
	readonly source: string | Uint8Array;
}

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

/** One loader per thread, because Node's hooks belong to the thread. */
let loader: IncarnationLoader | undefined;

/** The incarnation that evaluates apps once, for the packages that they share. */
const WARM_UP = 0;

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
	/** The incarnation whose copy of the platform an incarnation uses; absent for the original. */
	readonly #platforms = new Map<number, number>();
	/** The first incarnation of each set of replacements that changes the platform. */
	readonly #changedPlatforms = new Map<string, number>();
	readonly #ownPackages = new Map<number, readonly string[]>();
	readonly #warm = new Set<string>();
	readonly #stateless = new SharedModules({
		resolved: (specifier, importer) => this.#resolved.get(importKey(specifier, importer))?.url,
		importShared: (url) => import(tagged(url, WARM_UP)),
	});
	/** The modules that each incarnation takes from the warm-up. */
	readonly #shared = new Map<number, ReadonlySet<string>>();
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
		const loaded = await import(this.#urlFor(url, incarnation));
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
		const { replacements, ownPackages, checkouts = [] } = options;
		// One may be inside the other, so the inner one comes first.
		this.#checkouts = checkouts.toSorted((a, b) => b.length - a.length);
		// Before anything else, because shared packages may copy globals when they are evaluated.
		installGlobals();
		if (replacements !== undefined) this.#replacements.set(incarnation, replacements);
		if (ownPackages !== undefined) this.#ownPackages.set(incarnation, ownPackages);
		this.#choosePlatform(incarnation, options);
		getOrAdd(this.#shared, incarnation, () => this.#chooseShared(incarnation, options));
	}

	#graphOf(incarnation: number, options: LoadOptions): ModuleGraph {
		this.#prepare(incarnation, options);
		const replaced = options.replacements && this.#replaced.get(options.replacements);
		return {
			sourceOf: (url) => {
				const found = replaced?.get(url) ?? this.#sources.get(url);
				if (found === undefined || this.#kindOf(url, incarnation) !== 'own') return undefined;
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
				return { url, kind: this.#kindOf(url, incarnation) };
			},
			importAs: (url, source) => {
				this.#factories.set(tagged(url, incarnation), source);
				return import(tagged(url, incarnation));
			},
		};
	}

	#kindOf(url: string, incarnation: number): ImportKind {
		if (this.#urlFor(url, incarnation) === tagged(url, incarnation)) return 'own';
		return isPlatform(url) || this.#shared.get(incarnation)?.has(url) ? 'constant' : 'live';
	}

	/** The warm-up has the original platform, zod and workspaces, so others cannot use its modules. */
	#chooseShared(incarnation: number, options: LoadOptions): ReadonlySet<string> {
		const { replacements, ownPackages = [], checkouts = [] } = options;
		const differs =
			this.#platforms.has(incarnation) || ownPackages.includes('zod') || checkouts.length > 0;
		return differs ? new Set() : this.#stateless.list(replacements?.keys() ?? []);
	}

	#choosePlatform(incarnation: number, { replacements, ownPlatform }: LoadOptions): void {
		const changes = [...(replacements ?? [])].filter(([url]) => isPlatform(url));
		if (ownPlatform) this.#platforms.set(incarnation, incarnation);
		if (ownPlatform || changes.length === 0) return;
		// Compares the sources, because a worker thread gets a new map for each run.
		const key = JSON.stringify(changes);
		this.#platforms.set(
			incarnation,
			getOrAdd(this.#changedPlatforms, key, () => incarnation),
		);
	}

	uninstall(): void {
		this.#hooks.deregister();
	}

	/**
	 * Evaluates shared packages outside of the simulation. Otherwise the first run of a thread would
	 * evaluate them with its own time and randomness, and later runs would differ.
	 */
	async #warmUp(url: string, incarnation: number): Promise<void> {
		const platform = this.#platforms.get(incarnation) ?? incarnation;
		const isChangedPlatform = isPlatform(url) && platform !== incarnation;
		if (!isChangedPlatform && this.#warm.has(url)) return;
		await runOutside(() => import(this.#urlFor(url, isChangedPlatform ? platform : WARM_UP)));
	}

	/** Returns the URL of the incarnation's copy of a module. */
	#urlFor(url: string, incarnation: number): string {
		if (!this.#isOwn(url, incarnation)) return url;
		if (this.#shared.get(incarnation)?.has(url)) return tagged(url, WARM_UP);
		const platform = isPlatform(url) ? this.#platforms.get(incarnation) : undefined;
		return tagged(url, platform ?? incarnation);
	}

	#isOwn(url: string, incarnation: number): boolean {
		if (!url.startsWith('file:')) return false;
		const name = packageOf(url);
		if (name === undefined) return !isPlatform(url) || this.#platforms.has(incarnation);
		return (
			drawingAhead.includes(name) || this.#ownPackages.get(incarnation)?.includes(name) === true
		);
	}

	#resolve: ResolveHookSync = (specifier, context, next) => {
		const tag = readTag(context.parentURL);
		// Incarnations share required modules, because Node caches them by file name.
		if (tag === undefined) return next(specifier, context);
		if (context.conditions.includes('require')) {
			const found = next(specifier, context);
			const isOfApp = this.#isOwn(found.url, tag.incarnation) && !isPlatform(found.url);
			if (isOfApp) throw sharedByRequire(found.url);
			return found;
		}
		if (specifier === 'flotilla/migrations') return next(MIGRATIONS_URL, context);
		const key = importKey(specifier, tag.url, context.importAttributes?.type);
		const { url, format, importAttributes } = getOrAdd(this.#resolved, key, () => {
			const { url, format, importAttributes } = next(specifier, context);
			return { url: readTag(url)?.url ?? url, format: format ?? undefined, importAttributes };
		});
		return {
			url: this.#urlFor(this.#inCheckoutOf(tag.url, specifier, url), tag.incarnation),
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
		return getOrAdd(this.#sources, url, () => {
			const { format, source } = read();
			const loaded = compilable(url, format ?? 'module', source);
			if (loaded.format === 'module' && !isPlatform(url))
				this.#stateless.add(url, String(loaded.source));
			return loaded;
		});
	}

	#replacement(replacements: ReadonlyMap<string, string>, url: string, text: string): Source {
		const sources = getOrAdd(this.#replaced, replacements, () => new Map());
		const ofCode = /\.m?ts$/.test(url) ? 'module-typescript' : 'module';
		const format = url.endsWith('.json') ? 'json' : ofCode;
		return getOrAdd(sources, url, () => compilable(url, format, text));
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

/** The packages of the platform, if they are not in node_modules anyway. */
const platform: readonly string[] = ['flotilla', '@flotilla/checkers', '@flotilla/protocols'].map(
	(name) => new URL('../', import.meta.resolve(name)).href,
);

function isPlatform(url: string): boolean {
	return platform.some((directory) => url.startsWith(directory));
}

function textOf(source: Source['source']): string {
	return typeof source === 'string' ? source : new TextDecoder().decode(source);
}

/** Turns TypeScript into JavaScript, once for all incarnations. */
function compilable(url: string, format: string, content: unknown): Source {
	if (format.startsWith('commonjs')) {
		throw new TypeError(
			`${url} is a CommonJS module, which Node shares between all processes of a simulation. ` +
				'Make it an ES module, or a package in node_modules if it keeps nothing; for names there is ' +
				'crypto.randomUUID().',
		);
	}
	const bytes = content as string | Uint8Array;
	if (format === 'module' || format === 'module-typescript') {
		const text = textOf(bytes);
		rejectStatefulPrismaDefaults(url, text);
		return { format: 'module', source: format === 'module' ? text : toJavaScript(url, text) };
	}
	return { format, source: bytes };
}
