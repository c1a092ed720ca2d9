import type { App } from 'flotilla';
import type { FailureKind } from '../kernel/assertions.ts';
import type { Recording } from '../recording/recording.ts';
import type { Exchange } from '../scenario/call-monitor.ts';
import type { World } from '../scenario/scenario.ts';
import type { Clues } from '../story/causes.ts';

/** The world of a run, with the members that only a workload needs. */
export interface WorkloadWorld {
	readonly world: World;
	readonly app: App;
	readonly recording: Recording;
	/** The calls that the scenario has made before. */
	readonly earlier: readonly Exchange[];
	/** See `SimulateOptions.focus`. */
	readonly focus: string | undefined;
	readonly settleMs: number;
	isHealed(): boolean;
	/** Gives the scenario `settleMs` again, after a wait that it expects. */
	progressed(waitMs?: number): void;
	/** Whether a handler has failed because of a server that has no double, so that its work cannot end. */
	lacksDouble(): boolean;
	fail(kind: FailureKind, name: string, clues: Clues): void;
	/** Says why an operation may never have succeeded. */
	hint(address: string, text: string): void;
	/** Says whether the delayed jobs or the sleeping sagas of a command have all ended. */
	timersEnded(address: string, haveEnded: boolean): void;
}
