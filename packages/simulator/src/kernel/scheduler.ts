/** A scheduled event. */
export interface Scheduled {
	/** Cancels the event. Does nothing if it has already run. */
	cancel(): void;
}

/** A process on a simulated machine. Each restart has a new one. */
export interface Owner {
	/** Whether the owner is alive. Events of a dead owner are dropped. */
	readonly alive: boolean;
	/** The virtual time until which the owner is paused. Its events are postponed until then. */
	readonly pausedUntilMs: number;
}

class Entry implements Scheduled {
	atMs: number;
	/** The time of the event without the pause of its owner. */
	readonly dueMs: number;
	/** A random priority, which decides the order of simultaneous events. */
	readonly priority: number;
	readonly sequence: number;
	readonly owner: Owner | undefined;
	run: (() => void) | undefined;

	constructor(
		dueMs: number,
		priority: number,
		sequence: number,
		owner: Owner | undefined,
		run: () => void,
	) {
		this.atMs = dueMs;
		this.dueMs = dueMs;
		this.priority = priority;
		this.sequence = sequence;
		this.owner = owner;
		this.run = run;
	}

	cancel(): void {
		this.run = undefined;
	}
}

/**
 * Orders all events: by virtual time, then by a seeded random priority, so that simultaneous events
 * occur in different orders.
 */
export class Scheduler {
	readonly #heap: Entry[] = [];
	readonly #drawPriority: () => number;
	#sequence = 0;
	#nowMs = 0;

	/** @param drawPriority Draws a number for each scheduled event. */
	constructor(drawPriority: () => number) {
		this.#drawPriority = drawPriority;
	}

	/** Virtual time since the start of the run, in milliseconds, to the microsecond. */
	get nowMs(): number {
		return this.#nowMs;
	}

	/** The time of the next event; `undefined` if there is none. */
	get nextMs(): number | undefined {
		return this.#heap[0]?.atMs;
	}

	/**
	 * Schedules `run`.
	 *
	 * @param delayMs The delay; a negative one counts as 0.
	 * @param owner The process of the event; `undefined` for the world.
	 */
	schedule(delayMs: number, owner: Owner | undefined, run: () => void): Scheduled {
		const atMs = microseconds(this.#nowMs + Math.max(0, delayMs));
		const entry = new Entry(atMs, this.#drawPriority(), this.#sequence++, owner, run);
		this.#push(entry);
		return entry;
	}

	/** Removes the next event and advances the time; `undefined` if there is none. */
	next(): (() => void) | undefined {
		for (;;) {
			const entry = this.#pop();
			if (entry === undefined) return undefined;
			const { run, owner } = entry;
			if (run === undefined || owner?.alive === false) continue;
			if (owner !== undefined && owner.pausedUntilMs > entry.atMs) {
				entry.atMs = owner.pausedUntilMs;
				this.#push(entry);
				continue;
			}
			this.#nowMs = entry.atMs;
			entry.run = undefined;
			return run;
		}
	}

	/** Makes the postponed events of an owner due now, in their original order. */
	resumed(owner: Owner): void {
		for (const entry of this.#heap.splice(0)) {
			if (entry.owner === owner) entry.atMs = Math.max(entry.dueMs, this.#nowMs);
			this.#push(entry);
		}
	}

	#push(entry: Entry): void {
		const heap = this.#heap;
		let index = heap.push(entry) - 1;
		while (index > 0) {
			const above = (index - 1) >> 1;
			if (!before(entry, heap[above] as Entry)) break;
			heap[index] = heap[above] as Entry;
			index = above;
		}
		heap[index] = entry;
	}

	#pop(): Entry | undefined {
		const heap = this.#heap;
		const first = heap[0];
		const last = heap.pop();
		if (first === undefined || last === undefined || first === last) return first;
		let index = 0;
		for (;;) {
			let below = index * 2 + 1;
			if (below >= heap.length) break;
			if (below + 1 < heap.length && before(heap[below + 1] as Entry, heap[below] as Entry))
				below++;
			if (!before(heap[below] as Entry, last)) break;
			heap[index] = heap[below] as Entry;
			index = below;
		}
		heap[index] = last;
		return first;
	}
}

function before(left: Entry, right: Entry): boolean {
	if (left.atMs !== right.atMs) return left.atMs < right.atMs;
	// Postponed events of a paused owner keep their original order.
	if (left.dueMs !== right.dueMs) return left.dueMs < right.dueMs;
	if (left.priority !== right.priority) return left.priority < right.priority;
	return left.sequence < right.sequence;
}

/** The precision of event times. */
export const MICROSECOND_MS = 0.001;

/** Rounds up to microseconds, except for rounding errors. */
function microseconds(ms: number): number {
	// Avoids -0, which has another hash.
	return Math.max(0, Math.ceil(ms * 1_000 - ROUNDING)) / 1_000 + 0;
}

const ROUNDING = 1e-6;
