import type { CoverageItem } from '../coverage/coverage.ts';
import type { Failure } from '../kernel/assertions.ts';
import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { TraceEntry } from '../kernel/trace.ts';
import type { SimulatedLogRecord } from '../machine/logs.ts';
import type { MessageRecord } from '../network/message-log.ts';
import type { OracleReport } from '../oracles/counterexample.ts';
import type { StoryStep } from '../story/story.ts';
import type { Script } from '../workload/script/script.ts';

/** The result of one run. */
export interface Report {
	readonly seed: number;
	/** The moment of the snapshot from which it started, in ISO 8601. Its texts may then contain values of that snapshot. */
	readonly snapshotTakenAt?: string;
	/**
	 * A hash over all events, the same for the same seed and the same code: 16 hexadecimal digits.
	 */
	readonly traceHash: string;
	/** The hash after every thousand events, which shows where two runs diverge. */
	readonly checkpoints: readonly string[];
	/** The findings, oldest first; usually one, because a violation ends the run. */
	readonly failures: readonly Failure[];
	/** Whether it failed before its scenario began, or because the migrations or the settings of a process were rejected. */
	readonly hasFailedToStart: boolean;
	/** The patterns that are usually bugs, each once. Only a run with a generated workload looks for them. */
	readonly warnings: readonly Failure[];
	/** The causes of each failure and warning, by `KIND: NAME`; empty unless entries were requested. */
	readonly stories: Readonly<Record<string, readonly StoryStep[]>>;
	/** The operations, errors, steps, compensations and states that it has reached, and those that it has not. */
	readonly coverage: readonly CoverageItem[];
	/** Whether it had a generated workload. */
	readonly isGenerated: boolean;
	/** The calls of that workload. Absent unless entries were requested. Also absent if the scenario has run several, or if an input is not plain JSON. */
	readonly script?: Script;
	/** Present if the option `oracles` is set, and the scenario has reached its workload. */
	readonly oracles?: OracleReport;
	/** The faults that struck, in order. */
	readonly faults: readonly FaultRecord[];
	/** How often each `sometimes` happened. */
	readonly sometimes: Readonly<Record<string, number>>;
	/** How often each operation of the app ran, by its address such as `orders@1/place`. */
	readonly operations: Readonly<Record<string, number>>;
	/** How often the platform reached each of `platformStates`; those that it never reached are absent. */
	readonly states: Readonly<Record<string, number>>;
	/** The calls that the new version handled before its `rollout` had ended; absent without one. */
	readonly rolloutCalls?: number;
	readonly events: number;
	readonly virtualMs: number;
	readonly realMs: number;
	/** The last described events; empty unless requested. */
	readonly entries: readonly TraceEntry[];
	/** The last messages between machines; empty unless entries were requested. */
	readonly messages: readonly MessageRecord[];
	/** The last log records of all machines. */
	readonly logs: readonly SimulatedLogRecord[];
}
