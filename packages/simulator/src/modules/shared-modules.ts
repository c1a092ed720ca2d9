import { importsOfDeclarations } from './declarations.ts';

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
 * A module has no state if its source has only declarations (see `importsOfDeclarations`), its
 * exports cannot change, and it imports only zod, `flotilla` and other such modules.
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
		const specifiers = importsOfDeclarations(source);
		if (specifiers === undefined) return;
		const all = new Set([url]);
		for (const specifier of specifiers.filter((one) => !LIBRARY.test(one))) {
			const imported = this.#parts.resolved(specifier, url) ?? '';
			await this.#examine(imported);
			const indirect = this.#shared.get(imported);
			if (indirect === undefined) return;
			for (const one of indirect) all.add(one);
		}
		// The incarnation that imports a broken module reports its error.
		const exports = await this.#parts.importShared(url).catch(() => undefined);
		if (exports && Object.values(exports).every(isImmutable)) this.#shared.set(url, all);
	}
}

/** The brands of `contract()`, `stream()` and `error()`. */
const DEFINITIONS: readonly unknown[] = ['contract', 'stream', 'error-definition'];

/** Functions count as immutable, because the check of the source has covered them. */
function isImmutable(value: unknown): boolean {
	if (typeof value !== 'object' || value === null) return true;
	if ('~standard' in value || DEFINITIONS.includes(Reflect.get(value, '~flotilla'))) return true;
	if (value instanceof RegExp) return !value.global && !value.sticky;
	const isPlain = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype;
	return isPlain && Object.isFrozen(value) && Object.values(value).every(isImmutable);
}
