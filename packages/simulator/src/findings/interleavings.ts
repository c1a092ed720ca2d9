import { relative } from 'node:path';
import { limits } from '../limits.ts';
import type { Report } from '../simulation/report.ts';
import type { Simulation } from '../simulation/simulation.ts';
import { interleavingsOf } from './races.ts';
import { type Regression, replayOptionsOf } from './regression.ts';
import { runSeed, type SeedOptions } from './seeds.ts';

/** The extent of a search among the interleavings of saved calls. */
export interface Interleavings {
	/** The number of runs after the unchanged replay. */
	readonly tried: number;
	/** Whether its limit has ended the search. */
	readonly isCutShort: boolean;
}

/** The first run of a saved finding that has failed, or else its unchanged replay. */
export interface Replayed {
	/** They repeat that run with `runSeed`. */
	readonly options: SeedOptions;
	readonly report: Report;
	readonly interleavings: Interleavings;
}

/**
 * Replays a saved finding as `flotilla sim` does: unchanged, and then in up to 48 other interleavings of its calls.
 *
 * @param more Overrides the options of the finding.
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

/** Says that the replay of a file has passed without a complete search; `undefined` if its search was complete. */
export function cutShortText(
	path: string,
	{ tried, isCutShort }: Interleavings,
): string | undefined {
	if (!isCutShort) return undefined;
	const file = relative(process.cwd(), path);
	return `${file} passed, also in ${tried} other interleavings of its calls. That is the limit, and more exist. If its bug was a race, fewer overlapping \`calls\` in the file let the search finish.`;
}

/**
 * Any change to a handler moves the window of its race, so a replay that passes proves little. Then each rival preempts the
 * other handler before each of its transactions in turn: a systematic search with one preemption (Musuvathi and Qadeer,
 * PLDI 2007).
 *
 * @param found If it is a warning, a run with that warning counts as failed.
 * @param run Returns no report if the run was lost, which ends the search.
 */
export async function searchInterleavings<Run extends { readonly report: Report | undefined }>(
	options: SeedOptions,
	found: Regression['found'] | undefined,
	run: (options: SeedOptions) => Promise<Run>,
): Promise<Run & Pick<Replayed, 'interleavings'>> {
	const fails = ({ report }: Run): boolean =>
		report === undefined ||
		report.failures.length > 0 ||
		report.warnings.some(({ name }) => name === found?.name);
	let tried = 0;
	const ended = (result: Run, isCutShort = false) => ({
		...result,
		interleavings: { tried, isCutShort },
	});
	const unchanged = await run(options);
	if (fails(unchanged)) return ended(unchanged);
	const { calls = [] } = options;
	const max = Math.min(limits.interleavings, limits.interleavedCalls / calls.length);
	const candidates = interleavingsOf(calls);
	for (let next = candidates.next(); !next.done;) {
		if (tried >= max) return ended(unchanged, true);
		tried++;
		// With entries, a report has the calls as they were made.
		const other = await run({ entries: 1, ...options, calls: next.value });
		if (fails(other)) return ended(other);
		next = candidates.next(other.report?.script?.calls.some(({ preempts }) => preempts) ?? false);
	}
	return ended(unchanged);
}
