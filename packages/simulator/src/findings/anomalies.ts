import { limits } from '../limits.ts';
import type { OracleReport } from '../oracles/counterexample.ts';
import type { Report } from '../simulation/report.ts';
import type { SeedOptions } from './seeds.ts';

/** The extent of the searches of the oracles. */
export interface Comparisons extends Omit<OracleReport, 'counterexample'> {
	/** Why nothing was compared, or the search has ended early. */
	readonly obstacle?: string;
}

/** Returns the report of a run, or why there is none. */
type Run = (options: SeedOptions) => Promise<Report | string>;

/**
 * Lets the oracles search with a seed. A new simulation then confirms the counterexample: it begins with empty databases,
 * and knows nothing of the search.
 *
 * @param confirmed Takes that run if it has failed with an anomaly.
 */
export async function searchAnomalies(
	options: SeedOptions,
	run: Run,
	confirmed: (report: Report, options: SeedOptions) => Promise<void>,
): Promise<Comparisons> {
	const searched = await run({ ...options, oracles: 'search' });
	const none = { schedules: 0, hints: [], unchecked: [], counterexample: undefined };
	const { counterexample, ...sums } = (typeof searched !== 'string' && searched.oracles) || none;
	if (counterexample !== undefined) {
		const own = { ...options, oracles: counterexample, entries: limits.entriesOfFinding };
		const report = await run(own);
		if (typeof report !== 'string' && report.failures[0]?.kind === 'anomaly')
			await confirmed(report, own);
	}
	const obstacle = typeof searched === 'string' ? searched : searched.failures[0]?.message;
	return { ...sums, ...(obstacle && { obstacle: obstacle.split('\n', 1)[0] as string }) };
}

/** Adds up two searches of one simulation. */
export function sumOf(left: Comparisons, right: Comparisons): Comparisons {
	const { obstacle = right.obstacle } = left;
	const searches = [left, right].filter(({ schedules }) => schedules > 0);
	return {
		schedules: left.schedules + right.schedules,
		hints: [...new Set([...left.hints, ...right.hints])].sort(),
		unchecked: (searches[0]?.unchecked ?? []).filter((name) =>
			searches.at(-1)?.unchecked.includes(name),
		),
		...(obstacle && { obstacle }),
	};
}
