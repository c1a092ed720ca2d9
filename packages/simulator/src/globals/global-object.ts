import type { SimulatedProcess } from '../kernel/kernel.ts';
import { readTag } from '../kernel/tagged-url.ts';
import type { Patches } from './patch.ts';
import { inside } from './run.ts';
import { framesOfCaller } from './stacks.ts';

/**
 * Makes new properties of `globalThis` belong to the process that assigns them. Otherwise
 * `globalThis.cache ??= new Map()` would connect all machines of a run, and all runs of a thread.
 *
 * The properties are stored in the prototype of the global object, which is asked for properties
 * that the object lacks.
 */
export function patchGlobalObject(patches: Patches): void {
	const real = Object.getPrototypeOf(globalThis) as object;
	const virtual = new Proxy(real, {
		get(target, name, receiver) {
			const own = ownOf(name);
			return own === undefined ? Reflect.get(target, name, receiver) : own.get(name);
		},
		has: (target, name) => ownOf(name) !== undefined || Reflect.has(target, name),
		set(target, name, value, receiver) {
			const globals = storeFor();
			if (globals === undefined) return Reflect.set(target, name, value, receiver);
			globals.set(name, value);
			return true;
		},
	});
	Object.setPrototypeOf(globalThis, virtual);
	patches.onUndo(() => Object.setPrototypeOf(globalThis, real));
}

type Globals = Map<PropertyKey, unknown>;

const globalsOf = new WeakMap<SimulatedProcess, Globals>();

/**
 * Globals of apps that are loaded outside of a simulation, for inspection or for shared packages.
 */
const ofNobody: Globals = new Map();

/** Returns the globals of the process that contain the name. */
function ownOf(name: PropertyKey): Globals | undefined {
	const process = inside();
	const globals = process === undefined ? ofNobody : globalsOf.get(process);
	return globals?.has(name) ? globals : undefined;
}

function storeFor(): Globals | undefined {
	const process = inside();
	if (process === undefined) return isOfApp() ? ofNobody : undefined;
	return globalsOf.getOrInsertComputed(process, () => new Map());
}

/** Whether the assigning code was loaded for one incarnation. */
function isOfApp(): boolean {
	const [caller = ''] = framesOfCaller();
	const [file] = /(?:file|node):[^\s)]+/.exec(caller) ?? [];
	return readTag(file?.replace(/(?::\d+)+$/, '')) !== undefined;
}
