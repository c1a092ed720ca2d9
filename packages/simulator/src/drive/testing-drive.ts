import type { ConsoleLine } from '../globals/run.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { type TestingProcess, testingKernel, testingProcess } from '../kernel/testing-kernel.ts';
import { type DriveEnd, type DriveFailure, type DriveOptions, drive } from './drive.ts';
import { uninterrupted } from './interruption.ts';

/** The wall clock of the test machines at virtual time 0: 2026-01-02T03:04:05.678Z. */
export const startMs = 1_767_323_045_678;

/**
 * Makes a process whose monotonic clock is 1 s ahead of virtual time, and whose wall clock is
 * `startMs`.
 */
export function machineProcess(
	kernel: Kernel,
	machine = 'orders-1',
	incarnation = 1,
): TestingProcess {
	return {
		...testingProcess(kernel, machine, incarnation),
		wallMs: () => startMs + kernel.nowMs,
		monotonicMs: () => 1_000 + kernel.nowMs,
	};
}

export interface Driven<T> {
	readonly end: DriveEnd;
	/** The result of `work`; `undefined` if it did not return. */
	readonly value: T | undefined;
	readonly kernel: Kernel;
	readonly lines: readonly ConsoleLine[];
}

/** Runs `work` as code of a process until it ends. */
export async function driveWork<T>(
	work: (kernel: Kernel, process: SimulatedProcess) => Promise<T> | T,
	options: DriveOptions & { readonly seed?: number } = {},
): Promise<Driven<T>> {
	const kernel = testingKernel({ seed: options.seed ?? 1 });
	const process = machineProcess(kernel);
	const lines: ConsoleLine[] = [];
	let done = false;
	let value: T | undefined;
	kernel.after(5, process, 'start', '', () => {
		void (async () => {
			value = await work(kernel, process);
			done = true;
		})();
	});
	const end = await drive(kernel, () => done, {
		onConsole: (line) => lines.push(line),
		...options,
	});
	return { end, value, kernel, lines };
}

/** Returns the result of `work`, which must succeed. */
export async function virtually<T>(
	work: (kernel: Kernel, process: SimulatedProcess) => Promise<T> | T,
	options: DriveOptions & { readonly seed?: number } = {},
): Promise<T> {
	const { end, value } = await driveWork(work, options);
	if (end.kind === 'failed') throw end.failure.error;
	if (end.kind === 'idle') throw new Error('nothing was left to happen');
	return value as T;
}

/** Returns the failure of a run in which a process executes `work`. */
export async function failureOf(
	work: (kernel: Kernel, process: SimulatedProcess) => unknown,
	options: DriveOptions = {},
): Promise<DriveFailure> {
	const end = await uninterrupted(async (patience) => {
		const driven = await driveWork(work, { ...options, patience });
		return driven.end.kind === 'interrupted' ? undefined : driven.end;
	});
	if (end.kind !== 'failed') throw new Error(`the run ended: ${end.kind}`);
	return end.failure;
}
