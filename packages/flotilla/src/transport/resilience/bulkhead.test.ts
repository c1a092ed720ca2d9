import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Bulkhead } from './bulkhead.ts';

test('calls beyond the bound are rejected, and background calls beyond half of it', () => {
	const bulkhead = new Bulkhead(4);
	assert.deepEqual(
		[1, 2, 3].map(() => bulkhead.enter('background')),
		[true, true, false],
	);
	assert.deepEqual(
		[1, 2, 3].map(() => bulkhead.enter('normal')),
		[true, true, false],
	);
	bulkhead.leave();
	assert.ok(!bulkhead.enter('background'));
	assert.ok(bulkhead.enter('normal'));
});

test('one client leaves a quarter to the others, and gets its places back', () => {
	const bulkhead = new Bulkhead(100);
	const fill = (client: string): (() => void)[] => {
		const ends = [];
		while (bulkhead.enter('normal')) {
			const release = bulkhead.isContended ? bulkhead.claim(client) : () => {};
			if (release === undefined) break;
			ends.push(release);
		}
		bulkhead.leave();
		return ends;
	};
	const [first, second] = [fill('flood'), fill('calm')];
	assert.deepEqual([first.length, second.length], [76, 12]);
	for (const release of [...first, ...second]) {
		release();
		bulkhead.leave();
	}
	assert.equal(fill('flood').length, 76);
});
