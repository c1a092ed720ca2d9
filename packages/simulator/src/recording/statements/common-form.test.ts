import assert from 'node:assert/strict';
import { test } from 'node:test';
import { typedText } from 'flotilla/internal';
import { commonRows, commonStatement, numberOr } from './common-form.ts';

test('placeholders may repeat and come in any order, and literals hide them', () => {
	const strings = [`select '$1', tags ? $2 from t where a = $1 or b = $2`];
	assert.deepEqual(commonStatement({ strings, values: ['7', 'x'], isRaw: true }), {
		strings: [`select '$1', tags ? `, ' from t where a = ', ' or b = ', ''],
		values: ['x', 7, 'x'],
	});
	assert.deepEqual(commonStatement({ strings: [`select '?', ?`], values: [1], isRaw: true }), {
		strings: [`select '?', `, ''],
		values: [1],
	});
});

test('a string becomes a number only if that loses no digit', () => {
	const numbers = ['0', '-12', '400.00', `2.5${'0'.repeat(29)}`];
	assert.deepEqual(numbers.map(numberOr), [0, -12, 400, 2.5]);
	const texts = ['', '007', '1.', '1e3', '1.2.3', '9007199254740993', '123456789.123456789'];
	assert.deepEqual(texts.map(numberOr), texts);
});

test('rows get the names of their columns, and numbers where their type has them', () => {
	const columns = [
		{ name: 'id', type: 23 },
		{ name: 'zip', type: 25 },
		{ name: 'id', type: 20 },
	];
	const raw = { rows: [['1', '10115', '2'] as never], columns, changes: 0 };
	assert.deepEqual(commonRows(raw), [{ id: 1, zip: '10115', '3_id': 2 }]);
	const typed = { rows: [{ credit: typedText('decimal', '4.50') as never }], changes: 0 };
	assert.deepEqual(commonRows(typed), [{ credit: 4.5 }]);
});
