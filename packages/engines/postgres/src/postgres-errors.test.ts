import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresError } from './postgres-errors.ts';

test('the error names the setting when a server cannot prepare transactions', () => {
	// The response of PostgreSQL 15 with its default settings.
	const result = {
		severity: 'ERROR',
		code: '55000',
		message: 'prepared transactions are disabled',
		hint: 'Set max_prepared_transactions to a nonzero value.',
	};
	const { code, effect, message } = postgresError('orders', result);
	assert.deepEqual([code, effect], ['FLOTILLA_CONFIGURATION', 'none']);
	assert.match(message, /'max_prepared_transactions' of the PostgreSQL server is 0/);
});

test('a server without a free connection is distinguished from one that is unavailable', () => {
	const result = { severity: 'FATAL', code: '53300', message: 'sorry, too many clients already' };
	const { code, message, details } = postgresError('orders', result);
	assert.deepEqual([code, details], ['FLOTILLA_DATABASE_UNAVAILABLE', { isCrowded: true }]);
	assert.match(message, /too many clients already.*max_connections/);
});

test('a transaction that timed out waiting for a lock is not retried', () => {
	const message = 'canceling statement due to lock timeout';
	const result = { severity: 'ERROR', code: '55P03', message };
	const { code, effect, details } = postgresError('orders', result);
	assert.deepEqual([code, effect], ['FLOTILLA_DATABASE_CONTENTION', 'none']);
	assert.deepEqual(details, { isLocked: true });
});
