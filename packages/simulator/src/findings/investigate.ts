import { type Failure, keyOfFailure } from '../kernel/assertions.ts';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { SimulateOptions } from '../simulation/options.ts';
import type { Report } from '../simulation/report.ts';
import { shrink } from './shrink.ts';

/** A failure with the smallest known set of faults that causes it. */
export interface Finding {
	readonly seed: number;
	readonly failure: Failure;
	/**
	 * The ids of the necessary faults, which replay the failure together with the seed. Absent if
	 * they do not suffice, or if shrinking was not attempted; then only the unchanged seed replays
	 * it.
	 */
	readonly only?: readonly string[];
	/** The faults of the shrunk run, in order. */
	readonly faults: readonly FaultRecord[];
	/** The number of faults before shrinking. */
	readonly faultsBefore: number;
	/** The report of the shrunk run, with a description of its last events. */
	readonly report: Report;
}

/** The limits of shrinking. */
export interface InvestigateOptions {
	/** One of the failures or warnings of the report. Default: its first failure. */
	readonly failure?: Failure;
	/** The maximum number of runs. Default: 150. */
	readonly attemptsMax?: number;
	/** Called before each run. Returning `false` ends the shrinking early. */
	readonly shouldContinue?: () => boolean;
	/** Called before each run. */
	readonly progress?: (attempts: number, faults: number) => void;
}

/** How many of the last events of a finding are described. */
const ENTRIES = 20_000;

/** How many other seeds are tried without faults. */
const OTHER_SEEDS = 5;

/**
 * Finds the cause of a failure: looks for a seed that fails in the same way without faults, or else
 * removes faults while the same failure remains. Then replays the result with a description of its
 * events.
 *
 * @param first The report of the failed run.
 * @param rerun Runs the same seed, or the given one, with other options.
 */
export async function investigate(
	first: Report,
	rerun: (options: Partial<Pick<SimulateOptions, 'seed' | 'only' | 'entries'>>) => Promise<Report>,
	options: InvestigateOptions = {},
): Promise<Finding> {
	const { attemptsMax = 150, shouldContinue = () => true, progress = () => {} } = options;
	const { failure = first.failures[0] as Failure } = options;
	let attempts = 0;
	const fails = async (only: readonly string[], seed = first.seed): Promise<boolean> => {
		// The first run only checks that the failure can be replayed.
		if (!shouldContinue() || attempts > attemptsMax) return false;
		progress(++attempts, only.length);
		return sameIn(await rerun({ seed, only }), failure) !== undefined;
	};
	const quiet = attemptsMax > 0 ? await withoutFaults(first, fails) : undefined;
	const shrunk = quiet ?? (await withFewFaults(first, fails, attemptsMax));
	const report = await rerun({ ...shrunk, entries: ENTRIES });
	const replayed = sameIn(report, failure) ?? failure;
	const { faults } = report;
	const faultsBefore = first.faults.length;
	return { failure: replayed, ...shrunk, faults, faultsBefore, report };
}

type Fails = (only: readonly string[], seed?: number) => Promise<boolean>;

/** The options that replay the failure. */
type Replay = Pick<Finding, 'seed' | 'only'>;

/**
 * Looks for a seed that fails without faults, because many races only need another order of events.
 */
async function withoutFaults({ seed }: Report, fails: Fails): Promise<Replay | undefined> {
	for (let other = seed; other <= seed + OTHER_SEEDS; other++) {
		if (await fails([], other)) return { seed: other, only: [] };
	}
	return undefined;
}

async function withFewFaults(
	{ seed, faults, isGenerated }: Report,
	fails: Fails,
	attemptsMax: number,
): Promise<Replay> {
	// Faults may depend on each other's times. Then they cannot be replayed by id.
	if (!(await fails(faults.map(({ id }) => id)))) return { seed };
	const ids = await ofOneKind(faults, isGenerated ? faults.filter(isLikely) : [], fails);
	const only = await shrink(ids, fails, attemptsMax);
	// The seed alone says the same as a long list of all its faults.
	return isGenerated && only.length > MANY && only.length === faults.length
		? { seed }
		: { seed, only };
}

/** The faults that a workload aims at its calls, and late events, are the likeliest to suffice. */
function isLikely({ isAimed, fault }: FaultRecord): boolean {
	return isAimed || fault === 'point.delivery-late';
}

/** More faults than a single kind usually has. */
const MANY = 12;

/** Looks for a single kind of fault that suffices, because many bugs need only one kind. */
async function ofOneKind(
	faults: readonly FaultRecord[],
	likely: readonly FaultRecord[],
	fails: (only: readonly string[]) => Promise<boolean>,
): Promise<readonly string[]> {
	const ids = faults.map(({ id }) => id);
	if (ids.length < MANY) return ids;
	for (const kind of new Set([...likely, ...faults].map(({ fault }) => fault))) {
		const own = faults.filter(({ fault }) => fault === kind).map(({ id }) => id);
		if (await fails(own)) return own;
	}
	return ids;
}

function sameIn({ failures, warnings }: Report, failure: Failure): Failure | undefined {
	return [...failures, ...warnings].find((other) => keyOfFailure(other) === keyOfFailure(failure));
}
