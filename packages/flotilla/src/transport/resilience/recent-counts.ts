/**
 * Counts the events of the last seconds and those of them that are marked, in constant space. It forgets
 * half of the window at a time, so the counts cover at least half of it.
 */
export class RecentCounts {
	readonly #halfMs: number;
	#all = 0;
	#marked = 0;
	#earlierAll = 0;
	#earlierMarked = 0;
	/** When the current half began. */
	#beganMs = Number.NEGATIVE_INFINITY;

	constructor(windowMs: number) {
		this.#halfMs = windowMs / 2;
	}

	add(nowMs: number, isMarked: boolean): void {
		this.#forget(nowMs);
		this.#all++;
		if (isMarked) this.#marked++;
	}

	/** Returns the number of all events, and of marked ones. */
	at(nowMs: number): { readonly all: number; readonly marked: number } {
		this.#forget(nowMs);
		return { all: this.#earlierAll + this.#all, marked: this.#earlierMarked + this.#marked };
	}

	#forget(nowMs: number): void {
		const ageMs = nowMs - this.#beganMs;
		if (ageMs < this.#halfMs) return;
		const isNext = ageMs < 2 * this.#halfMs;
		this.#earlierAll = isNext ? this.#all : 0;
		this.#earlierMarked = isNext ? this.#marked : 0;
		this.#all = 0;
		this.#marked = 0;
		this.#beganMs = isNext ? this.#beganMs + this.#halfMs : nowMs;
	}
}
