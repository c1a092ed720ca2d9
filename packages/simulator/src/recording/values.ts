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

/** Whether the name of a column suggests that it has the state of its row. */
export function isStateColumn(name: string): boolean {
	return /status|state|stage|phase/i.test(name);
}

/** Whether the name of a column suggests an optimistic lock. */
export function isVersion(name: string): boolean {
	return /version|revision|^rev$/.test(name);
}

const CANCELLED =
	/^(?:cancell?ed|void(?:ed)?|deleted|removed|revoked|withdrawn|terminated|aborted|refunded|rejected|closed|archived|purged|expired|erased|anonymi[sz]ed|redacted)$/i;

/** Whether a state has one of the usual names for the end of a row's life. */
export function isCancelled(state: string): boolean {
	return CANCELLED.test(state);
}

const CALLED_OFF =
	/^(?:\w+[_-])?(?:rejected|declined|denied|failed|aborted|abandoned|cancell?ed|void(?:ed)?|revoked|withdrawn|dropped|expired|lapsed|timed[_ -]?out)$/i;

/** Whether a state says that something has ended without taking place. */
export function isCalledOff(state: string): boolean {
	return CALLED_OFF.test(state);
}

const DENIED = /forbid|unauthori|denied|permi|not_?(?:allowed|owner|your|assign|author|member)/i;

/** Whether the name of an error says that the caller lacks a permission. */
export function isDenial(code: string): boolean {
	return DENIED.test(code);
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
