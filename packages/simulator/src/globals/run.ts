import type { FlotillaError } from 'flotilla';
import { type Kernel, runningProcess, type SimulatedProcess } from '../kernel/kernel.ts';

/** An attempt of a simulated process to use the real world. */
export interface Escape {
	/** The function that it used, such as `fetch` or `node:fs readFile`. */
	readonly name: string;
	/** The allowed alternative, as a sentence. */
	readonly remedy: string;
	readonly machine: string;
	/** Virtual time. */
	readonly atMs: number;
	/** `FLOTILLA_SIM_ESCAPE`, with the stack of the offending code. */
	readonly error: FlotillaError;
}

/** Console output of a simulated process. */
export interface ConsoleLine {
	readonly machine: string;
	/** The method of `console`, such as `warn`, or `stdout` or `stderr`. */
	readonly method: string;
	readonly text: string;
	/** Virtual time. */
	readonly atMs: number;
}

/**
 * Implements `fetch` for a process.
 *
 * @param body That of the request, if the process has given it as text or as a form.
 * @param site The stack with which another client has begun the request.
 */
export type FetchAs = (
	process: SimulatedProcess,
	request: Request,
	body?: string,
	site?: { readonly stack?: string },
) => Promise<Response>;

/** The current run, for the patched globals. */
export interface Run {
	readonly kernel: Kernel;
	/** Called immediately, because the code may catch the error that it gets. */
	readonly onEscape: (escaped: Escape) => void;
	readonly onConsole: (line: ConsoleLine) => void;
	/** Implements `fetch` for processes; absent if there are no servers to reach. */
	readonly fetch: FetchAs | undefined;
	/** Called when a callback of a process throws and no code awaits it. */
	readonly onUncaught: (error: unknown) => void;
}

/** Only one run per thread at a time, because the globals belong to the thread. */
let current: Run | undefined;

export function enterRun(run: Run): void {
	if (current !== undefined) throw new TypeError('Another run is being driven in this thread.');
	current = run;
}

export function leaveRun(): void {
	current = undefined;
}

/** Returns the current run. */
export function currentRun(): Run {
	if (current === undefined) throw new TypeError('No run is being driven.');
	return current;
}

/**
 * Returns the process whose code is running; `undefined` for other code, which gets the original
 * functions. That includes callbacks of an earlier run, such as for a file that it was reading.
 */
export function inside(): SimulatedProcess | undefined {
	if (current === undefined) return undefined;
	const process = runningProcess();
	return process?.kernel === current.kernel ? process : undefined;
}
