/** Larger numbers are times. */
const QUANTITY_MAX = 1e9;

/** Results may be cyclic. */
const DEPTH_MAX = 6;

/** Whether a value is a number that counts or measures something. */
export function isQuantity(value: unknown): value is number {
	return typeof value === 'number' && Math.abs(value) < QUANTITY_MAX;
}

/** Whether a value is one of a few, such as a status. Times, amounts and ids have digits. */
export function isState(value: unknown): boolean {
	return (
		value === null || typeof value === 'boolean' || (typeof value === 'string' && !/\d/.test(value))
	);
}

/** Returns a value and the objects in it, as far as they are objects or lists. */
export function objectsIn(value: unknown, depth = 0): readonly object[] {
	if (typeof value !== 'object' || value === null) return [];
	if (depth > DEPTH_MAX || ArrayBuffer.isView(value)) return [];
	return [value, ...Object.values(value).flatMap((member) => objectsIn(member, depth + 1))];
}

/** Returns the primitives in a value, except `undefined`. */
export function scalarsIn(value: unknown, depth = 0): readonly unknown[] {
	if (value === undefined || depth > DEPTH_MAX || ArrayBuffer.isView(value)) return [];
	if (typeof value !== 'object' || value === null) return [value];
	return Object.values(value).flatMap((member) => scalarsIn(member, depth + 1));
}
