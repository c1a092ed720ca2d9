import { z } from 'zod';
import { compareKeys, invalidCursor, type SortKey } from './page.ts';
import { type RunResult, SortKeySchema } from './route.ts';

/** The sort key of the last returned item of each source. A source that is unavailable keeps its position. */
export type Positions = ReadonlyMap<string, SortKey>;

const Cursor = z.tuple([z.string(), z.array(z.tuple([z.string(), SortKeySchema]))]);

export function encodeCursor(operation: string, positions: Positions): string {
	const bytes = new TextEncoder().encode(JSON.stringify([operation, [...positions]]));
	const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
	return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: the cursor is damaged, or belongs to another operation. */
export function decodeCursor(operation: string, cursor: string | undefined): Positions {
	if (cursor === undefined) return new Map();
	try {
		const binary = atob(cursor.replaceAll('-', '+').replaceAll('_', '/'));
		const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
		const [owner, positions] = Cursor.parse(JSON.parse(new TextDecoder().decode(bytes)));
		if (owner === operation) return new Map(positions);
	} catch {
		// Every kind of damage gets the same error.
	}
	throw invalidCursor();
}

/** The result of one source. */
export interface SourceResult extends RunResult {
	readonly id: string;
}

export interface MergedPage {
	readonly items: readonly object[];
	readonly positions: Positions;
	readonly hasMore: boolean;
}

/**
 * Merges the pages of several sources by sort key. It only ever takes the first remaining item of a source, so nothing is
 * skipped even if a database sorts text differently than JavaScript.
 */
export function mergePages(
	results: readonly SourceResult[],
	before: Positions,
	limit: number,
): MergedPage {
	const queues = results
		.toSorted((left, right) => compareKeys([left.id], [right.id]))
		.map((result) => ({ ...result, entries: [...result.entries] }));
	const positions = new Map(before);
	const items: object[] = [];
	while (items.length < limit) {
		const heads = queues.flatMap((queue) =>
			queue.entries[0] ? { queue, ...queue.entries[0] } : [],
		);
		if (heads.length === 0) break;
		const { queue, key, item } = heads.reduce((least, head) =>
			compareKeys(head.key, least.key) < 0 ? head : least,
		);
		queue.entries.shift();
		items.push(item);
		positions.set(queue.id, key);
		// The next item of this source is unknown, and may come before those of the others.
		if (queue.entries.length === 0 && queue.hasMore) break;
	}
	const hasMore = queues.some((queue) => queue.entries.length > 0 || queue.hasMore);
	return { items, positions, hasMore };
}
