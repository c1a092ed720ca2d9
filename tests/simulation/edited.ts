import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

export type Edit = readonly [original: string, replacement: string];

/** Returns the `replacements` of a simulation in which pieces of one file are replaced, wherever they occur. */
export function edited(url: string, edits: readonly Edit[]): ReadonlyMap<string, string> {
	const source = edits.reduce(
		(text, [original, replacement]) => {
			assert.ok(text.includes(original), original);
			return text.replaceAll(original, () => replacement);
		},
		readFileSync(new URL(url), 'utf8'),
	);
	return new Map([[url, source]]);
}
