import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InDoubt } from './in-doubt.ts';
import { commitLimits } from './limits.ts';

const second = commitLimits.inDoubtPollIntervalMs;

test('a participant asks the coordinating instance after a while, and any other one if that is gone', () => {
	const doubts = new InDoubt();
	doubts.prepared('wallets/1', 'a', 0);
	assert.deepEqual(doubts.due(second - 1), []);
	assert.deepEqual(doubts.due(second), [{ transaction: 'wallets/1', instance: 'a' }]);
	assert.deepEqual(doubts.due(9 * second), [], 'it waits for the response');
	doubts.unresolved('wallets/1', 9 * second, false);
	assert.deepEqual(doubts.due(10 * second), [{ transaction: 'wallets/1', instance: 'a' }]);
	doubts.unresolved('wallets/1', 10 * second, true);
	assert.deepEqual(doubts.due(11 * second), [{ transaction: 'wallets/1', instance: undefined }]);
	doubts.ended('wallets/1');
	doubts.unresolved('wallets/1', 11 * second, true);
	assert.ok(doubts.isEmpty);
});

test('it wakes when the oldest question is due, not a whole interval after its last poll', () => {
	const doubts = new InDoubt();
	doubts.prepared('wallets/1', 'a', 100);
	doubts.prepared('wallets/2', 'a', 300);
	assert.equal(doubts.nextDueInMs(second), 100);
	doubts.due(second + 100);
	assert.equal(doubts.nextDueInMs(second + 100), 200);
	doubts.due(second + 300);
	assert.equal(doubts.nextDueInMs(second + 300), second);
});

test('it also asks about transactions that a process left behind, and forgets those that have ended', () => {
	const doubts = new InDoubt();
	doubts.prepared('wallets/1', 'a', 0);
	doubts.prepared('wallets/3', 'a', 7);
	assert.deepEqual(doubts.found(['wallets/2'], 7), ['wallets/1']);
	const asked = doubts.due(7 + second).map(({ transaction, instance }) => [transaction, instance]);
	assert.deepEqual(asked, [
		['wallets/3', 'a'],
		['wallets/2', undefined],
	]);
});

test('a transaction that waits too long is reported once', () => {
	const doubts = new InDoubt();
	doubts.found(['wallets/1'], 5);
	assert.deepEqual(doubts.overdue(commitLimits.inDoubtWarningMs), []);
	assert.deepEqual(doubts.overdue(commitLimits.inDoubtWarningMs + 5), ['wallets/1']);
	assert.deepEqual(doubts.overdue(commitLimits.inDoubtWarningMs + 6), []);
});
