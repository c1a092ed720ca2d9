import type { App } from 'flotilla';
import type { Suspicion } from '../checks/suspicion.ts';
import type { FailureKind } from '../kernel/assertions.ts';
import type { Recording } from '../recording/recording.ts';
import type { HandlerRun } from '../recording/records.ts';
import type { Exchange } from '../scenario/call-monitor.ts';
import type { World } from '../scenario/scenario.ts';
import type { StoredData } from '../snapshot/stored-data.ts';
import type { Clues } from '../story/causes.ts';
import type { ScriptedCall } from './script/script.ts';

/** The world of a run, with the members that only a workload needs. */
export interface WorkloadWorld {
	readonly world: World;
	readonly app: App;
	readonly recording: Recording;
	/** The calls that the scenario has made before. */
	readonly earlier: readonly Exchange[];
	/** The content of the snapshot from which the run has started. */
	readonly stored: StoredData | undefined;
	/** See `SimulateOptions.focus`. */
	readonly focus: string | undefined;
	/** See `SimulateOptions.calls`. */
	readonly calls: readonly ScriptedCall[] | undefined;
	readonly settleMs: number;
	/** See `usesTenants`. */
	usesTenants(): boolean;
	/** The sum of all `world.skipTime` so far. */
	skippedMs(): number;
	/** Returns an idempotency key that no workload of the run has used. */
	nextKey(): string;
	isHealed(): boolean;
	/** Whether a tenant is moving between shards. */
	isMoving(): boolean;
	/** Whether a fault has struck so far, or by a virtual time. Those of the scenario and updates count at any time. */
	hadFaults(untilMs?: number): boolean;
	/** Waits until the checks of `world.whenIdle` hold, and fails the run if they do not. */
	checkIdle(): Promise<void>;
	/** Gives the scenario `settleMs` again, after a wait that it expects. */
	progressed(waitMs?: number): void;
	/** See `FaultPoints.reversesLogs`. */
	reverseLogs(isOn: boolean): void;
	/** The addresses of the handlers that have failed because of a server without a double. Their work cannot end. */
	readonly untested: Set<string>;
	/** Adds a warning with the story of a run. */
	warn(name: string, message: string, run: HandlerRun): void;
	fail(kind: FailureKind, name: string, clues: Clues): void;
	/** Fails the run, unless a comment in the app dismisses the suspicion. @returns Whether it has. */
	failFor(suspicion: Suspicion): boolean;
	/** Says why an operation may never have succeeded. */
	hint(address: string, text: string): void;
	/** Counts the delayed jobs or sleeping sagas of a command that have ended without a further timer. */
	timersEnded(address: string, count: number): void;
}
