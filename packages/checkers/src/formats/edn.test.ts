import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readEdn } from './edn.ts';

const valuesOf = (text: string): unknown[] => readEdn(text).map(({ value }) => value);

test('every kind of value is read', () => {
	const text = 'nil true false 1 -2 3.5 1e3 4N 5.0M "a\\n\\"\\u0041" \\x \\newline \\( "a\nb"';
	const scalars = [null, true, false, 1, -2, 3.5, 1000, 4, 5, 'a\n"A'];
	assert.deepEqual(valuesOf(text), [...scalars, '\\x', '\\newline', '\\(', 'a\nb']);
	assert.deepEqual(valuesOf(':k sym ns/sym'), [':k', 'sym', 'ns/sym']);
	assert.deepEqual(valuesOf('[1 (2 3) #{4} {:a 1, "b" [2], 5 :c}]'), [
		[1, [2, 3], [4], { a: 1, b: [2], 5: ':c' }],
	]);
	assert.deepEqual(valuesOf('#inst "2014-01-01" #user.Record{:x 1}'), ['2014-01-01', { x: 1 }]);
});

test('commas are space, comments and discarded values are nothing', () => {
	const text = '1,,2 ; three\n4 #_ 5 #_ #_ 6 7 8 [#_ 9]';
	assert.deepEqual(valuesOf(text), [1, 2, 4, 8, []]);
});

test('a value and the items of a list know their lines', () => {
	const [, map, list] = readEdn('1\n; two\n{:a "x\ny"}\n[\n5 6]');
	assert.equal(map?.line, 3);
	assert.equal(list?.line, 5);
	assert.deepEqual(
		list.items.map(({ line }) => line),
		[6, 6],
	);
});

const broken: [string, RegExp][] = [
	['[1 2', /^line 1: \[ is never closed/],
	['\n(1 ]', /^line 2: \] closes nothing/],
	['1\n}', /^line 2: \} closes nothing/],
	['{:a}', /^line 1: a map has a key without a value/],
	['"abc', /^line 1: a string is never closed/],
	['"\\q"', /^line 1: a string contains .* escape/],
	['"\\u12"', /^line 1: a string contains .* escape/],
	['\n\n12x', /^line 3: "12x" is not a number/],
	['['.repeat(300), /nested deeper than 200/],
];
for (const [text, problem] of broken) {
	test(`${JSON.stringify(text.slice(0, 20))} is rejected with its line number`, () => {
		assert.throws(() => readEdn(text), { message: problem });
	});
}
