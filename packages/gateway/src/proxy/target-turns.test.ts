import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TargetTurns } from './target-turns.ts';

test('targets get turns in exact proportion to their weights, evenly spread', () => {
	const turns = new TargetTurns({ old: 95, new: 5, off: 0 });
	for (let round = 0; round < 20; round++) {
		const chosen = Array.from({ length: 20 }, () => turns.next());
		assert.equal(chosen.filter((one) => one === 'new').length, 1);
		assert.ok(!chosen.includes('off'));
	}
	assert.deepEqual(turns.origins, ['old', 'new']);
});

test('the candidates share the turns of the other targets by their weights', () => {
	const turns = new TargetTurns({ down: 90, big: 3, small: 1 });
	const chosen = Array.from({ length: 4 }, () => turns.next(['big', 'small']));
	assert.deepEqual(chosen.toSorted(), ['big', 'big', 'big', 'small']);
});
