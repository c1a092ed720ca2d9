import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Configurations } from './configurations.ts';

/** Words for operations of unknown outcome; the others follow. */
const UNKNOWN_WORDS = 2;
const WORDS = 4;

const word = fc.constantFrom(0, 1, 2, 3, 0x80000000, 0xffffffff);

test('a configuration is new unless one like it had no more of unknown outcome', async () => {
	const configuration = fc.record({
		event: fc.nat({ max: 1 }),
		state: fc.nat({ max: 1 }),
		done: fc.array(word, { minLength: WORDS, maxLength: WORDS }),
	});
	await fc.assert(
		fc.property(fc.array(configuration, { maxLength: 300, size: 'max' }), (all) => {
			const configurations = new Configurations(UNKNOWN_WORDS, WORDS);
			const known: typeof all = [];
			for (const one of [...all, ...all]) {
				const isCovered = known.some(
					({ event, state, done }) =>
						event === one.event &&
						state === one.state &&
						done.every((bits, at) => {
							const now = one.done[at] as number;
							return at < UNKNOWN_WORDS ? (bits & ~now) === 0 : bits === now;
						}),
				);
				const place = configurations.add(one.event, one.state, new Uint32Array(one.done));
				assert.equal(place === undefined, isCovered);
				if (place === undefined) continue;
				known.push(one);
				const restored = new Uint32Array(WORDS);
				assert.equal(configurations.restore(place, restored), one.state);
				assert.deepEqual([...restored], one.done);
			}
		}),
		{ seed: 5, numRuns: 100 },
	);
});
