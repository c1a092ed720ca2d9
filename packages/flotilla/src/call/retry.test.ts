import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type FailedAttempt, mayRetry } from './retry.ts';

const first: FailedAttempt = {
	code: 'FLOTILLA_UNAVAILABLE',
	attempts: 1,
	attemptsMax: 3,
	remainingMs: 100,
	waitMs: 10,
	hasResponse: false,
	isNested: false,
};

test('a call without a response is retried as long as its caller waits', () => {
	const table: readonly (readonly [Partial<FailedAttempt>, boolean])[] = [
		[{}, true],
		[{ code: 'FLOTILLA_CONNECTION_LOST' }, true],
		[{ code: 'FLOTILLA_DATABASE_UNAVAILABLE' }, true],
		[{ code: 'FLOTILLA_COMMIT_UNKNOWN' }, true],
		[{ code: 'FLOTILLA_OVERLOADED' }, false],
		[{ code: 'FLOTILLA_HANDLER_FAILED' }, false],
		[{ code: 'FLOTILLA_DEADLINE_EXCEEDED' }, false],
		[{ attempts: 2 }, true],
		[{ attempts: 3 }, false],
		[{ remainingMs: 10 }, false],
		[{ remainingMs: Number.POSITIVE_INFINITY }, true],
		[{ hasResponse: true }, false],
		[{ isNested: true }, false],
	];
	for (const [change, expected] of table) {
		assert.equal(mayRetry({ ...first, ...change }), expected, JSON.stringify(change));
	}
});
