import { lastingAddress } from '../../../context/identity.ts';
import { sagaLimits } from '../limits.ts';

/**
 * The sagas of one command at one call depth. Each has its own places: a saga may wait for others below it, and must not
 * hold the places that they need.
 */
export interface Lane {
	readonly operation: string;
	readonly depth: number;
}

/**
 * Decides how many sagas run at once. One that has run for a while waits for something slow and costs only memory, so it
 * gives its place to the next one: steps that hang hold up no other saga.
 */
export class Places {
	readonly #concurrency: number;
	/** The times at which the sagas of each lane began to run, by id, the oldest first. */
	readonly #lanes = new Map<string, Lane & { readonly sinceMs: Map<string, number> }>();

	constructor(concurrency: number) {
		this.#concurrency = concurrency;
	}

	/** The number of further sagas that may run now, at least. */
	room(lane: Lane, nowMs: number): number {
		const sinceMs = this.#lanes.get(keyOf(lane))?.sinceMs;
		const running = sinceMs?.size ?? 0;
		if (running < this.#concurrency) return this.#concurrency - running;
		const slow = slowOf(sinceMs, nowMs).length;
		return Math.min(this.#concurrency + slow, sagaLimits.slowFactor * this.#concurrency) - running;
	}

	/** The lanes without room. */
	full(nowMs: number): readonly Lane[] {
		return [...this.#lanes.values()].filter((lane) => this.room(lane, nowMs) <= 0);
	}

	/** The ids of the sagas that have given up their places. */
	slow(nowMs: number): readonly string[] {
		return [...this.#lanes.values()].flatMap(({ sinceMs }) => slowOf(sinceMs, nowMs));
	}

	take({ operation, depth, id }: Lane & { readonly id: string }, nowMs: number): void {
		const key = keyOf({ operation, depth });
		const lane = this.#lanes.get(key) ?? {
			operation: lastingAddress(operation),
			depth,
			sinceMs: new Map(),
		};
		this.#lanes.set(key, lane);
		lane.sinceMs.set(id, nowMs);
	}

	/** Returns whether other sagas may have waited for the place. */
	release(saga: Lane & { readonly id: string }): boolean {
		const sinceMs = this.#lanes.get(keyOf(saga))?.sinceMs;
		const wasFull = (sinceMs?.size ?? 0) >= this.#concurrency;
		sinceMs?.delete(saga.id);
		return wasFull;
	}
}

export function keyOf({ operation, depth }: Lane): string {
	return `${depth} ${lastingAddress(operation)}`;
}

function slowOf(sinceMs: ReadonlyMap<string, number> | undefined, nowMs: number): string[] {
	const slow: string[] = [];
	for (const [id, startMs] of sinceMs ?? []) {
		if (nowMs - startMs < sagaLimits.slowMs) break;
		slow.push(id);
	}
	return slow;
}
