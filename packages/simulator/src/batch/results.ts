import type { CoverageItem } from '../coverage/coverage.ts';
import type { Comparisons } from '../findings/anomalies.ts';
import type { Replay } from '../findings/attempts.ts';
import type { Interleavings } from '../findings/interleavings.ts';
import type { Finding } from '../findings/investigate.ts';
import type { SavedRegression } from '../findings/regression.ts';
import type { SeedOptions } from '../findings/seeds.ts';
import type { Failure } from '../kernel/assertions.ts';
import type { Report } from '../simulation/report.ts';

/** A simulation and the file that exports it. */
export interface SimulationName {
	/** A `file:` URL. */
	readonly file: string;
	/** The name of the simulation, unique in its directory. */
	readonly name: string;
}

/** One run of a batch. */
export interface SeedRun {
	readonly simulation: SimulationName;
	readonly seed: number;
	/** The path of the saved finding that was replayed: its seed with only the necessary faults. */
	readonly regression?: string;
	/** The goal towards which it was steered. */
	readonly focus?: string;
	/** Present if it has replayed saved calls. The report is that of the first run that has failed, or else of the unchanged one. */
	readonly interleavings?: Interleavings;
	/** Present if a saved finding has passed, but the limit has ended its search: a sentence for the user. */
	readonly remark?: string;
	/** The failures, oldest first. */
	readonly failures: readonly Failure[];
	/** Absent if the worker thread was lost: it ended or did not respond in time. */
	readonly report?: Report;
}

/** A failure in a batch, once for each simulation, kind and name of the failure. */
export interface BatchFinding {
	readonly simulation: SimulationName;
	/** The first seed with the failure. */
	readonly seed: number;
	/** The other seeds with the failure, in the order in which they ended. */
	readonly otherSeeds: readonly number[];
	readonly failure: Failure;
	/** The goal towards which the first seed was steered. Its replay needs it too. */
	readonly focus?: string;
	/** The path of the saved finding whose replay has failed. */
	readonly regression?: string;
	/** The paths of further saved findings whose replays have this failure, sorted. */
	readonly otherRegressions?: readonly string[];
	/** Whether that replay has failed in the same way as when it was saved. */
	readonly hasComeBack?: boolean;
	/** The shrunk finding, with the necessary faults. */
	readonly investigated?: Finding;
	/** Why the finding was not shrunk, or another peculiarity; a sentence. */
	readonly remark?: string;
}

/** A condition that no run of the batch has met. */
export interface NeverHappened {
	readonly simulation: SimulationName;
	/** The name of the `sometimes`. */
	readonly name: string;
}

/** The simulations and seeds of a batch, and the number of concurrent runs. */
export interface BatchOptions {
	/** `file:` URLs of modules that export simulations. A module whose default export is an app gets a generated workload. */
	readonly files: readonly string[];
	/** The names of the simulations to run. Default: all. */
	readonly simulations?: readonly string[];
	/** The seeds for each simulation, in this order. */
	readonly seeds: readonly number[];
	/**
	 * Whether to replay the findings in `regressions/` beside each file first. Default: `false`.
	 */
	readonly regressions?: boolean;
	/** An app that gets no seeds. With `regressions`, the saved findings of its generated workload are replayed too. */
	readonly regressionsOfApp?: {
		readonly file: string;
		readonly settings?: SeedOptions['settings'];
	};
	/**
	 * Whether every second seed after the tenth gets a `focus` that the earlier seeds of its simulation have not reached.
	 * Default: `false`.
	 */
	readonly steer?: boolean;
	/**
	 * Whether the oracles search for anomalies after the first seed of each generated workload, and after every tenth one from there.
	 * They do not with the option `from`. Default: `false`.
	 */
	readonly oracles?: boolean;
	/** The options for each seed. */
	readonly options?: Omit<SeedOptions, 'seed'>;
	/** The saved finding that `seeds` and `options` replay, if the batch does nothing else. */
	readonly saved?: SavedRegression;
	/**
	 * The number of concurrent runs, each in a worker thread; one for each core, at most 8, when
	 * absent.
	 */
	readonly jobs?: number;
	/**
	 * The maximum number of runs to shrink a finding. Default: 150, and 18 for a generated workload. With 0, findings are not
	 * shrunk.
	 */
	readonly shrinkAttemptsMax?: number;
	/** Ends the batch after this many findings. By default, all seeds run. */
	readonly findingsMax?: number;
	/** Ends the batch early. Its result then has the findings so far. */
	readonly signal?: AbortSignal;
	/** Milliseconds for which a run may compute or wait until it is cancelled and its worker ends. A pause of the process does not count. */
	readonly hangAfterMs?: number;
	readonly on?: BatchListener;
}

/** Receives the progress of a batch. */
export interface BatchListener {
	/** Called for each simulation that gets no seeds, because it cannot run on the `engine` of the batch. @param remark A sentence with its name and the reason. */
	skipped?(remark: string): void;
	/** Called when the simulations are known. @param runs The number of runs without shrinking. */
	planned?(simulations: readonly SimulationName[], runs: number): void;
	/** Called when a run has ended. */
	ran?(run: SeedRun): void;
	/**
	 * Called before each run that shrinks a finding. @param candidate The seed, the faults and the calls of that run.
	 */
	shrinking?(finding: BatchFinding, attempts: number, candidate: Replay): void;
	/** Called when a finding has been shrunk, or cannot be. */
	found?(finding: BatchFinding): void;
	/**
	 * Called when code in a simulation's file writes to the console outside of a simulated process.
	 */
	output?(text: string): void;
}

/** The result of a batch. */
export interface BatchResult {
	readonly simulations: readonly SimulationName[];
	/** The paths of the saved findings that belong to them, if the option `regressions` is set. */
	readonly regressions: readonly string[];
	/** The number of completed runs, without shrinking. */
	readonly runs: number;
	readonly findings: readonly BatchFinding[];
	/** The same for warnings. They do not count towards `findingsMax`. */
	readonly warnings: readonly BatchFinding[];
	/** Each `sometimes` that never happened in any run. */
	readonly never: readonly NeverHappened[];
	/** The sums over all runs. An item with the count 0 is not tested. */
	readonly coverage: readonly CoverageItem[];
	/** One for each simulation in which the oracles have searched. */
	readonly comparisons: readonly (Comparisons & { readonly simulation: SimulationName })[];
	/** The simulations in which the new version handled a call during its `rollout`. */
	readonly rolled: readonly SimulationName[];
	/**
	 * Whether enough seeds ran, at least 20, for `never` to count as a finding. Rare conditions may
	 * need more.
	 */
	readonly neverCounts: boolean;
	/** The number of events in all runs. */
	readonly events: number;
	/** The virtual time of all runs. */
	readonly virtualMs: number;
	/** The real duration of the batch. */
	readonly realMs: number;
	/** Whether the signal ended the batch early. */
	readonly isStopped: boolean;
}
