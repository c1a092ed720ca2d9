import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decodeCursor, encodeCursor, mergePages } from './cursor.ts';

test('pages over several sources yield every item once, whatever the order and the page size of each source', async () => {
	const source = fc.record({
		keys: fc.uniqueArray(fc.string({ unit: fc.constantFrom('a', 'B', '/', 'ä', '😀') })),
		most: fc.integer({ min: 1, max: 4 }),
	});
	await fc.assert(
		fc.property(
			fc.array(source, { maxLength: 4 }),
			fc.integer({ min: 1, max: 5 }),
			(sources, limit) => {
				const seen: object[] = [];
				let cursor: string | undefined;
				for (let hasMore = true; hasMore;) {
					const before = decodeCursor('a/list', cursor);
					const results = sources.map(({ keys, most }, index) => {
						const id = String(index);
						const rest = keys.slice(keys.indexOf(String(before.get(id)?.[0])) + 1);
						const entries = rest
							.slice(0, most)
							.map((key) => ({ key: [key], item: { index, key } }));
						return { id, entries, hasMore: rest.length > most };
					});
					const page = mergePages(results, before, limit);
					assert.ok(page.items.length <= limit);
					seen.push(...page.items);
					[cursor, hasMore] = [encodeCursor('a/list', page.positions), page.hasMore];
				}
				for (const [index, { keys }] of sources.entries()) {
					assert.deepEqual(
						seen.filter((item) => 'index' in item && item.index === index),
						keys.map((key) => ({ index, key })),
					);
				}
			},
		),
	);
});

test('a damaged cursor, and that of another list, are rejected', () => {
	const cursor = encodeCursor('jobs/list', new Map([['shop/orders', ['7']]]));
	for (const wrong of ['', '!', cursor.slice(0, -4), encodeCursor('sagas/list', new Map())]) {
		assert.throws(() => decodeCursor('jobs/list', wrong), { code: 'FLOTILLA_INPUT_INVALID' });
	}
});
