import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeCryptography } from '../../node/cryptography.ts';
import { joined, utf8 } from './bytes.ts';
import { decodeSegment, encodeBatch } from './segment.ts';

const crypto = new NodeCryptography();

/** Three batches. The head of the last one crosses a sector, and its record has a blank one. */
const records = [utf8('first'), utf8('x'.repeat(430)), new Uint8Array(1_100).fill(7, 0, 30)];
let end = { offset: 0, chain: 0n };
const batches = records.map((record) => {
	const batch = encodeBatch([record], { ...end, crypto });
	end = batch.end;
	return batch.bytes;
});
const whole = joined(batches);
const lastOffset = joined(batches.slice(0, 2)).length;
const decode = (bytes: Uint8Array) => decodeSegment(bytes, 0n, crypto);

test('a whole segment gives its records', () => {
	assert.deepEqual(decode(whole), { records, end, rest: 'none' });
});

test('a flipped bit in any byte is damage, also in the last batch', () => {
	for (const [at, byte] of whole.entries()) {
		assert.equal(decode(whole.with(at, byte ^ (1 << (at % 8)))).rest, 'damaged', `byte ${at}`);
	}
});

test('a last batch that is short, or lacks a sector, is torn', () => {
	const torn = [[lastOffset], [lastOffset, 512], [512, 1_024], [1_536]].map((range) =>
		whole.slice().fill(0, ...range),
	);
	for (let size = lastOffset + 1; size < whole.length; size++) torn.push(whole.slice(0, size));
	for (const segment of torn.map(decode)) {
		assert.deepEqual([segment.rest, segment.records], ['torn', records.slice(0, 2)]);
	}
});

test('a blank sector before a later batch is damage', () => {
	const longer = joined([whole, encodeBatch([], { ...end, crypto }).bytes]);
	assert.equal(decode(longer.slice().fill(0, 512, 1_024)).rest, 'damaged');
	assert.equal(decode(longer.slice().fill(0, 1_536, whole.length)).rest, 'damaged');
});

test('an empty file, and a batch of another log, are damage', () => {
	assert.equal(decode(new Uint8Array()).rest, 'damaged');
	const unrelated = encodeBatch([], { ...end, chain: 1n, crypto }).bytes;
	assert.equal(decode(joined([whole, unrelated])).rest, 'damaged');
});
