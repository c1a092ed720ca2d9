import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compensationOf, earlierNameOf, partNameOf } from './step-parts.ts';

test('a compensation keeps the idempotency keys of earlier releases', () => {
	assert.equal(compensationOf('charge'), 'flotilla:undo charge');
	assert.equal(earlierNameOf(compensationOf('charge')), 'charge undo');
	assert.equal(partNameOf(compensationOf('charge')), 'charge compensate');
});
