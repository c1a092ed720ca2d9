import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import type { Upcaster } from '../../../contract/definition.ts';
import { wireSchema } from '../../../contract/schema.ts';
import { upcastEvent } from './stored-data.ts';

const Sale = z.object({ cents: z.int(), memo: z.string().optional() });
const Priced = Sale.extend({ currency: z.string() });
const timesHundred: Upcaster = (old) => ({ ...old, cents: Number(old.cents) * 100 });
const fromEuros: Upcaster = ({ euros }) => ({ cents: Number(euros) * 100 });
const fromNote: Upcaster = ({ note, ...old }) => ({ ...old, memo: note });
const inEuros: Upcaster = (old) => ({ ...old, currency: 'EUR' });
const withDefault: Upcaster = (old) => ({ ...timesHundred(old), memo: old.memo ?? 'none' });

/** The upcasters, a stored event without a version, the expected result, and further options of the type. */
type Row = readonly [string, readonly Upcaster[], object, object | 'ambiguous', object?];

const priced = { data: wireSchema(Priced) };
const table: readonly Row[] = [
	['an old required field', [fromEuros], { euros: 5 }, { cents: 500 }],
	['a new required field', [fromEuros], { cents: 5 }, { cents: 5 }],
	['an old optional field', [fromNote], { cents: 5, note: 'a' }, { cents: 5, memo: 'a' }],
	['a new optional field', [fromNote], { cents: 5, memo: 'a' }, { cents: 5, memo: 'a' }],
	['neither optional field', [fromNote], { cents: 5 }, { cents: 5 }],
	['no added field', [inEuros], { cents: 5 }, { cents: 5, currency: 'EUR' }, priced],
	[
		'an added field',
		[inEuros],
		{ cents: 5, currency: 'EUR' },
		{ cents: 5, currency: 'EUR' },
		priced,
	],
	['an overwritten field', [inEuros], { cents: 5, currency: 'X' }, 'ambiguous', priced],
	['a later upcaster', [fromEuros, timesHundred], { cents: 5 }, { cents: 500 }],
	['a change of unit', [timesHundred], { cents: 5 }, 'ambiguous'],
	['a change of unit and a default', [withDefault], { cents: 5, memo: 'none' }, 'ambiguous'],
	['a change of unit and a dropped field', [timesHundred], { cents: 5, gone: 1 }, 'ambiguous'],
	['`unversioned: 1`', [timesHundred], { cents: 5 }, { cents: 500 }, { unversioned: 1 }],
	['`unversioned: 2`', [timesHundred], { cents: 5 }, { cents: 5 }, { unversioned: 2 }],
	[
		'`unversioned: 2` and an old field',
		[fromEuros],
		{ euros: 5 },
		{ cents: 500 },
		{ unversioned: 2 },
	],
];

for (const [what, upcasters, stored, expected, options] of table) {
	test(`an unversioned event with ${what} is ${expected === 'ambiguous' ? expected : 'read'}`, () => {
		const type = { data: wireSchema(Sale), upcasters, ...options };
		const result = upcastEvent(type, { data: JSON.stringify(stored) });
		const found = 'value' in result ? JSON.parse(JSON.stringify(result.value)) : result.cause;
		assert.deepEqual(found, expected);
	});
}
