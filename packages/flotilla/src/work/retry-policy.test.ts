import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ErrorCode, errorTable } from '../errors/error-table.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import {
	notStarted,
	problemOfRetryPolicy,
	type RetryPolicy,
	retryDelayMs,
	storablePolicy,
	withDefaults,
} from './retry-policy.ts';

const defaults = { maxAttempts: 5, initialDelayMs: 100, maxDelayMs: 500, jitter: 0 };

function delays(policy: RetryPolicy, error: unknown = new Error('no')): (number | undefined)[] {
	return [1, 2, 3, 4, 5].map((attempts) =>
		retryDelayMs(withDefaults(policy, defaults), { attempts, error }, () => 0.5),
	);
}

test('delays double up to their maximum, until the attempts are used up', () => {
	assert.deepEqual(delays({}), [100, 200, 400, 500, undefined]);
	assert.deepEqual(delays({ maxAttempts: Infinity, jitter: 1 }), [50, 100, 200, 250, 250]);
	assert.equal(delays({ maxAttempts: 1 })[0], undefined);
});

test('the default maximum does not shorten a given initial delay', () => {
	assert.equal(delays({ initialDelayMs: 60_000 })[0], 60_000);
});

test('crashes lengthen the delay, and the last one fails the work under any policy', () => {
	const crash = (crashes: number, isFinal: boolean) =>
		new FlotillaError('FLOTILLA_WORK_CRASHED', 'Crashed.', { details: { crashes, isFinal } });
	assert.equal(delays({}, crash(3, false))[0], 16_000);
	assert.equal(delays({ maxAttempts: Infinity }, crash(4, true))[0], undefined);
	assert.equal(delays({ maxAttempts: 1 }, crash(1, false))[0], 1_000);
});

test('an attempt that did not start never fails the work', () => {
	assert.equal(delays({ maxAttempts: 1 }, notStarted('a reason.'))[4], 500);
});

test('only errors that each retry would get again fail the work at once, also as a cause', () => {
	const isFinal = (code: ErrorCode) => {
		const cause = new FlotillaError(code, 'It failed.');
		return delays({}, new Error('wrapped', { cause }))[0] === undefined;
	};
	assert.deepEqual((Object.keys(errorTable) as ErrorCode[]).filter(isFinal).sort(), [
		'FLOTILLA_EXTERNAL_IN_DOUBT',
		'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED',
		'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
		'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
		'FLOTILLA_NONDETERMINISTIC_RETRY',
		'FLOTILLA_RESULT_ERASED',
		'FLOTILLA_SAGA_COMPENSATED',
		'FLOTILLA_SAGA_TERMINATED',
	]);
});

test('unlimited attempts survive JSON', () => {
	const stored = JSON.parse(JSON.stringify(storablePolicy({ maxAttempts: Infinity })));
	assert.equal(problemOfRetryPolicy(stored), undefined);
	assert.equal(delays(stored)[4], 500);
});

test('an invalid policy is explained', () => {
	const problems: readonly [unknown, RegExp][] = [
		[3, /must be an object/],
		[null, /must be an object/],
		[{ maxAttemps: 3 }, /no option `maxAttemps`; the nearest is `maxAttempts`/],
		[{ maxAttempts: 0 }, /is 0, but must be a whole number from 1/],
		[{ maxAttempts: '3' }, /of type string/],
		[{ initialDelayMs: Number.NaN }, /1 ms to 24 hours/],
		[{ maxDelayMs: 2 ** 31 }, /1 ms to 24 hours/],
		[{ jitter: 2 }, /0 to 1/],
		[{ initialDelayMs: 10, maxDelayMs: 5 }, /longer than/],
	];
	for (const [policy, problem] of problems)
		assert.match(String(problemOfRetryPolicy(policy)), problem);
});
