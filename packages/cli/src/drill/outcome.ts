import type { Sample } from '../load/steady-load.ts';
import { failuresOf, type Summary, summaryOf } from '../load/summary.ts';

/**
 * A request counts as slow if it takes this many times as long as the longest one before the fault, and
 * at least this time. A closer bound would count the hiccups of a busy machine.
 */
const SLOW_RATIO = 3;
const SLOW_MIN_MS = 100;

/** The fleet has recovered if the load ends with at least this time without a failed or slow request. */
const CALM_MS = 1_000;

/** When a fault began and ended, since the start of the load. */
export interface FaultTimes {
	readonly beganMs: number;
	readonly endedMs: number;
}

/**
 * The requests of a part of the drill. Those that were in flight when the fault began are part of
 * `during`.
 */
export interface Phase extends Summary {
	readonly phase: 'before' | 'during' | 'after';
}

/** The effect of a fault on callers. */
export interface Outcome {
	readonly phases: readonly Phase[];
	/**
	 * From the fault until the last failed or slow request was over; `null` if there were some until
	 * the end.
	 */
	readonly recoveredMs: number | null;
	/** How many requests succeeded slowly. */
	readonly slow: number;
	/** How many requests failed for each reason. */
	readonly failures: Readonly<Record<string, number>>;
}

export function outcomeOf(samples: readonly Sample[], { beganMs, endedMs }: FaultTimes): Outcome {
	const endOf = ({ atMs, tookMs }: Sample): number => atMs + tookMs;
	const phases = Object.groupBy(samples, (sample) => {
		if (endOf(sample) <= beganMs) return 'before';
		return sample.atMs < endedMs ? 'during' : 'after';
	});
	const before = phaseOf('before', phases.before);
	const slowMs = Math.max(SLOW_MIN_MS, SLOW_RATIO * (before.longestMs ?? 0));
	const failed = samples.filter(({ failure }) => failure !== undefined);
	const slow = samples.filter(({ failure, tookMs }) => failure === undefined && tookMs > slowMs);
	const calmSinceMs = [...failed, ...slow].reduce(
		(latest, one) => Math.max(latest, endOf(one)),
		beganMs,
	);
	const isCalm = (samples.at(-1)?.atMs ?? 0) - calmSinceMs >= CALM_MS;
	return {
		phases: [before, phaseOf('during', phases.during), phaseOf('after', phases.after)],
		recoveredMs: isCalm ? Math.round(calmSinceMs - beganMs) : null,
		slow: slow.length,
		failures: failuresOf(samples),
	};
}

function phaseOf(phase: Phase['phase'], samples: readonly Sample[] = []): Phase {
	return { phase, ...summaryOf(samples) };
}
