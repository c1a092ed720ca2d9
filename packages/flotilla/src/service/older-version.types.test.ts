// Code that must not compile: see `service.types.test.ts`.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { olderVersion } from './older-version.ts';

const Id = z.object({ id: z.string() });
const Total = z.object({ total: z.int() });
const Old = contract('orders', {
	version: 1,
	queries: { get: { input: Id, output: Total }, all: { output: Total } },
	commands: { place: { input: Id, errors: { gone: Id } } },
});
const Current = contract('orders', {
	version: 2,
	queries: {
		get: { input: Id, output: Total.extend({ open: z.boolean() }) },
		all: { output: z.object({ total: z.string() }) },
	},
	commands: { place: { input: Id.extend({ by: z.string() }), errors: { gone: Id, late: Id } } },
});

test('conversions are wanted where the types do not fit, and nowhere else', () => {
	const all = { output: ({ total }: { total: string }) => ({ total: Number(total) }) };
	const version = olderVersion(Old, Current, {
		all,
		place: {
			input: ({ id }) => ({ id, by: 'nobody' }),
			errors: { late: ({ id }, errors) => errors.gone({ id }) },
		},
	});
	assert.equal(version.contract, Old);
	assert.ok(olderVersion(contract('orders', { version: 1 }), Current, {}));

	// @ts-expect-error The result of `all` has another type, and `place` wants more.
	olderVersion(Old, Current, {});
	olderVersion(Old, Current, {
		all,
		// @ts-expect-error The old version has no error `late`.
		place: { input: ({ id }) => ({ id, by: 'nobody' }) },
	});
	olderVersion(Old, Current, {
		// @ts-expect-error A string is not a number.
		all: { output: ({ total }) => ({ total }) },
		place: {
			input: ({ id }) => ({ id, by: 'nobody' }),
			errors: { late: ({ id }, errors) => errors.gone({ id }) },
		},
	});
});
