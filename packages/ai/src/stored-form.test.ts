import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromStored, toStored } from './stored-form.ts';

test('values of the SDK come back from text that every database can store', () => {
	const values = [
		new Date(7),
		new URL('https://model.example/a'),
		new Uint8Array([0, 255]),
		'a\0b\ud800',
		{ '~ai': 'date', value: 1 },
		{ 'a\0': [null, { at: new Date(0) }] },
	];
	const text = JSON.stringify(toStored(values));
	assert.doesNotMatch(text, /(?<!\\)\\u(?:0000|d800)/);
	assert.deepEqual(fromStored(JSON.parse(text)), values);
});
