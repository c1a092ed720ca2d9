import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { decodeMessage } from './decode.ts';
import { encodeMessage } from './encode.ts';
import { messageOfJson } from './json.ts';
import { messageType } from './message-type.ts';
import type { DecodeOptions } from './options.ts';

const inner = messageType('Inner', { 1: ['text', 'string'] });
const sample = messageType('Sample', {
	1: ['text', 'string'],
	2: ['count', 'int64'],
	3: ['ratio', 'double'],
	4: ['inner', inner],
	5: ['numbers', 'int32', 'list'],
	6: ['flags', 'bool', 'map'],
	7: ['any', 'value'],
	8: ['id', 'hex'],
	9: ['time', 'sfixed64'],
});
const empty = { numbers: [], flags: {} };
const strict: DecodeOptions = { depth: 64 };
const tolerant: DecodeOptions = { depth: 64, isTolerant: true };
const code = 'FLOTILLA_REQUEST_MALFORMED';

const decode = (hex: string, options: DecodeOptions) =>
	decodeMessage(sample, Buffer.from(hex.replaceAll(' ', ''), 'hex'), options);

test('a message is the same after encoding and decoding', async () => {
	const values = fc.record({
		text: fc.string({ unit: 'binary' }),
		count: fc.maxSafeInteger(),
		ratio: fc.double({ noNaN: true, noDefaultInfinity: true }),
		inner: fc.record({ text: fc.string() }),
		numbers: fc.array(fc.integer()),
		flags: fc.dictionary(fc.constantFrom('', 'a', 'constructor'), fc.boolean()),
		any: fc
			.json({ maxDepth: 3 })
			.filter((json) => !json.includes('__proto__'))
			.map((json) => JSON.parse(json)),
		id: fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('hex')),
		time: fc.maxSafeInteger(),
	});
	await fc.assert(
		fc.property(values, fc.constantFrom(strict, tolerant), (value, options) => {
			const decoded = decodeMessage(sample, encodeMessage(sample, value), options);
			assert.deepEqual(decoded, structuredClone(value));
		}),
	);
});

test('a nested message may be given encoded, and a list may arrive packed', () => {
	const bytes = encodeMessage(sample, { inner: encodeMessage(inner, { text: 'a' }) });
	assert.deepEqual(bytes, encodeMessage(sample, { inner: { text: 'a' } }));
	assert.deepEqual(decode('2a 02 0102 28 03', strict), { ...empty, numbers: [1, 2, 3] });
});

test('a strict decoder rejects what a tolerant one skips or approximates', () => {
	for (const [name, hex, tolerated] of [
		['another wire type', '08 01', {}],
		['a field twice', '0a 01 41 0a 01 42', { text: 'B' }],
		['a key twice', '32 02 1000 32 02 1001', { flags: { '': true } }],
		['invalid UTF-8', '0a 01 ff', { text: '\ufffd' }],
		['more than 53 bits', '10 ffffffffffffffff7f', { count: 2 ** 63 }],
		['NaN', '19 ffffffffffffffff', { ratio: Number.NaN }],
	] as const) {
		assert.throws(() => decode(hex, strict), { code }, name);
		assert.deepEqual(decode(hex, tolerant), { ...empty, ...tolerated }, name);
	}
});

/** Field 15 in each wire type; the last is a group with a number and another group in it. */
const unknowns = ['78 ff01', '79 0102030405060708', '7a 01 41', '7d 01020304', '7b 0801 1314 7c'];

test('every decoder skips unknown fields of every wire type, at every depth', () => {
	const sized = (tag: string, hex: string) =>
		`${tag} ${(hex.replaceAll(' ', '').length / 2).toString(16).padStart(2, '0')} ${hex}`;
	for (const unknown of unknowns) {
		const around = (hex: string) => `${unknown} ${hex} ${unknown}`;
		const list = sized('32', around(sized('0a', around('2001'))));
		for (const [hex, expected] of [
			[around('0a 01 41'), { text: 'A' }],
			[sized('22', around('0a 01 41')), { inner: { text: 'A' } }],
			[sized('32', around('0a 01 41 1001')), { flags: { A: true } }],
			[sized('3a', around(list)), { any: [true] }],
		] as const) {
			for (const options of [strict, tolerant]) {
				assert.deepEqual(decode(hex, options), { ...empty, ...expected }, hex);
			}
		}
	}
});

test('unknown fields have a separate limit, which counts those in groups', () => {
	const hex = unknowns.join(' ');
	const bound = (max: number) => ({ max, setBy: 'this test' });
	decode(hex, { ...strict, entries: bound(0), unknownFields: bound(7) });
	assert.throws(() => decode(hex, { ...strict, unknownFields: bound(6) }), /more than 6 unknown/);
	const groups = (count: number) => '7b'.repeat(count) + '7c'.repeat(count);
	decode(groups(100), strict);
	assert.throws(() => decode(groups(101), strict), /100 levels/);
});

test('every decoder rejects broken bytes', () => {
	for (const [name, hex] of [
		['half a string', '0a 05 41'],
		['half an unknown field', '7a 05 41'],
		['an unknown field beyond its message', '22 02 7a 01 41'],
		['a group without its end', '7b 0801'],
		['the end of another group', '7b 14'],
		['an unknown wire type', '7e'],
		['half a message', '22 05 0a00'],
		['a field beyond its message', '22 02 0a 01 41'],
		['an item beyond its list', '2a 01 80 01'],
		['the key __proto__', `32 0b 0a09 ${Buffer.from('__proto__').toString('hex')}`],
		['a value without a kind', '3a 00 0800'],
		['a value with two kinds', '3a 04 2001 0800'],
	] as const) {
		for (const options of [strict, tolerant]) {
			assert.throws(() => decode(hex, options), { code }, name);
		}
	}
});

test('a decoder accepts a message at each limit, and none beyond it', () => {
	for (const [limit, max, value, message] of [
		['depth', 3, { any: [[]] }, /2 levels/],
		[
			'entries',
			4,
			{ numbers: [1, 2], flags: { a: true, b: true } },
			/more than 3 fields and items/,
		],
		['messages', 2, { inner: {} }, /1 messages/],
	] as const) {
		const bytes = encodeMessage(sample, value);
		const bound = (most: number) =>
			limit === 'entries' ? { max: most, setBy: 'this test' } : most;
		decodeMessage(sample, bytes, { ...strict, [limit]: bound(max) });
		assert.throws(
			() => decodeMessage(sample, bytes, { ...strict, [limit]: bound(max - 1) }),
			message,
		);
	}
});

test('JSON may have integers as strings; only a tolerant decoder skips fields and checks types', () => {
	const json = { count: '-7', inner: { text: 'a' }, numbers: ['1'], ratio: null };
	for (const options of [strict, tolerant]) {
		const expected = { ...empty, count: -7, inner: { text: 'a' }, numbers: [1] };
		assert.deepEqual(messageOfJson(sample, json, options), expected);
		assert.throws(() => messageOfJson(sample, json, { ...options, depth: 1 }), /1 levels/);
	}
	assert.throws(() => messageOfJson(sample, { other: 1 }, strict), /no field 'other'/);
	assert.deepEqual(messageOfJson(sample, { other: 1 }, tolerant), empty);
	const mistyped = { text: 7, count: '0x10', ratio: '1' };
	assert.deepEqual(messageOfJson(sample, mistyped, strict), { ...empty, ...mistyped });
	assert.throws(() => messageOfJson(sample, mistyped, tolerant), /Sample.text has the wrong type/);
});
