import type { RandomSource } from 'flotilla/engine';

/** An option with its weight before anything was learned. */
export type Weighted<T> = readonly [option: T, weight: number];

interface Score {
	successes: number;
	failures: number;
}

/** No option becomes more than this much rarer, so that failures keep being tested. */
const FACTOR_MAX = 20;

/** Random decisions that learn, within one run, which options lead to successful calls. */
export class Choices {
	readonly #random: RandomSource;
	readonly #scores = new Map<string, Score>();
	/** The decisions since `take`. */
	#made: Score[] = [];

	constructor(random: RandomSource) {
		this.#random = random;
	}

	chance(probability: number): boolean {
		return this.#random.next() < probability;
	}

	/** A number from 0 inclusive to `limit` exclusive. */
	below(limit: number): number {
		return this.#random.next() * limit;
	}

	pick<T>(options: readonly T[]): T {
		return options[Math.floor(this.below(options.length))] as T;
	}

	/** Prefers the last options. */
	recent<T>(options: readonly T[]): T {
		return options.at(-1 - Math.floor(this.#random.next() ** 3 * options.length)) as T;
	}

	weighted<T>(options: readonly Weighted<T>[]): T {
		let rest = this.below(options.reduce((sum, [, weight]) => sum + weight, 0));
		for (const [option, weight] of options) {
			rest -= weight;
			if (rest < 0) return option;
		}
		return options[0]?.[0] as T;
	}

	/** Like `weighted`, but prefers the options that have been successful for this question. */
	learned<T extends string>(question: string, options: readonly Weighted<T>[]): T {
		const scoreOf = (option: T): Score =>
			this.#scores.getOrInsertComputed(`${question} ${option}`, () => ({
				successes: 0,
				failures: 0,
			}));
		const possible = options.filter(([, weight]) => weight > 0);
		const mean = meanOf(possible.map(([one]) => scoreOf(one)));
		const rateOf = ({ successes, failures }: Score): number =>
			(successes + mean) / (successes + failures + 1);
		const bestRate = Math.max(...possible.map(([one]) => rateOf(scoreOf(one))));
		const factorOf = (one: T): number => Math.max(1 / FACTOR_MAX, rateOf(scoreOf(one)) / bestRate);
		const option = this.weighted(
			possible.map(([one, weight]) => [one, weight * factorOf(one)] as const),
		);
		this.#made.push(scoreOf(option));
		return option;
	}

	/** Ends the decisions for one call. Returns a function that takes its outcome. */
	take(): (isSuccess: boolean) => void {
		const made = this.#made;
		this.#made = [];
		return (isSuccess) => {
			for (const score of made) score[isSuccess ? 'successes' : 'failures']++;
		};
	}
}

/** The expected share of successes for an option that has not been tried. Calls also fail because of other decisions. */
function meanOf(scores: readonly Score[]): number {
	const successes = scores.reduce((sum, score) => sum + score.successes, 0);
	const failures = scores.reduce((sum, score) => sum + score.failures, 0);
	return (successes + 0.5) / (successes + failures + 1);
}
