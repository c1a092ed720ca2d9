import type { Bench } from './bench.ts';
import type { Comparison, Measured } from './metrics.ts';
import type { Plan } from './plan.ts';
import type { BenchSubject, Observation } from './subject.ts';

export interface BenchResult extends Findings {
	readonly bench: Bench;
	readonly plan: Plan;
	/** The subjects that could not take part, and the reasons. */
	readonly absent: readonly Absent[];
	/** The messages of the failures after which the run continued. */
	readonly failures: readonly string[];
	readonly comparison: Comparison;
}

export interface Findings {
	readonly measured: readonly Measured[];
	/** The counts and the observations of the subjects, with their names. */
	readonly counts: readonly Observation[];
	readonly observations: readonly Observation[];
}

export interface Absent {
	readonly listed: BenchSubject;
	readonly reason: string;
}
