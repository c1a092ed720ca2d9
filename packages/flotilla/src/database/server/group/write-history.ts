import type { SqlStatement } from '../../../host/database.ts';
import { shortestRecent } from './group-policy.ts';

type Template = SqlStatement['strings'];

/** How a function runs that has met an obstacle: see `Rerun`. */
export type Detour = 'first' | 'alone';

/** How often a write that has failed or was slow must succeed before its function stops waiting for it again. */
const successesAfterFailure = 32;
/** How often in a row a write must change the same number of rows before that is predicted. */
const equalResults = 128;
/** The most functions that skip groups at once, before one tries a group again. */
const skipsMax = 255;

/** The past of one statement. */
class Past {
	/** Whether a caller has ever read its `changes`. */
	isRead = false;
	owedSuccesses = 1;
	changes = 0;
	equalResults = 0;
	/** For the functions that begin with it: how many skip groups after the next obstacle, and how many still do. */
	nextSkips = 0;
	skips = 0;
	detour: Detour = 'alone';
	/** The shortest recent duration of such a function with its own commit. */
	durationMs = Infinity;
}

/**
 * Predicts which writes their functions need not wait for: those that have succeeded lately, and whose `changes` nobody
 * reads or that always have the same. Also predicts which functions will need their own commit, and how long they take.
 * A wrong prediction only makes functions run again.
 */
export class WriteHistory {
	readonly #pasts = new WeakMap<Template, Past>();

	/** Whether the write usually succeeds, and nobody reads its result. */
	isIgnored(template: Template): boolean {
		const { isRead, owedSuccesses } = this.#pastOf(template);
		return !isRead && owedSuccesses === 0;
	}

	/** The number of rows that the write has always changed lately. */
	usualChanges(template: Template): number | undefined {
		const past = this.#pastOf(template);
		return past.equalResults >= equalResults ? past.changes : undefined;
	}

	/** Called with the result of a write. */
	changed(template: Template, changes: number): void {
		const past = this.#pastOf(template);
		past.equalResults = changes === past.changes ? past.equalResults + 1 : 1;
		past.changes = changes;
	}

	/** Called when a function that has waited for the write has returned. */
	succeeded(template: Template): void {
		const past = this.#pastOf(template);
		past.owedSuccesses = Math.max(0, past.owedSuccesses - 1);
	}

	failed(template: Template): void {
		const past = this.#pastOf(template);
		past.owedSuccesses = successesAfterFailure;
		past.equalResults = 0;
	}

	wasRead(template: Template): void {
		this.#pastOf(template).isRead = true;
	}

	/** The detour that a function with this first statement had better take at once: others have met an obstacle later on. */
	detourOf(first: Template): Detour | undefined {
		const past = this.#pastOf(first);
		if (past.skips === 0) return undefined;
		past.skips--;
		return past.detour;
	}

	metObstacle(first: Template, detour: Detour): void {
		const past = this.#pastOf(first);
		past.detour = detour;
		past.skips = past.nextSkips;
		past.nextSkips = Math.min(past.nextSkips * 2 + 1, skipsMax);
	}

	metNoObstacle(first: Template): void {
		this.#pastOf(first).nextSkips = 0;
	}

	/** How long a function with this first statement takes with its own commit. Infinite before the first has committed. */
	durationMsOf(first: Template): number {
		return this.#pastOf(first).durationMs;
	}

	took(first: Template, ms: number): void {
		const past = this.#pastOf(first);
		past.durationMs = shortestRecent(past.durationMs, ms);
	}

	#pastOf(template: Template): Past {
		let past = this.#pasts.get(template);
		if (past === undefined) {
			past = new Past();
			this.#pasts.set(template, past);
		}
		return past;
	}
}
