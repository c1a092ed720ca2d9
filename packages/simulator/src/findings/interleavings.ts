import { limits } from '../limits.ts';
import type { Report } from '../simulation/report.ts';
import type { Simulation } from '../simulation/simulation.ts';
import { interleavingsOf, racesOf } from './races.ts';
import { type Regression, replayOptionsOf } from './regression.ts';
import { runSeed, type SeedOptions } from './seeds.ts';

/** A run, and the options that repeat it. */
export interface Replayed {
	readonly options: SeedOptions;
	readonly report: Report;
}

/**
 * Replays a saved finding as `flotilla sim` does: unchanged, and then in up to 48 other interleavings of its calls.
 *
 * @param more Overrides the options of the finding.
 * @returns The first run that fails, or else the unchanged replay.
 * @throws {TypeError} Like `runSeed`.
 */
export function replayRegression(
	simulation: Simulation,
	regression: Regression,
	more: Partial<SeedOptions> = {},
): Promise<Replayed> {
	const run = async (options: SeedOptions) => ({
		options,
		report: await runSeed(simulation, options),
	});
	return searchInterleavings({ ...replayOptionsOf(regression), ...more }, regression.found, run);
}

/**
 * Any change to a handler moves the window of its race, so a replay that passes proves little.
 * Then each rival preempts the other handler before each of its transactions in turn: a systematic search with one
 * preemption (Musuvathi and Qadeer, PLDI 2007).
 *
 * @param found For a warning, a run with a warning counts as failed.
 * @param run Returns no report if the run was lost, which ends the search.
 */
export async function searchInterleavings<Run extends { readonly report: Report | undefined }>(
	options: SeedOptions,
	found: Regression['found'] | undefined,
	run: (options: SeedOptions) => Promise<Run>,
): Promise<Run> {
	const fails = ({ report }: Run): boolean =>
		report === undefined ||
		report.failures.length > 0 ||
		(found?.kind === 'warning' && report.warnings.length > 0);
	const unchanged = await run(options);
	if (fails(unchanged)) return unchanged;
	const { calls = [] } = options;
	let runsLeft = Math.min(limits.interleavings, limits.interleavedCalls / calls.length);
	for (const race of racesOf(calls)) {
		for (const interleaved of interleavingsOf(calls, race)) {
			if (runsLeft-- <= 0) return unchanged;
			// With entries, a report has the calls as they were made.
			const other = await run({ entries: 1, ...options, calls: interleaved });
			if (fails(other)) return other;
			const hasPreempted = other.report?.script?.calls.some(({ preempts }) => preempts);
			if (!hasPreempted) break;
		}
	}
	return unchanged;
}
