import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageType } from '@flotilla/http/protobuf';
import { problemOf } from '../problem.ts';
import { statusOf } from './problem-status.ts';

test('an error whose recorded data no longer fits its type is reported without it', () => {
	const data = { type: messageType('Short', { 1: ['left', 'int64'] }), value: { left: 'few' } };
	const { details } = statusOf(problemOf(new Error(), 'id', undefined), data, undefined);
	assert.deepEqual(
		details?.map(({ type }) => type),
		['google.rpc.ErrorInfo'],
	);
});
