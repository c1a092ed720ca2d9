import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FlotillaError } from 'flotilla';
import { DeclaredError } from 'flotilla/client';
import { failureOf } from './failure.ts';

test('invalid fields are named, each with its first problem', () => {
	const issues = [
		{ path: '/email', message: 'must be an address' },
		{ path: '/email', message: 'is too long' },
		{ path: '/lines/0/sku', message: 'is odd' },
	];
	const error = new FlotillaError('FLOTILLA_INPUT_INVALID', 'No.', {
		details: { issues, requestId: 'r-1' },
	});
	const { kind, fields, requestId } = failureOf(error);
	assert.equal(kind, 'rejected');
	assert.equal(requestId, 'r-1');
	assert.deepEqual(fields, { email: 'must be an address', lines: 'is odd' });
});

test('every error becomes words for customers, with its request if there was one', () => {
	const kindOf = (error: unknown): string => failureOf(error).kind;
	const details = { requestId: 'r-2' };
	assert.equal(kindOf(new FlotillaError('FLOTILLA_CONNECTION_LOST', 'Gone.')), 'unavailable');
	assert.equal(kindOf(new FlotillaError('FLOTILLA_UNAUTHENTICATED', 'No.')), 'rejected');
	assert.equal(kindOf(new DeclaredError('orders@1/get', 'notFound', { id: '7' })), 'rejected');
	assert.equal(kindOf(new DeclaredError('orders@1/cancel', 'notCancellable', {})), 'rejected');
	assert.equal(kindOf(new FlotillaError('FLOTILLA_RATE_LIMITED', 'Later.')), 'busy');
	assert.equal(kindOf(new TypeError('a bug of this page')), 'broken');
	const bug = failureOf(new FlotillaError('FLOTILLA_HANDLER_FAILED', 'Oh.', { details }));
	assert.equal(bug.kind, 'broken');
	assert.equal(bug.requestId, 'r-2');
	assert.doesNotMatch(bug.text, /FLOTILLA/);
});
