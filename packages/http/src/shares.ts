/** Limits how much of something each client may hold at the same time, such as connections. */
export class Shares {
	readonly #max: number;
	readonly #held = new Map<string, number>();

	constructor(max: number) {
		this.#max = max;
	}

	/** Takes one for a client; false when it already has its share. */
	take(client: string): boolean {
		const held = this.#held.get(client) ?? 0;
		if (held >= this.#max) return false;
		this.#held.set(client, held + 1);
		return true;
	}

	isFull(client: string): boolean {
		return (this.#held.get(client) ?? 0) >= this.#max;
	}

	/** Gives back what `take` took. */
	release(client: string): void {
		const held = this.#held.get(client) ?? 0;
		if (held > 1) this.#held.set(client, held - 1);
		else this.#held.delete(client);
	}
}
