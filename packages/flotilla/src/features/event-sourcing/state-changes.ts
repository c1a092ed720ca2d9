import { pointerSegment } from '../../contract/json-value.ts';

/** A difference between two states. `before` is absent for an added value, `after` for a removed one. */
export interface StateChange {
	/** A JSON Pointer (RFC 6901), such as `/lines/0/quantity`. */
	readonly path: string;
	readonly before?: unknown;
	readonly after?: unknown;
}

/** Compares two JSON values. Compares arrays index by index. */
export function stateChanges(before: unknown, after: unknown): readonly StateChange[] {
	const changes: StateChange[] = [];
	// An event changes few parts of a state, so only those get a path.
	const keys: string[] = [];
	function compare(before: unknown, after: unknown): void {
		if (before === after) return;
		if (!isNested(before) || !isNested(after) || Array.isArray(before) !== Array.isArray(after)) {
			const path = keys.map((key) => `/${pointerSegment(key)}`).join('');
			changes.push({
				path,
				...(before !== undefined && { before }),
				...(after !== undefined && { after }),
			});
			return;
		}
		for (const key of Object.keys(before))
			compareAt(key, before[key], Object.hasOwn(after, key) ? after[key] : undefined);
		for (const key of Object.keys(after))
			if (!Object.hasOwn(before, key)) compareAt(key, undefined, after[key]);
	}
	function compareAt(key: string, before: unknown, after: unknown): void {
		keys.push(key);
		compare(before, after);
		keys.pop();
	}
	compare(before, after);
	return changes;
}

function isNested(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === 'object' && value !== null;
}
