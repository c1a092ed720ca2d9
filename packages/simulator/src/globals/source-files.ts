// Files that a module reads while it loads, such as SQL or templates, are as constant as its own source.

import fs from 'node:fs';
import { resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { runningProcess, runOutside, type SimulatedProcess } from '../kernel/kernel.ts';
import { reportEscape } from './escape.ts';
import type { Callable, Patches } from './patch.ts';
import { SETTINGS } from './process-info.ts';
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

/** Functions that only read. Each has a synchronous form, and one in `node:fs/promises`. */
const READS = ['readFile', 'readdir', 'realpath', 'readlink', 'access', 'stat', 'lstat'] as const;

/** Call it after `forbid`, which rejects the same functions at all other times. */
export function patchSourceFiles(patches: Patches): void {
	for (const name of [...READS, 'exists']) {
		patches.virtual(fs, `${name}Sync`, (process, args, original) => {
			if (!mayRead(process, args)) return original();
			const result = runOutside(original);
			return name.endsWith('stat') ? withoutTimes(result as object | undefined) : result;
		});
	}
	for (const name of READS) {
		// A real asynchronous read would end in real time.
		const read = fs[`${name}Sync`] as Callable;
		patches.virtual(fs.promises, name, (process, args, original) =>
			mayRead(process, args) ? Promise.try(read, ...args) : original(),
		);
	}
	patchGlob(patches);
	patchEnvFile(patches);
}

function patchGlob(patches: Patches): void {
	patches.virtual(fs, 'globSync', (process, args, original) =>
		mayGlob(process, args) ? runOutside(original) : original(),
	);
	const glob = fs.globSync as Callable;
	patches.virtual(fs.promises, 'glob', (process, args, original) =>
		mayGlob(process, args) ? asynchronously(glob(...args) as unknown[]) : original(),
	);
}

async function* asynchronously(items: readonly unknown[]): AsyncGenerator<unknown> {
	yield* items;
}

/**
 * The app was first loaded outside of any process, which has set the variables of its file. Setting
 * another one is an escape, like each write to `process.env`.
 */
function patchEnvFile(patches: Patches): void {
	patches.virtual(process, 'loadEnvFile', (machine, [path = '.env']) => {
		if (!mayRead(machine, [path])) throw reportEscape(machine, 'process.loadEnvFile', SETTINGS);
		const variables = parseEnv(fs.readFileSync(path as string, 'utf8'));
		for (const [name, value] of Object.entries(variables)) process.env[name] ??= value;
	});
}

function mayRead(process: SimulatedProcess, [path, options]: readonly unknown[]): boolean {
	const flag = (options as { readonly flag?: unknown })?.flag ?? 'r';
	return flag === 'r' && isOrdinary(path) && isLoading(process);
}

function mayGlob(process: SimulatedProcess, [patterns, options]: readonly unknown[]): boolean {
	const cwd = (options as { readonly cwd?: string | URL })?.cwd ?? '.';
	const directory = cwd instanceof URL ? cwd.pathname : cwd;
	return [patterns]
		.flat()
		.every((one) => mayRead(process, [absolutePathOf(directory, String(one))]));
}

/** Sets the times of a file to 0, because each checkout has others. Node derives the dates from these numbers on first use. */
function withoutTimes(stats: object | undefined): object | undefined {
	if (stats === undefined) return undefined;
	for (const key of Reflect.ownKeys(stats)) {
		if (!/time[MN]s/.test(String(key))) continue;
		Reflect.set(stats, key, typeof Reflect.get(stats, key) === 'bigint' ? 0n : 0);
	}
	return stats;
}

/** A descriptor, a device and the files of the kernel change by themselves. */
function isOrdinary(path: unknown): boolean {
	if (typeof path !== 'string' && !(path instanceof URL)) return false;
	const absolute = typeof path === 'string' ? absolutePathOf(path) : path.pathname;
	return !/^\/(?:proc|sys|dev(?!\/shm\/))(?:\/|$)/.test(absolute);
}

/** Reads start at the real working directory, which a process does not see. */
function absolutePathOf(...parts: readonly string[]): string {
	return runOutside(() => resolve(...parts));
}
