import { COULD_NOT_RUN, type Failure } from '../kernel/assertions.ts';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import { limits } from '../limits.ts';
import type { Counterexample } from '../oracles/counterexample.ts';
import type { Report } from '../simulation/report.ts';
import type { ScriptedCall } from '../workload/script/script.ts';
import { Attempts, type InvestigateOptions, type Replay, type Rerun, sameIn } from './attempts.ts';
import { quietReplays, withFewFaults, withoutFaults } from './few-faults.ts';

/** A failure with the smallest known set of faults that causes it. */
export interface Finding {
	readonly seed: number;
	/** Present for a run from a snapshot: the seed that has found it, before shrinking. */
	readonly firstSeed?: number;
	readonly failure: Failure;
	/**
	 * The ids of the necessary faults, which replay the failure together with the seed. Absent if
	 * they do not suffice, or if shrinking was not attempted; then only the unchanged seed replays
	 * it.
	 */
	readonly only?: readonly string[];
	/** For a generated workload: the calls that replay the failure. Absent if it needs the generator. */
	readonly calls?: readonly ScriptedCall[];
	/** For an anomaly: the requests that replay it, as the option `oracles`. */
	readonly counterexample?: Counterexample;
	/** The faults of the shrunk run, in order. */
	readonly faults: readonly FaultRecord[];
	/** The number of faults before shrinking. */
	readonly faultsBefore: number;
	/** Whether the limit of attempts ended the shrinking, so that a higher one may remove more. */
	readonly isCutShort?: boolean;
	/**
	 * Whether the app fails to start, or the scenario has a mistake, with other seeds too and without faults. Any later run would find it again.
	 * A failed start counts as such if the batch was stopped before other seeds were tried.
	 */
	readonly failsEverySeed?: boolean;
	/** The report of the shrunk run, with a description of its last events. */
	readonly report: Report;
}

/**
 * Finds the cause of a failure. For a generated workload, it looks for a few of its calls that fail in the same way. Otherwise it
 * looks for a seed that does so without faults, or removes faults while the same failure remains. Then it replays the result
 * with a description of its events.
 *
 * @param first The report of the failed run.
 * @param rerun Runs the same seed, or the given one, with other options.
 */
export async function investigate(
	first: Report,
	rerun: Rerun,
	options: InvestigateOptions = {},
): Promise<Finding> {
	// On demand, because most batches find nothing to shrink.
	const { withFewCalls } = await import('./few-calls.ts');
	const { failure = first.failures[0] as Failure } = options;
	const attempts = new Attempts(rerun, { ...options, failure });
	const needsScript = first.isGenerated && first.entries.length === 0 && attempts.areLeft;
	const shrunk: Replay =
		(await withFewCalls(needsScript ? await rerun({ entries: 1 }) : first, attempts)) ??
		(await withoutFaults({ seed: first.seed }, attempts)) ??
		(await withFewFaults({ seed: first.seed }, first, attempts));
	const report = await rerun({ ...shrunk, entries: limits.entriesOfFinding });
	const replayed = sameIn(report, failure) ?? failure;
	const { faults } = report;
	const faultsBefore = first.faults.length;
	const calls = shrunk.calls && withResponsesOf(report, shrunk.calls);
	return {
		failure: replayed,
		...shrunk,
		...(first.snapshotTakenAt !== undefined && { firstSeed: first.seed }),
		...(calls && { calls }),
		faults,
		faultsBefore,
		...(attempts.hasRunOut && { isCutShort: true }),
		...((await failsWithOtherSeeds(report, failure, rerun)) && { failsEverySeed: true }),
		report,
	};
}

/** A race between starting processes only shows with some seeds. */
async function failsWithOtherSeeds(
	report: Report,
	failure: Failure,
	rerun: Rerun,
): Promise<boolean> {
	if (!report.hasFailedToStart && !isMistakeOfScenario(report, failure)) return false;
	for (const replay of quietReplays({ seed: report.seed + 1 }, 1)) {
		if (sameIn(await rerun(replay), failure) === undefined) return false;
	}
	return true;
}

/** A check that cannot run, or an error before any handler has, says nothing about the app. */
function isMistakeOfScenario({ operations }: Report, { kind, name }: Failure): boolean {
	if (kind !== 'scenario') return false;
	return name.endsWith(COULD_NOT_RUN) || Object.values(operations).every((count) => count === 0);
}

/** Describes a failure with all faults and calls of its run. @param report Has its story if it has any `entries`. */
export function unshrunk(report: Report, failure: Failure): Finding {
	const { seed, faults } = report;
	return {
		seed,
		...(report.snapshotTakenAt !== undefined && { firstSeed: seed }),
		failure: sameIn(report, failure) ?? failure,
		faults,
		faultsBefore: faults.length,
		...(report.hasFailedToStart && { failsEverySeed: true }),
		report,
	};
}

/** Without the calls that were removed, the others may get other responses. */
function withResponsesOf(
	{ script }: Report,
	calls: readonly ScriptedCall[],
): readonly ScriptedCall[] {
	return calls.map(({ response: _, ...call }) => {
		const response = script?.calls.find(({ id }) => id === call.id)?.response;
		return response === undefined ? call : { ...call, response };
	});
}
