import { Budget, type Claim, type Client } from '@flotilla/http';
import { InFlight } from 'flotilla/internal';

/** How long the cost of a request stays charged. A client may spend its share of this time at once. */
const WINDOW_MS = 4_000;

interface Charged {
	readonly claim: Claim;
	readonly untilMs: number;
}

/** The budget of expensive requests. Work cannot be given back, so each request holds its cost for a fixed time. */
export class RecentCost {
	readonly #budget: Budget;
	/** Oldest first. */
	readonly #charged = new InFlight<Charged>();

	/** @param requestMax The cost of the most expensive request, which always fits into an unused budget. */
	constructor(perSecond: number, requestMax: number) {
		this.#budget = new Budget(Math.max((perSecond * WINDOW_MS) / 1_000, 2 * requestMax));
	}

	/**
	 * Charges a cost to a client.
	 *
	 * @param nowMs The monotonic clock.
	 * @returns 0 if the client had room for it; otherwise the milliseconds after which it has its share again.
	 */
	charge(client: Client, cost: number, nowMs: number): number {
		for (let old = this.#charged.oldest; old && old.untilMs <= nowMs; old = this.#charged.oldest) {
			old.claim.release();
			this.#charged.delete(old);
		}
		const claim = this.#budget.take(client, cost);
		if (claim === undefined) return WINDOW_MS;
		this.#charged.add({ claim, untilMs: nowMs + WINDOW_MS });
		return 0;
	}
}
