import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { hex } from '../context/hex.ts';
import { NodeCryptography } from '../node/cryptography.ts';
import { digestOf } from './input-digest.ts';

/** The text from which the digests in stored records were made. */
function storedText(value: unknown, ignoresTimes: boolean): string {
	if (Array.isArray(value))
		return `[${value.map((item) => storedText(item, ignoresTimes)).join(',')}]`;
	if (typeof value === 'object' && value !== null) {
		const fields = Object.entries(value)
			.filter(([, field]) => field !== undefined)
			.sort(([left], [right]) => (left < right ? -1 : 1))
			.map(([name, field]) => `${JSON.stringify(name)}:${storedText(field, ignoresTimes)}`);
		return `{${fields.join(',')}}`;
	}
	return ignoresTimes && times.includes(value) ? 'time' : (JSON.stringify(value) ?? 'null');
}

const times: readonly unknown[] = [1.7e12, '2026-01-02T03:04:05.678Z'];
const keys = fc.constantFrom(
	'a',
	'b',
	'B',
	'',
	'2',
	'10',
	'__proto__',
	'toJSON',
	'"',
	'😀',
	'\uffff',
);
const { value: values } = fc.letrec((tie) => ({
	value: fc.oneof(
		{ maxDepth: 4 },
		fc.constantFrom(
			...times,
			undefined,
			null,
			true,
			false,
			-0,
			Number.NaN,
			Infinity,
			1e21,
			'\ud800',
			() => 1,
			new Date(0),
		),
		fc.double({ max: 1e12 }),
		fc.string({ unit: 'binary' }),
		fc.sparseArray(tie('value'), { maxLength: 6 }),
		fc.array(fc.array(fc.tuple(keys, tie('value')), { maxLength: 3 }).map(Object.fromEntries), {
			maxLength: 6,
		}),
	),
}));

test('every input has the digest that stored records have for it', async () => {
	const crypto = new NodeCryptography();
	const property = fc.property(values, fc.constantFrom('client', 'step'), (value, kind) => {
		assert.equal(
			digestOf(value, { idempotencyKey: 'key', origin: { kind } }, crypto),
			hex(crypto.hmac('key', storedText(value, kind === 'step'))),
		);
	});
	await fc.assert(property, { seed: 1, numRuns: 2_000 });
});
