import { FlotillaError } from 'flotilla';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import type { Callable, Patches } from './patch.ts';
import { currentRun, inside } from './run.ts';
import { framesOfCaller } from './stacks.ts';

/**
 * Reports that code of a process tried to use the real world, which fails the run.
 *
 * @returns The error to throw into that code, if possible.
 */
export function reportEscape(
	process: SimulatedProcess,
	name: string,
	remedy: string,
): FlotillaError {
	const { kernel, onEscape } = currentRun();
	const { machine } = process;
	const { nowMs: atMs } = kernel;
	const error = new FlotillaError(
		'FLOTILLA_SIM_ESCAPE',
		`${machine} used ${name} at ${atMs} ms of virtual time. ${remedy}`,
		{ details: { machine, atMs, name } },
	);
	Error.captureStackTrace(error, reportEscape);
	onEscape({ name, remedy, machine, atMs, error });
	return error;
}

/**
 * Makes a function or class throw when code of a process uses it.
 *
 * @param options.isOpenToNode Whether Node may call it at any time, as when it prepares an internal on its first use.
 */
export function reject(
	patches: Patches,
	target: object,
	key: PropertyKey,
	name: string,
	remedy: string,
	{ isOpenToNode = false }: { readonly isOpenToNode?: boolean | undefined } = {},
): void {
	const original = (target as Record<PropertyKey, unknown>)[key];
	if (typeof original !== 'function') return;
	const check = (): void => {
		const process = inside();
		if (process === undefined) return;
		const frames = framesOfNode();
		if (isOpenToNode ? isPreparing(frames) : isLoading(frames)) return;
		throw reportEscape(process, name, remedy);
	};
	patches.value(
		target,
		key,
		new Proxy(original as Callable, {
			apply(called, self, args) {
				check();
				return Reflect.apply(called, self, args);
			},
			construct(called, args, newTarget) {
				check();
				return Reflect.construct(called, args, newTarget) as object;
			},
		}),
	);
}

/** Makes a member throw when code of a process reads it. */
export function rejectMember(
	patches: Patches,
	target: object,
	key: string,
	name: string,
	remedy: string,
): void {
	patches.getter(target, key, (process) => {
		throw reportEscape(process, name, remedy);
	});
}

/** The frames of Node between the patched function and other code. */
function framesOfNode(): readonly string[] {
	const frames = framesOfCaller();
	const end = frames.findIndex((frame) => !/\(node:|at node:/.test(frame));
	return end === -1 ? frames : frames.slice(0, end);
}

/** Whether Node makes the call in order to load a module, be it one of its own, or a source map. */
function isLoading(frames: readonly string[]): boolean {
	return frames.some((frame) =>
		/node:internal\/(?:modules\/|bootstrap\/realm|source_map\/)/.test(frame),
	);
}

/** Whether an internal of Node needs the result itself. Events and promises only pass a call of the app on. */
function isPreparing(frames: readonly string[]): boolean {
	return isLoading(frames) || (frames.length > 0 && !PASSES_ON.test(frames[0] as string));
}

const PASSES_ON =
	/node:(?:events|async_hooks|internal\/(?:process|async_local_storage|event_target))\b|new Promise/;
