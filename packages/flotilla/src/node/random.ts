import { createHash, randomBytes } from 'node:crypto';
import type { RandomSource } from '../host/random.ts';

/**
 * xoshiro128** 1.1 by Blackman and Vigna ("Scrambled Linear Pseudorandom Number Generators", 2021):
 * 128 bits of state, period 2^128 - 1, a few integer operations per number. Its output reveals its
 * state, so it must not be used for secrets.
 */
export class Xoshiro128StarStar implements RandomSource {
	// Signed, because V8 stores only small integers inside the object.
	#a: number;
	#b: number;
	#c: number;
	#d: number;

	/** @param state Four 32-bit words, not all zero: that state would only produce zeros. */
	constructor(state: readonly [number, number, number, number]) {
		if (state.every((word) => (word | 0) === 0)) {
			throw new TypeError('The state of a random source must not be all zero.');
		}
		this.#a = state[0] | 0;
		this.#b = state[1] | 0;
		this.#c = state[2] | 0;
		this.#d = state[3] | 0;
	}

	uint32(): number {
		const scrambled = Math.imul(this.#b, 5);
		const result = Math.imul((scrambled << 7) | (scrambled >>> 25), 9) >>> 0;
		const shifted = this.#b << 9;
		this.#c ^= this.#a;
		this.#d ^= this.#b;
		this.#b ^= this.#c;
		this.#a ^= this.#d;
		this.#c ^= shifted;
		this.#d = (this.#d << 11) | (this.#d >>> 21);
		return result;
	}

	next(): number {
		// Two statements, because the order of the words is part of the sequence for a seed.
		const high = this.uint32() >>> 5;
		const low = this.uint32() >>> 6;
		return (high * 2 ** 26 + low) / 2 ** 53;
	}
}

/**
 * Creates a random source for this process.
 *
 * @param seed Makes the numbers reproducible, for tests. By default they are unpredictable.
 */
export function nodeRandom(seed?: number | string): RandomSource {
	// Seeds are short and similar, so hash them to mix all bits of the state.
	const bytes =
		seed === undefined ? randomBytes(16) : createHash('sha256').update(String(seed)).digest();
	return new Xoshiro128StarStar([
		bytes.readInt32LE(0),
		bytes.readInt32LE(4),
		bytes.readInt32LE(8),
		bytes.readInt32LE(12),
	]);
}
