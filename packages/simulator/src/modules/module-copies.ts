import { packageOf, tagged } from '../kernel/tagged-url.ts';
import type { ImportKind } from './factory-source.ts';
import type { LoadOptions } from './load-options.ts';
import type { SharedModules } from './shared-modules.ts';

/** The incarnation that evaluates apps once, for the packages that they share. */
export const WARM_UP = 0;

/**
 * These packages draw random bytes in advance. If they were shared, one process would get the bytes
 * of another, and the trace would depend on earlier runs of the thread.
 */
const drawingAhead: readonly string[] = ['nanoid', 'uuid', 'ulid', 'uid', '@paralleldrive/cuid2'];

/** Decides which copy of a module each incarnation gets: its own, that of another incarnation, or the original. */
export class ModuleCopies {
	readonly #stateless: SharedModules;
	/** The incarnation whose copy of the platform an incarnation uses; absent for the original. */
	readonly #platforms = new Map<number, number>();
	/** The first incarnation of each set of replacements that changes the platform. */
	readonly #changedPlatforms = new Map<string, number>();
	readonly #ownPackages = new Map<number, readonly string[]>();
	/** The modules that each incarnation takes from the warm-up. */
	readonly #shared = new Map<number, ReadonlySet<string>>();

	constructor(stateless: SharedModules) {
		this.#stateless = stateless;
	}

	/** Call it before the incarnation imports anything. */
	add(incarnation: number, options: LoadOptions): void {
		if (options.ownPackages !== undefined) this.#ownPackages.set(incarnation, options.ownPackages);
		this.#choosePlatform(incarnation, options);
		this.#shared.getOrInsertComputed(incarnation, () => this.#chooseShared(incarnation, options));
	}

	/** Returns the incarnation whose copy of the platform this one uses; `undefined` for the original. */
	platformOf(incarnation: number): number | undefined {
		return this.#platforms.get(incarnation);
	}

	/** Returns the URL of the incarnation's copy of a module. */
	urlFor(url: string, incarnation: number): string {
		if (!this.isOwn(url, incarnation)) return url;
		if (this.#shared.get(incarnation)?.has(url)) return tagged(url, WARM_UP);
		const platform = isPlatform(url) ? this.#platforms.get(incarnation) : undefined;
		return tagged(url, platform ?? incarnation);
	}

	isOwn(url: string, incarnation: number): boolean {
		if (!url.startsWith('file:')) return false;
		const name = packageOf(url);
		if (name === undefined) return !isPlatform(url) || this.#platforms.has(incarnation);
		return (
			drawingAhead.includes(name) || this.#ownPackages.get(incarnation)?.includes(name) === true
		);
	}

	kindOf(url: string, incarnation: number): ImportKind {
		if (this.urlFor(url, incarnation) === tagged(url, incarnation)) return 'own';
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
			this.#changedPlatforms.getOrInsertComputed(key, () => incarnation),
		);
	}
}

/** The packages of the platform, if they are not in node_modules anyway. */
const platform: readonly string[] = ['flotilla', '@flotilla/checkers', '@flotilla/protocols'].map(
	(name) => new URL('../', import.meta.resolve(name)).href,
);

export function isPlatform(url: string): boolean {
	return platform.some((directory) => url.startsWith(directory));
}
