import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { shrink } from './shrink.ts';

const upTo = (count: number): readonly number[] =>
	Array.from({ length: count }, (_, index) => index);

test('finds the few that matter among many', async () => {
	await fc.assert(
		fc.property(
			fc.integer({ min: 1, max: 60 }),
			fc.uniqueArray(fc.nat({ max: 59 }), { maxLength: 4 }),
			async (count, wanted) => {
				const needed = wanted.filter((item) => item < count);
				const fails = async (subset: readonly number[]): Promise<boolean> =>
					needed.every((item) => subset.includes(item));
				const found = await shrink(upTo(count), fails);
				assert.deepEqual(
					[...found].sort((left, right) => left - right),
					[...needed].sort((left, right) => left - right),
				);
			},
		),
		{ numRuns: 300 },
	);
});

test('needs nothing where nothing is needed', async () => {
	assert.deepEqual(await shrink(upTo(20), async () => true), []);
});
