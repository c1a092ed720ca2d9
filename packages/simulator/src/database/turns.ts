/** A lock that its holders get in the order of their requests. */
export class Turns<Holder> {
	/** The first one holds the lock. */
	readonly #requests = new Map<Holder, () => void>();

	request(holder: Holder, granted: () => void): void {
		this.#requests.set(holder, granted);
		if (this.#requests.size === 1) granted();
	}

	/** Ends the turn of a holder, or its wait. */
	release(holder: Holder): void {
		const wasFirst = this.#requests.keys().next().value === holder;
		this.#requests.delete(holder);
		if (wasFirst) this.#requests.values().next().value?.();
	}

	clear(): void {
		this.#requests.clear();
	}
}
