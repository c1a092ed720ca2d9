// Files that a module reads while it loads, such as SQL or templates, are as constant as its own source.

import fs from 'node:fs';
import { resolve } from 'node:path';
import { runningProcess, runOutside, type SimulatedProcess } from '../kernel/kernel.ts';
import type { Callable, Patches } from './patch.ts';
import { framesOfCaller } from './stacks.ts';

const loading = new WeakSet<SimulatedProcess>();

/** Lets the running process read files, until the result is disposed. */
export function allowSourceFiles(): Disposable {
	const process = runningProcess();
	if (process !== undefined) loading.add(process);
	return { [Symbol.dispose]: () => void (process && loading.delete(process)) };
}

/** The frames from which Node runs the top of a module. An `async` frame only waits for one. */
const EVALUATION = /^\s+at (?:ModuleJob(?:Sync)?\.run(?:Sync)?|Module\._compile) \(node:/;

/** A dynamic import shares its process with running handlers, so only the stack separates its code from theirs. */
function isLoading(process: SimulatedProcess): boolean {
	return loading.has(process) || framesOfCaller().some((frame) => EVALUATION.test(frame));
}

/** Call it after `forbid`, which rejects the same functions at all other times. */
export function patchSourceFiles(patches: Patches): void {
	const mayRead = (process: SimulatedProcess, [path, options]: readonly unknown[]): boolean =>
		isLoading(process) &&
		isOrdinary(path) &&
		((options as { readonly flag?: unknown })?.flag ?? 'r') === 'r';
	for (const name of ['readFileSync', 'readdirSync', 'existsSync', 'statSync']) {
		patches.virtual(fs, name, (process, args, original) =>
			mayRead(process, args) ? runOutside(original) : original(),
		);
	}
	for (const name of ['readFile', 'readdir'] as const) {
		// A real asynchronous read would end in real time.
		const read = fs[`${name}Sync`] as Callable;
		patches.virtual(fs.promises, name, (process, args, original) =>
			mayRead(process, args) ? Promise.try(read, ...args) : original(),
		);
	}
}

/** A descriptor, a device and the files of the kernel change by themselves. */
function isOrdinary(path: unknown): boolean {
	if (typeof path !== 'string' && !(path instanceof URL)) return false;
	const absolute = typeof path === 'string' ? resolve(path) : path.pathname;
	return !/^\/(?:proc|sys|dev(?!\/shm\/))\//.test(absolute);
}
