/** The durations and repetitions of a measurement. */
export interface Plan {
	readonly rounds: number;
	readonly roundMs: number;
	/** The warm-up for each number of callers, before the first round. */
	readonly warmUpMs: number;
	/** The least number of operations before that warm-up, with the most callers. Default: none. */
	readonly warmUpOperations?: number;
	/** Ends the warm-up by count of a slow subject. Default: no limit. */
	readonly warmUpLimitMs?: number;
	/**
	 * The load before each round that does not count. Default: none. Idle HTTP connections close between
	 * the rounds of a subject, and a round would measure their opening.
	 */
	readonly leadInMs?: number;
	/** The round after the timed ones in which heap bytes are counted. Default: none. */
	readonly heapRoundMs?: number;
	/** How often slow measurements are repeated, such as the kill of a process. */
	readonly trials: number;
	/** Whether the run is limited to the subjects with a budget, and measures one cold start of each fleet. */
	readonly isBrief?: boolean;
}

export const fullPlan: Plan = {
	rounds: 11,
	roundMs: 300,
	warmUpMs: 1_500,
	heapRoundMs: 2_000,
	trials: 5,
};

/** Shortens a plan for a first impression. Its subjects are not warm. */
export function quickened({ heapRoundMs: _, ...plan }: Plan): Plan {
	return { ...plan, rounds: Math.min(plan.rounds, 3), warmUpLimitMs: 10_000, trials: 1 };
}

/** A short run that only shows that the benchmark works. Its results mean nothing. */
export const smokePlan: Plan = { rounds: 1, roundMs: 40, warmUpMs: 60, trials: 1 };
