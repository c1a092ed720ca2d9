import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { InFlight } from './in-flight.ts';

test('it has the entries and the order of a Map, however often it has moved', async () => {
	const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(12)), { minLength: 800, maxLength: 1_000 });
	await fc.assert(
		fc.property(steps, (all) => {
			const inFlight = new InFlight<number, number>();
			const model = new Map<number, number>();
			for (const [step, [isSet, key]] of all.entries()) {
				if (isSet) for (const one of [inFlight, model]) one.set(key, step);
				else assert.equal(inFlight.delete(key), model.delete(key));
				assert.equal(inFlight.get(key), model.get(key));
				assert.equal(inFlight.has(key), model.has(key));
				assert.equal(inFlight.size, model.size);
				assert.deepEqual(inFlight.values(), [...model.values()]);
				assert.deepEqual(inFlight.keys(), [...model.keys()]);
				assert.equal(inFlight.oldestKey, [...model.keys()][0]);
				assert.equal(inFlight.oldest, [...model.values()][0]);
			}
		}),
		{ numRuns: 10 },
	);
});

test('as a set it holds a member once, and its values outlast a clear', () => {
	const inFlight = new InFlight<string>();
	for (const member of ['a', 'b', 'a']) inFlight.add(member);
	const values = inFlight.values();
	inFlight.clear();
	assert.deepEqual([values, inFlight.size, inFlight.oldest], [['a', 'b'], 0, undefined]);
});
