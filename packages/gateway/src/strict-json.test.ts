import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isFlotillaError } from 'flotilla';
import { isRoundedInteger } from 'flotilla/internal';
import { parseStrictJson } from './strict-json.ts';

const parse = (text: string | Uint8Array, depthMax = 100): unknown =>
	parseStrictJson(typeof text === 'string' ? Buffer.from(text) : text, {
		depth: { max: depthMax, setBy: 'this test' },
		entries: { max: 100_000, setBy: 'this test' },
	});

test('any output of JSON.stringify without the key __proto__ is parsed without a change', async () => {
	const texts = fc
		.jsonValue({ stringUnit: 'grapheme' })
		.map((value) => JSON.stringify(value))
		.filter((text) => !text.includes('"__proto__":'));
	await fc.assert(fc.property(texts, (text) => assert.deepEqual(parse(text), JSON.parse(text))));
});

test('a key twice is found whatever its values are, and whatever surrounds it', async () => {
	const json = fc.jsonValue().map((value) => JSON.stringify(value));
	const twice = fc.tuple(json, json, json).map(([a, b, c]) => `[${a},{"k:":${b},"l":0,"k:":${c}}]`);
	await fc.assert(fc.property(twice, (text) => assert.throws(() => parse(text), /MALFORMED/)));
});

test('a numeral is rejected exactly if it is an integer that a number would round, and never in a string', async () => {
	const numerals = fc.stringMatching(
		/^-?(0|[1-9]\d{0,3}|[1-9]\d{13,20})(\.\d{1,18})?([eE][+-]?[12]?\d)?$/,
	);
	const places = fc.constantFrom('#', '[true,#]', '{"e": # }', '{"\\\\":[#,false]}');
	const property = fc.property(numerals, places, (numeral, place) => {
		const text = place.replace('#', numeral);
		if (isRoundedInteger(numeral)) assert.throws(() => parse(text), /beyond 53 bits/);
		else assert.deepEqual(parse(text), JSON.parse(text));
		assert.equal(parse(`" ${numeral}"`), ` ${numeral}`);
	});
	await fc.assert(property, { seed: 1, numRuns: 2_000 });
});

test('of all escapes, exactly U+0000 and the halves of surrogate pairs are rejected', () => {
	const codes = [0, 1, 0x10, 0x100, 0x1000, 0xd7ff, 0xe000, 0xffff];
	for (let code = 0xd000; code <= 0xdfff; code += 0x100) codes.push(code);
	for (const code of codes) {
		const digits = code.toString(16).padStart(4, '0');
		for (const text of [`["\\u${digits}"]`, `{"\\\\\\u${digits.toUpperCase()}":1}`]) {
			if (code === 0 || (code >= 0xd800 && code <= 0xdfff))
				assert.throws(() => parse(text), /MALFORMED/);
			else assert.deepEqual(parse(text), JSON.parse(text));
		}
	}
});

test('equal keys in different objects are no duplicates', () => {
	const text = '{"a":{"a":[{"a":1},{"a":2}]},"b":{"a":"a\\"a"}}';
	assert.deepEqual(parse(text), JSON.parse(text));
});

test('the word constructor is a key like any other', () => {
	assert.deepEqual(parse('{"constructor":"Bob","prototype":1}'), {
		constructor: 'Bob',
		prototype: 1,
	});
});

test('a pair of surrogate escapes is one character', () => {
	assert.equal(parse('"\\ud83d\\ude00"'), '😀');
});

for (const [what, text, message] of [
	['nothing', '', /not JSON/],
	['a trailing comma', '[1,]', /not JSON/],
	['two values', '{} {}', /not JSON/],
	['a comment', '{} // x', /not JSON/],
	['two byte order marks', '\ufeff\ufeff{}', /not JSON/],
	['a number that is none', 'NaN', /not JSON/],
	['a raw line feed in a string', '"a\nb"', /not JSON/],
	['a key twice', '{"a":1,"b":2,"a":3}', /key 'a' twice/],
	['a key twice, once escaped', '{"a":1,"\\u0061":2}', /key 'a' twice/],
	['a key twice inside of an array', '[[{"a":[],"a":{}}]]', /key 'a' twice/],
	['a key twice after an object', '{"a":{"b":1},"a":1}', /key 'a' twice/],
	['an empty key twice', '{"":1,"":2}', /key '' twice/],
	['a prototype', '{"__proto__":{"admin":true}}', /__proto__/],
	['an escaped prototype', '{"x":[{"\\u005f_proto__":1}]}', /__proto__/],
	['the prototype of the constructor', '{"constructor":{"prototype":{"a":1}}}', /prototype/],
	['half of a surrogate pair', '{"a":"\\ud83d"}', /surrogate/],
	['half of a surrogate pair in a key', '{"\\udc00":1}', /surrogate/],
] as const) {
	test(`${what} is rejected`, () => {
		assert.throws(
			() => parse(text),
			(error) =>
				isFlotillaError(error, 'FLOTILLA_REQUEST_MALFORMED') && message.test(error.message),
		);
	});
}

test('a body that is not UTF-8 is rejected', () => {
	for (const bytes of [
		[0x22, 0xff, 0x22],
		[0x22, 0xc0, 0x80, 0x22],
		[0x22, 0xed, 0xa0, 0x80, 0x22],
	]) {
		assert.throws(() => parse(Uint8Array.from(bytes)), /not UTF-8/);
	}
});

test('nesting is allowed up to the limit and rejected beyond it', () => {
	const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`;
	parse(nested(3), 3);
	assert.throws(() => parse(nested(4), 3), /deeper than 3/);
	assert.throws(() => parse(nested(500_000)), /deeper than 100/);
});

test('the error does not quote the body', () => {
	assert.throws(
		() => parse('{"password": "hunter2" oops}'),
		(error) => !(error as Error).message.includes('hunter2'),
	);
});

// Quadratic work would take minutes.
test('a body of a million characters is looked through in time', { timeout: 60_000 }, () => {
	const backslashes = `{"a":"${'\\\\'.repeat(500_000)}"}`;
	const keys = `{${Array.from({ length: 60_000 }, (_, index) => `"key${index}":${index}`).join(',')}}`;
	for (const text of [backslashes, keys]) parse(text);
});
