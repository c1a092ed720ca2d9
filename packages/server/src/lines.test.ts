import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { byteLinesOf, linesOf } from './lines.ts';

test('only a line feed ends a line, wherever the chunks end', async () => {
	const bytes = Buffer.from('a\u2028b\u2029c\rd\r\n\nrest');
	for (let at = 0; at <= bytes.length; at++) {
		const chunks = Readable.from([bytes.subarray(0, at), bytes.subarray(at)]);
		assert.deepEqual(await Readable.from(linesOf(chunks)).toArray(), [
			'a\u2028b\u2029c\rd',
			'',
			'rest',
		]);
	}
});

test('a line cannot grow beyond its limit', async () => {
	const chunks = Readable.from(['ab\nab', 'cd'].map((text) => Buffer.from(text)));
	await assert.rejects(Readable.from(byteLinesOf(chunks, 3)).toArray(), /too long/);
});
