import { pointerSegment } from '../../contract/json-value.ts';

/** A difference between two states. `before` is absent for an added value, `after` for a removed one. */
export interface StateChange {
	/** A JSON Pointer (RFC 6901), such as `/lines/0/quantity`. */
	readonly path: string;
	readonly before?: unknown;
	readonly after?: unknown;
}

/** Compares two JSON values. Compares arrays index by index. */
export function stateChanges(before: unknown, after: unknown, path = ''): readonly StateChange[] {
	if (before === after) return [];
	if (!isNested(before) || !isNested(after) || Array.isArray(before) !== Array.isArray(after)) {
		return [
			{ path, ...(before !== undefined && { before }), ...(after !== undefined && { after }) },
		];
	}
	const [old, now] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
	return [...new Set([...old.keys(), ...now.keys()])].flatMap((key) =>
		stateChanges(old.get(key), now.get(key), `${path}/${pointerSegment(key)}`),
	);
}

function isNested(value: unknown): value is object {
	return typeof value === 'object' && value !== null;
}
