import assert from 'node:assert/strict';
import { test } from 'node:test';
import { problemOf } from '../problem.ts';
import { messageType } from './message-type.ts';
import { statusOf } from './status.ts';

test('an error whose recorded data no longer fits its type is reported without it', () => {
	const data = { type: messageType('Short', { 1: ['left', 'int64'] }), value: { left: 'few' } };
	const { details } = statusOf(problemOf(new Error(), 'id', undefined), data, undefined);
	assert.deepEqual(
		details.map(({ type }) => type),
		['google.rpc.ErrorInfo'],
	);
});
