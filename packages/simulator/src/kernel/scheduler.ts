import { before, EventHeap, type Ordered } from './event-heap.ts';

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

/** The delay up to which an event counts as soon. Messages and turns take less, and most timers more. */
const SOON_MS = 20;

/** The size from which cancelled events are removed before they are due. */
const SWEEP_SIZE_MIN = 256;

class Entry implements Ordered, Scheduled {
	atMs: number;
	readonly dueMs: number;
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
	/** Most events run soon. In a separate heap they need not pass thousands of timeouts. */
	readonly #soon = new EventHeap<Entry>();
	readonly #later = new EventHeap<Entry>();
	readonly #drawPriority: () => number;
	#sweepAtSize = SWEEP_SIZE_MIN;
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
		return this.#nextHeap().first?.atMs;
	}

	/**
	 * Schedules `run`.
	 *
	 * @param delayMs The delay; a negative one counts as 0.
	 * @param owner The process of the event; `undefined` for the world.
	 */
	schedule(delayMs: number, owner: Owner | undefined, run: () => void): Scheduled {
		const atMs = microseconds(this.#nowMs + Math.max(0, delayMs));
		// V8 stores a signed 32-bit number without an allocation.
		const priority = (this.#drawPriority() - 0x8000_0000) | 0;
		const entry = new Entry(atMs, priority, this.#sequence++, owner, run);
		this.#push(entry);
		if (this.#later.size >= this.#sweepAtSize) this.#sweep();
		return entry;
	}

	/** Removes the next event and advances the time; `undefined` if there is none. */
	next(): (() => void) | undefined {
		for (;;) {
			const entry = this.#nextHeap().pop();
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
		for (const entry of [...this.#soon.takeAll(), ...this.#later.takeAll()]) {
			if (entry.owner === owner) entry.atMs = Math.max(entry.dueMs, this.#nowMs);
			this.#push(entry);
		}
	}

	/** Most timeouts are cancelled long before they are due. Those of a dead process would keep all its memory. */
	#sweep(): void {
		for (const entry of this.#later.takeAll())
			if (entry.run !== undefined && entry.owner?.alive !== false) this.#later.push(entry);
		this.#sweepAtSize = Math.max(SWEEP_SIZE_MIN, 2 * this.#later.size);
	}

	#push(entry: Entry): void {
		(entry.atMs - this.#nowMs <= SOON_MS ? this.#soon : this.#later).push(entry);
	}

	/** The heap with the next event. */
	#nextHeap(): EventHeap<Entry> {
		const soon = this.#soon.first;
		const later = this.#later.first;
		const isLater = soon === undefined || (later !== undefined && before(later, soon));
		return isLater ? this.#later : this.#soon;
	}
}

/** The precision of event times. */
export const MICROSECOND_MS = 0.001;

/** Rounds up to microseconds, except for rounding errors. */
function microseconds(ms: number): number {
	// Avoids -0, which has another hash.
	return Math.max(0, Math.ceil(ms * 1_000 - ROUNDING)) / 1_000 + 0;
}

const ROUNDING = 1e-6;
