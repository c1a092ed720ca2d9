import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Progress } from './progress.ts';

test('a cursor passes an event only when it and all before it have been seen', async () => {
	const positions = fc.uniqueArray(fc.integer({ min: 1, max: 60 }), { minLength: 1 });
	await fc.assert(
		fc.property(positions, fc.func(fc.nat()), (given, order) => {
			const wanted = given.toSorted((left, right) => left - right);
			const progress = new Progress(0);
			progress.readTo(60);
			for (const position of wanted) progress.hold(position);
			const left = new Set(wanted);
			for (const position of wanted.toSorted((one, other) => order(one) - order(other))) {
				progress.seen(position);
				left.delete(position);
				assert.equal(progress.position, left.size === 0 ? 60 : Math.min(...left) - 1);
			}
		}),
	);
});
