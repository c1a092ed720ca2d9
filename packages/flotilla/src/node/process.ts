import { channel } from 'node:diagnostics_channel';
import { hostname } from 'node:os';
import { endProcess } from './end-process.ts';
import { onNpmStopped } from './npm-stop.ts';
import { onStopSignal } from './stop-signals.ts';

/** The arguments and the environment of a process, and its standard output. */
export interface Process {
	/** The arguments without the paths of Node.js and of the script. */
	readonly arguments: readonly string[];
	readonly environment: Readonly<Record<string, string | undefined>>;
	readonly id: number;
	/** Writes a line to standard output. */
	print(text: string): void;
}

/** The control of a process that only the platform uses. */
export interface ProcessControl extends Process {
	/** How long its event loop has been busy since the start. */
	readonly busyMs: number;
	/** Writes a line to standard error. */
	printError(text: string): void;
	/** Calls `callback` when the process is asked to stop. */
	onStop(callback: () => void): void;
	/** Ends the process after its log is written, or after a timeout if nothing reads the log. */
	exit(code: number): void;
}

/**
 * The diagnostics channel that announces the start of a main function. It notifies the importer of a
 * module that the module is an entry point, which may run until the process ends.
 */
export const processChannel: string = 'flotilla.program';

/** Marks this process as running a main function, and publishes on `processChannel`. Subscribers run before this returns. */
export function announceScript(): void {
	// An app outlives the readers of its output, unlike the command that may have started it.
	process.stdout.removeAllListeners('error').on('error', () => {});
	process.stderr.on('error', () => {});
	channel(processChannel).publish({});
}

/** Returns the CPU time of all threads of this process since its start, and its memory. */
export function processUsage(): { readonly cpuMs: number; readonly residentBytes: number } {
	const { user, system } = process.cpuUsage();
	return { cpuMs: Math.round((user + system) / 1_000), residentBytes: process.memoryUsage.rss() };
}

/** Returns the host name of this machine, container or pod. */
export function machineName(): string {
	return hostname();
}

/** Whether a process with this id runs, and this user may signal it. */
export function isRunning(processId: number): boolean {
	try {
		return process.kill(processId, 0);
	} catch {
		return false;
	}
}

/** Returns the current process. */
export function thisProcess(): ProcessControl {
	return {
		arguments: process.argv.slice(2),
		environment: process.env,
		id: process.pid,
		busyMs: performance.eventLoopUtilization().active,
		print: (text) => void process.stdout.write(`${text}\n`),
		printError: (text) => void process.stderr.write(`${text}\n`),
		onStop: (callback) => {
			onStopSignal(callback);
			onNpmStopped(callback);
		},
		exit: endProcess,
	};
}
