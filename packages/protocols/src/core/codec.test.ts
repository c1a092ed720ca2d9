import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { bytes, codecOf, flag, list, text, union, whole } from './codec.ts';

type Sample =
	| { kind: 'none' }
	| { kind: 'all'; count: number; isSet: boolean; names: readonly string[]; data: Uint8Array };

const codec = codecOf(
	union<Sample>({ none: {}, all: { count: whole, isSet: flag, names: list(text), data: bytes } }),
);
const samples = fc.record({
	kind: fc.constant('all' as const),
	count: fc.maxSafeNat(),
	isSet: fc.boolean(),
	names: fc.array(fc.string({ unit: 'binary' })),
	data: fc.uint8Array(),
});

test('a value comes back from its bytes, and no beginning of them is a value', async () => {
	await fc.assert(
		fc.property(samples, fc.nat(), (sample, cut) => {
			const encoded = codec.encode(sample);
			assert.deepEqual(codec.decode(encoded), { ...sample });
			assert.throws(() => codec.decode(encoded.subarray(0, cut % encoded.length)), RangeError);
		}),
	);
});

test('damaged bytes are rejected, or are the only encoding of another value', async () => {
	const property = fc.property(samples, fc.nat(), fc.nat(255), (sample, at, byte) => {
		const damaged = codec.encode(sample);
		damaged[at % damaged.length] = byte;
		try {
			assert.deepEqual(codec.encode(codec.decode(damaged)), damaged);
		} catch (error) {
			assert.match(String(error), /^RangeError: Cannot decode/);
		}
	});
	await fc.assert(property, { numRuns: 1_000 });
});

test('the bytes begin with a version, and a newer one is rejected', () => {
	const data = Uint8Array.of(7);
	const encoded = codec.encode({ kind: 'all', count: 300, isSet: true, names: ['a'], data });
	assert.deepEqual([...encoded], [1, 1, 172, 2, 1, 1, 1, 97, 1, 7]);
	assert.throws(() => codec.decode(encoded.with(0, 2)), /format 2 instead of 1/);
});

test('a value that would come back changed is not encoded', () => {
	for (const count of [-1, 0.5, 2 ** 53])
		assert.throws(() => codecOf(whole).encode(count), RangeError);
	assert.throws(() => codecOf(text).encode('\ud800'), RangeError);
});
