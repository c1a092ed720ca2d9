import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RetryBudget } from './retry-budget.ts';

function taken(budget: RetryBudget, nowMs: number): number {
	let count = 0;
	while (budget.take(nowMs)) count++;
	return count;
}

test('a fifth of the calls may be retried, and always some', () => {
	const budget = new RetryBudget();
	assert.equal(taken(budget, 0), 100);
	for (let count = 0; count < 1_000; count++) budget.called(0);
	assert.equal(taken(budget, 0), 100, 'a fifth of 1,000 is 200');
	assert.equal(taken(budget, 9_999), 0);
	assert.equal(taken(budget, 10_000), 100, 'the window has passed');
});

test('retries of shed calls leave half of the budget', () => {
	const budget = new RetryBudget();
	while (budget.takeSpare(0));
	assert.equal(taken(budget, 0), 50);
});
