interface Target {
	readonly origin: string;
	readonly weight: number;
	credit: number;
}

/**
 * Chooses targets in proportion to their weights, evenly spread: with 95 to 5, one target gets exactly 5 of each 100
 * turns, never 5 in a row. nginx calls it smooth weighted round robin.
 */
export class TargetTurns {
	/** The origins with a weight above 0. */
	readonly origins: readonly string[];
	readonly #targets: readonly Target[];

	/** @param weights The weight of each origin, at least 0, not all 0. */
	constructor(weights: Readonly<Record<string, number>>) {
		this.#targets = Object.entries(weights)
			.filter(([, weight]) => weight > 0)
			.map(([origin, weight]) => ({ origin, weight, credit: 0 }))
			.toSorted((a, b) => b.weight - a.weight);
		this.origins = this.#targets.map(({ origin }) => origin);
	}

	/** @param candidates At least one of `origins`. */
	next(candidates: readonly string[] = this.origins): string {
		const targets = this.#targets.filter(({ origin }) => candidates.includes(origin));
		let best = targets[0] as Target;
		let total = 0;
		for (const target of targets) {
			target.credit += target.weight;
			total += target.weight;
			if (target.credit > best.credit) best = target;
		}
		best.credit -= total;
		return best.origin;
	}
}
