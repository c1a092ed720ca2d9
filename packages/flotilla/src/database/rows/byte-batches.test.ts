import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { byteBatches, inByteBatches, smallerBatches } from './byte-batches.ts';

const tooLarge = (bytes: number, limitBytes: number) =>
	new FlotillaError('FLOTILLA_TRANSACTION_TOO_LARGE', 'Too large.', {
		details: { bytes, limitBytes },
	});

test('batches keep the order and the limit, and a larger item is alone', () => {
	const cut = (...sizes: number[]) => byteBatches(sizes, (size) => size, 10);
	assert.deepEqual(cut(), []);
	assert.deepEqual(cut(4, 6, 1, 11, 0, 10, 1), [[4, 6], [1], [11], [0, 10], [1]]);
});

test('a rejected batch is cut by how far it exceeded the limit, and at least in half', () => {
	const lengthsAfter = (error: FlotillaError, length = 12) =>
		smallerBatches(Array.from({ length }), error).map((batch) => batch.length);
	assert.deepEqual(lengthsAfter(tooLarge(400, 100)), [3, 3, 3, 3]);
	assert.deepEqual(lengthsAfter(tooLarge(101, 100)), [6, 6]);
	assert.deepEqual(lengthsAfter(tooLarge(1e9, 100), 2), [1, 1]);
	assert.deepEqual(lengthsAfter(new FlotillaError('FLOTILLA_BODY_TOO_LARGE', 'No size.')), [6, 6]);
});

test('batches shrink until they fit, and single out an item that never does', async () => {
	const seen: unknown[] = [];
	const hasEnded = await inByteBatches([3, 3, 3, 3, 50, 1, 0, 1], {
		bytesOf: () => 1,
		run: async (batch) => {
			const bytes = batch.reduce((sum, size) => sum + size);
			if (bytes > 10) throw tooLarge(bytes, 10);
			seen.push(...batch);
			return !batch.includes(0);
		},
		tooLarge: async (item) => seen.push(`not ${item}`) > 0,
	});
	assert.deepEqual(seen, [3, 3, 3, 3, 'not 50', 1, 0, 1]);
	assert.equal(hasEnded, false);
});

test('another error ends the work at once', async () => {
	const error = new FlotillaError('FLOTILLA_DATABASE_STATEMENT', 'No such table.');
	const work = {
		bytesOf: () => 1,
		run: () => Promise.reject(error),
		tooLarge: () => assert.fail(),
	};
	await assert.rejects(inByteBatches([1, 2], work), error);
});
