/** A limited amount, of which one address may hold half. */
export class Allowance {
	readonly #most: number;
	readonly #held = new Map<string, number>();
	#sum = 0;

	constructor(most: number) {
		this.#most = most;
	}

	/** Whether the address gets the amount. If so, `give` it back. */
	take(address: string, amount: number): boolean {
		const own = (this.#held.get(address) ?? 0) + amount;
		if (own > this.#most / 2 || this.#sum + amount > this.#most) return false;
		this.#held.set(address, own);
		this.#sum += amount;
		return true;
	}

	give(address: string, amount: number): void {
		const own = (this.#held.get(address) ?? 0) - amount;
		if (own > 0) this.#held.set(address, own);
		else this.#held.delete(address);
		this.#sum -= amount;
	}
}
