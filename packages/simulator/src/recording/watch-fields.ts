import { inspect } from 'node:util';

/** Whether `watchFields` can change a value without its owner noticing. */
export function isWatchable(value: unknown): value is object {
	if (!(value instanceof Object) || Object.getPrototypeOf(value) !== Object.prototype) return false;
	return (
		Object.isExtensible(value) &&
		Object.values(Object.getOwnPropertyDescriptors(value)).every(
			({ configurable, writable }) => configurable && writable,
		)
	);
}

/** Turns the fields of an object into accessors that report each read. */
export function watchFields(object: object, onRead: (name: string) => void): void {
	Object.defineProperty(object, inspect.custom, { value: () => ({ ...object }) });
	for (const [name, given] of Object.entries(object)) {
		let value = given;
		Object.defineProperty(object, name, {
			get: () => {
				onRead(name);
				return value;
			},
			set: (next) => {
				if (Object.isFrozen(object))
					throw new TypeError(`Cannot assign to read only property '${name}'`);
				value = next;
			},
		});
	}
}
