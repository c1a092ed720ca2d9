import type { MachineClock, MachineProcess } from '../kernel/process.ts';
import type { DescribedError } from '../modules/import-failure.ts';

/** The purpose of a machine. */
export type Role =
	/** Runs instances of services, or any other workload under test. */
	| 'instance'
	/** Calls services for the scenario. */
	| 'client'
	/** Runs commands of an operator. */
	| 'tool';

/** A running workload in a process. */
export interface RunningApp {
	/** Resolves when others can use the workload. */
	ready(): Promise<void>;
	/** Ends the workload gracefully, as after SIGTERM. */
	close(): Promise<void>;
}

/**
 * Starts the workload of a machine. Called for each process of the machine, as code of that process.
 * Its state ends with the process.
 */
export type StartApp = (process: MachineProcess) => Promise<RunningApp>;

/** A simulated machine: the state that outlives its processes. */
export interface Machine {
	readonly name: string;
	readonly role: Role;
	readonly clock: MachineClock;
	readonly start: StartApp;
	process: MachineProcess | undefined;
	/** The running workload; `undefined` until it has started. */
	app: RunningApp | undefined;
	/** Whether its workload is ready. */
	ready: boolean;
	/** The error of the last start, if it failed. */
	startError: DescribedError | undefined;
	/** A process that continues to run although its successor has started. */
	twin: MachineProcess | undefined;
	/** The number of processes so far. */
	incarnations: number;
}
