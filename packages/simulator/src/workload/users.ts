import type {
	HandlerRun,
	RecordedStatement,
	RecordedTransaction,
	TransactionKind,
} from '../recording/records.ts';
import type { Aliases } from './aliases.ts';
import type { Callers } from './callers.ts';
import type { Choices } from './choices.ts';
import type { Backlog } from './draining/backlog.ts';
import type { CallLog } from './script/call-log.ts';
import type { Target } from './targets.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** How late the result of a `read` comes if rivals were sent: long enough for them to commit over a slow link. */
export const READ_DELAY_MS = 150;

/** The source of a workload's calls: the generator, or the script of an earlier run. */
export interface Users {
	/** Makes the calls, and waits until all have ended. */
	run(): Promise<void>;
	/** May make calls that race with the handlers of `work`. Returns whether it has. */
	raceWith(work: Promise<unknown>): Promise<boolean>;
	/** Takes a finished read in the process of its handler, and may send rivals. Returns the delay of its result in milliseconds. */
	read(run: HandlerRun, transaction: RecordedTransaction): number;
	/** See `Recording.onBegin`. */
	beginning?(run: HandlerRun, kind: TransactionKind): Promise<void> | undefined;
	/** Takes a statement of the app with its result. */
	returned?(statement: RecordedStatement): void;
	committed(transaction: RecordedTransaction): void;
}

export interface UsersParts {
	readonly host: WorkloadWorld;
	readonly choices: Choices;
	readonly targets: readonly Target[];
	readonly aliases: Aliases;
	readonly callers: Callers;
	readonly log: CallLog;
	/** Waits until no work is due. */
	readonly drain: () => Promise<Backlog>;
}
