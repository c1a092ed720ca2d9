import { cachedDeclarations } from './cached-analysis.ts';

/** The packages that a shared module may import. They keep no state of their callers. */
const LIBRARY = /^(?:flotilla|zod(?:\/v4)?)$/;

export interface SharedModulesParts {
	/** Returns the URL to which a module has resolved a specifier. */
	readonly resolved: (specifier: string, importer: string) => string | undefined;
	/** Imports the copy of a module that incarnations would share. */
	readonly importShared: (url: string) => Promise<object>;
}

/**
 * Finds the modules of an app that have no state, such as contracts and schemas. Incarnations share
 * them, because deriving their JSON Schemas is the most expensive part of a start.
 *
 * A module has no state if its source has only declarations (see `declarationsOf`), its
 * exports cannot change, and it imports only zod, `flotilla` and other such modules. If it has closures, it must export
 * only data, so that nothing can call them later.
 */
export class SharedModules {
	readonly #parts: SharedModulesParts;
	/** The sources of the modules that have yet to be examined. */
	readonly #sources = new Map<string, string>();
	/** The modules without state, each with itself and all modules that it imports indirectly. */
	readonly #shared = new Map<string, ReadonlySet<string>>();

	constructor(parts: SharedModulesParts) {
		this.#parts = parts;
	}

	/** Adds a module that has been loaded. */
	add(url: string, source: string): void {
		this.#sources.set(url, source);
	}

	/** Examines the modules that were added since the last call. Call it outside of a process. */
	async examine(): Promise<void> {
		for (const url of this.#sources.keys()) await this.#examine(url);
	}

	/** Lists the modules without state, except those that depend on a replaced one. */
	list(replaced: Iterable<string>): ReadonlySet<string> {
		const urls = [...replaced];
		const intact = [...this.#shared].filter(([, all]) => !urls.some((url) => all.has(url)));
		return new Set(intact.map(([url]) => url));
	}

	async #examine(url: string): Promise<void> {
		const source = this.#sources.get(url);
		if (source === undefined) return;
		// From here on, an import that leads back to this module finds it not shared.
		this.#sources.delete(url);
		const declarations = cachedDeclarations({ url, source });
		if (declarations === undefined) return;
		const all = new Set([url]);
		for (const specifier of declarations.imports.filter((one) => !LIBRARY.test(one))) {
			const imported = this.#parts.resolved(specifier, url) ?? '';
			await this.#examine(imported);
			const indirect = this.#shared.get(imported);
			if (indirect === undefined) return;
			for (const one of indirect) all.add(one);
		}
		// The incarnation that imports a broken module reports its error.
		const exports = await this.#parts.importShared(url).catch(() => undefined);
		const mayShare = declarations.hasClosures ? isFrozenData : isImmutable;
		if (exports && Object.values(exports).every((value) => mayShare(value)))
			this.#shared.set(url, all);
	}
}

/** The brands of `contract()`, `stream()` and `error()`. */
const DEFINITIONS: readonly unknown[] = ['contract', 'stream', 'error-definition'];

/** Functions count as immutable, because the check of the source has covered them. */
function isImmutable(value: unknown): boolean {
	if (typeof value !== 'object' || value === null) return true;
	if ('~standard' in value || DEFINITIONS.includes(Reflect.get(value, '~flotilla'))) return true;
	if (value instanceof RegExp) return !value.global && !value.sticky;
	return isFrozenPlain(value) && Object.values(value).every(isImmutable);
}

/** @param seen Data may have cycles. */
function isFrozenData(value: unknown, seen = new Set<object>()): boolean {
	if (typeof value !== 'object' || value === null) return typeof value !== 'function';
	if (seen.has(value)) return true;
	seen.add(value);
	const properties = Reflect.ownKeys(value).map(
		(key) => Object.getOwnPropertyDescriptor(value, key) ?? {},
	);
	return (
		isFrozenPlain(value) &&
		properties.every((one) => 'value' in one && isFrozenData(one.value, seen))
	);
}

function isFrozenPlain(value: object): boolean {
	const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
	return isPlain && Object.isFrozen(value);
}
