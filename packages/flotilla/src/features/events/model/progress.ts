/** The cursor of a reader that sees events out of order. */
export class Progress {
	/** The reader has seen all events up to this position. */
	#position: number;
	/** The log was read up to this position. */
	#read: number;
	/** The positions of events that were read and not yet seen, in order. */
	readonly #open: number[] = [];
	readonly #seen = new Set<number>();

	constructor(position: number) {
		this.#position = position;
		this.#read = position;
	}

	get position(): number {
		return this.#position;
	}

	get read(): number {
		return this.#read;
	}

	/** Records that the log was read up to `until`, and that the events at `positions` are not yet seen. */
	readTo(until: number, positions: readonly number[]): void {
		this.#read = until;
		this.#open.push(...positions);
		this.#pass();
	}

	/** Records that the event at this position was seen or parked. */
	seen(position: number): void {
		this.#seen.add(position);
		this.#pass();
	}

	#pass(): void {
		while (this.#open.length > 0 && this.#seen.delete(this.#open[0] as number)) this.#open.shift();
		const [next] = this.#open;
		this.#position = next === undefined ? this.#read : next - 1;
	}
}
