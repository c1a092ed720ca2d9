import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract.ts';
import type { HttpBinding } from '../definition.ts';
import type { HttpShape } from '../http-shape.ts';
import { compareLocks } from './changes.ts';
import { lockContracts } from './lock.ts';

const Fields = z.object({ a: z.string() });

function lockOf(binding: Partial<HttpBinding>, shape: HttpShape = {}, input = Fields) {
	const run = {
		input,
		output: Fields,
		auth: 'public',
		http: { route: 'POST /a', ...binding },
	} as const;
	return lockContracts([contract('a', { version: 1, http: shape, commands: { run } })]);
}

const breaks = (...locks: Parameters<typeof compareLocks>): boolean =>
	compareLocks(...locks).some(({ verdict }) => verdict === 'breaking');

const plain = lockOf({});

test('a field, a path or a token that moves breaks the clients of REST', () => {
	for (const moved of [
		lockOf({ query: ['a'] }),
		lockOf({ headers: { a: 'X-A' } }),
		lockOf({ body: 'a' }),
		lockOf({ responseBody: 'a' }),
		lockOf({ responseHeaders: { a: 'X-A' } }),
		lockOf({}, { prefix: '/api' }),
		lockOf({}, { credentials: [{ scheme: 'Token' }] }),
	])
		assert.deepEqual([breaks(plain, moved), breaks(moved, plain)], [true, true]);
});

test('an operation may begin to accept more, but not stop', () => {
	for (const more of [
		lockOf({ form: true }),
		lockOf({}, { unknownFields: 'ignore' }),
		lockOf({}, { credentials: [{ scheme: 'Bearer' }, { cookie: 'a' }] }),
	])
		assert.deepEqual([breaks(plain, more), breaks(more, plain)], [false, true]);
});

test('a new optional field may be a header', () => {
	assert.ok(
		!breaks(
			plain,
			lockOf({ headers: { b: 'X-B' } }, {}, Fields.extend({ b: z.string().optional() })),
		),
	);
});
