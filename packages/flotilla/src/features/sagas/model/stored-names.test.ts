import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
	compensationOf,
	earlierNameOf,
	partNameOf,
	sagaStateOf,
	stepStateOf,
} from './stored-names.ts';

test('a compensation keeps the idempotency keys of earlier releases', () => {
	assert.equal(earlierNameOf(compensationOf('charge')), 'charge undo');
	assert.equal(partNameOf(compensationOf('charge')), 'charge compensate');
});

test('stored states get their public names', () => {
	assert.equal(sagaStateOf('undoing'), 'compensating');
	assert.equal(sagaStateOf('blocked'), 'failed');
	assert.equal(stepStateOf('refused'), 'rejected');
	assert.equal(stepStateOf('undone'), 'compensated');
});
