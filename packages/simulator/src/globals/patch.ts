import type { SimulatedProcess } from '../kernel/kernel.ts';
import { inside } from './run.ts';

/** A function with unknown arguments. */
export type Callable = (...args: unknown[]) => unknown;

/** Runs in place of a function. `original` calls that function with `args`, which may be changed before. */
type VirtualFunction = (
	process: SimulatedProcess,
	args: unknown[],
	original: () => unknown,
	self: unknown,
) => unknown;

/** Replaces members of objects, and restores them. */
export class Patches {
	readonly #undo: (() => void)[] = [];

	/** Replaces a member or getter by a value. Does nothing if the member is absent. */
	value(target: object, name: PropertyKey, value: unknown): void {
		this.#define(target, name, (old) => ({
			value,
			writable: true,
			configurable: true,
			enumerable: old.enumerable ?? false,
		}));
	}

	/** Replaces a member by a getter for code of processes. Other code gets the original. */
	getter(
		target: object,
		name: PropertyKey,
		get: (process: SimulatedProcess, original: () => unknown) => unknown,
	): void {
		this.#define(target, name, (old) => {
			let value: unknown = old.value;
			return {
				get(this: unknown) {
					const original = (): unknown => (old.get === undefined ? value : old.get.call(this));
					const process = inside();
					return process === undefined ? original() : get(process, original);
				},
				set(this: unknown, assigned: unknown) {
					if (old.set !== undefined) old.set.call(this, assigned);
					else if (old.writable === true) value = assigned;
				},
				configurable: true,
				enumerable: old.enumerable ?? false,
			};
		});
	}

	/** Replaces a function by the result of `make`, and keeps its members. */
	method(target: object, name: PropertyKey, make: (original: Callable) => Callable): void {
		const original = (target as Record<PropertyKey, unknown>)[name];
		if (typeof original !== 'function') return;
		const replacement = make(original as Callable);
		for (const key of Reflect.ownKeys(original)) {
			const own = Object.getOwnPropertyDescriptor(original, key) as PropertyDescriptor;
			if (key !== 'prototype') Object.defineProperty(replacement, key, own);
		}
		this.value(target, name, replacement);
	}

	/** Replaces a function for code of processes. Other code gets the original. */
	virtual(target: object, name: PropertyKey, virtual: VirtualFunction): void {
		this.method(
			target,
			name,
			(original) =>
				function (this: unknown, ...args: unknown[]) {
					const process = inside();
					if (process === undefined) return Reflect.apply(original, this, args);
					return virtual(process, args, () => Reflect.apply(original, this, args), this);
				},
		);
	}

	/** Adds a function that undoes another kind of change. */
	onUndo(undo: () => void): void {
		this.#undo.push(undo);
	}

	/** Restores everything in reverse order. */
	undo(): void {
		for (const undo of this.#undo.splice(0).reverse()) undo();
	}

	#define(
		target: object,
		name: PropertyKey,
		make: (old: PropertyDescriptor) => PropertyDescriptor,
	): void {
		const own = Object.getOwnPropertyDescriptor(target, name);
		const old = own ?? inherited(target, name);
		if (old === undefined || own?.configurable === false) return;
		Object.defineProperty(target, name, make(old));
		this.#undo.push(() => {
			if (own === undefined) Reflect.deleteProperty(target, name);
			else Object.defineProperty(target, name, own);
		});
	}
}

function inherited(target: object, name: PropertyKey): PropertyDescriptor | undefined {
	let holder: object | null = Object.getPrototypeOf(target);
	while (holder !== null) {
		const found = Object.getOwnPropertyDescriptor(holder, name);
		if (found !== undefined) return found;
		holder = Object.getPrototypeOf(holder);
	}
	return undefined;
}
