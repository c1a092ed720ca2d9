import { type Effect, FlotillaError } from 'flotilla';
import { fixedLimits } from '../limits.ts';
import { costOfValue } from './prices.ts';

/** A step of a request into further cost. */
export interface CostStep {
	/** The cost up to which the request wants to run. */
	readonly total: number;
	/** The part of it that has not been charged yet. */
	readonly added: number;
	/** The effect of the request, if it ends here. */
	readonly effect: Effect;
}

/** Charges a step to the budgets of a client. Returns the reason if they have no room for it. */
export type Charge = (step: CostStep) => FlotillaError | undefined;

/**
 * Adds up the cost of one request while it runs. Lists, aliases and links multiply, so the size of a document does not
 * bound it. A cheap request never reaches a budget.
 */
export class RequestCost {
	/** The effect of a rejection from now on. */
	effect: Effect = 'none';
	#max: number;
	readonly #charge: Charge;
	#spent = 0;
	/** The cost up to which the request may run without asking again. */
	#granted: number;
	#rejection: FlotillaError | undefined;

	constructor(max: number, charge: Charge) {
		this.#max = max;
		this.#charge = charge;
		this.#granted = Math.min(max, fixedLimits.graphqlFreeCost);
	}

	get spent(): number {
		return this.#spent;
	}

	/** Lets the request spend at least this much from now on. */
	allow(cost: number): void {
		this.#max = Math.max(this.#max, Math.ceil(this.#spent + cost));
	}

	/**
	 * @throws {FlotillaError} `FLOTILLA_QUERY_TOO_LARGE`, or the reason of `Charge`. All later calls throw the same object.
	 */
	add(cost: number): void {
		this.#spent += cost;
		if (this.#spent > this.#granted) this.#extend();
	}

	/** Adds the cost of a JSON value. Throws like `add`. */
	addValue(value: unknown): void {
		this.add(costOfValue(value, this.#max - this.#spent));
	}

	#extend(): void {
		const granted = Math.min(this.#max, Math.ceil(this.#spent) + fixedLimits.graphqlFreeCost);
		const step = { total: granted, added: granted - this.#granted, effect: this.effect };
		this.#rejection ??= this.#spent > this.#max ? this.#tooLarge() : this.#charge(step);
		if (this.#rejection !== undefined) throw this.#rejection;
		this.#granted = granted;
	}

	#tooLarge(): FlotillaError {
		const message = `The GraphQL request costs more than ${this.#max}, so the rest of its response is missing.`;
		return new FlotillaError('FLOTILLA_QUERY_TOO_LARGE', message, { effect: this.effect });
	}
}
