import type { Priority } from '../../context/context.ts';

/**
 * Bounds the calls to one service, so that a slow service cannot take all of the caller's resources. Calls
 * beyond the bound are rejected at once: a queue would only hide the overload.
 *
 * @see Nygard, "Release It!", second edition, 2018, "Bulkheads".
 */
export class Bulkhead {
	readonly #concurrency: number;
	#inFlight = 0;
	/** The calls that each client has begun while more than half of the bound was in use. */
	readonly #contended = new Map<string, number>();

	/** @param concurrency The most calls at once. Background calls may use half of it. */
	constructor(concurrency: number) {
		this.#concurrency = concurrency;
	}

	/** The share of the bound that is in use, 0 to 1. */
	get utilization(): number {
		return this.#inFlight / this.#concurrency;
	}

	/** Whether a call may begin. If so, call `leave` when it has ended. */
	enter(priority: Priority): boolean {
		const most = priority === 'background' ? this.#concurrency / 2 : this.#concurrency;
		if (this.#inFlight >= most) return false;
		this.#inFlight++;
		return true;
	}

	/** Whether the bound is scarce, so that a call which has just entered should `claim` its place. */
	get isContended(): boolean {
		return this.#inFlight > this.#concurrency / 2 + 1;
	}

	/**
	 * Charges a call that has entered to the address of its client, which may have only as many such calls as places are left.
	 * Returns a function for its end; `undefined` if the client has its share.
	 */
	claim(client: string): (() => void) | undefined {
		const held = this.#contended.get(client) ?? 0;
		if (held > this.#concurrency - this.#inFlight) return undefined;
		this.#contended.set(client, held + 1);
		return () => {
			const left = (this.#contended.get(client) as number) - 1;
			if (left === 0) this.#contended.delete(client);
			else this.#contended.set(client, left);
		};
	}

	leave(): void {
		this.#inFlight--;
	}
}
