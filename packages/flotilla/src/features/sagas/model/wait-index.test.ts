import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type BegunWait, WaitIndex } from './wait-index.ts';
import { firstEnd } from './waits.ts';

const name = fc.constantFrom('a', 'b', 'c');

test('the wait that ends first among the candidates ends first among all', async () => {
	const wait = fc.record({
		signals: fc.uniqueArray(name, { maxLength: 2 }),
		untilMs: fc.oneof(fc.nat(8), fc.constant(Infinity)),
		takesLate: fc.boolean(),
	});
	const signals = fc.array(fc.record({ name, atMs: fc.nat(8) }), { maxLength: 6 });
	const losers = fc.func(fc.constantFrom(false, false, true));
	await fc.assert(
		fc.property(fc.array(wait, { maxLength: 30 }), signals, losers, (given, sent, hasLost) => {
			let open: BegunWait[] = given.map((one, step) => ({ ...one, step: `${step}` }));
			let queued = sent.map((one, number) => ({ ...one, number, value: '' }));
			const index = new WaitIndex();
			for (const one of open) index.add(one);
			for (let round = 0; round < 40; round++) {
				const isLeftOut = (step: string) => hasLost(step, round);
				const names = new Set(queued.map((one) => one.name));
				const end = firstEnd(index.candidates(names, isLeftOut), queued);
				assert.deepEqual(
					end,
					firstEnd(
						open.filter(({ step }) => !isLeftOut(step)),
						queued,
					),
				);
				if (end === undefined) continue;
				index.delete(end.wait.step);
				open = open.filter((one) => one !== end.wait);
				queued = queued.filter((one) => one !== end.signal);
			}
		}),
		{ seed: 1, numRuns: 200 },
	);
});

test('ending a wait looks at a few others, however many are open', async () => {
	let looks = 0;
	const index = new WaitIndex();
	for (let step = 0; step < 4_000; step++) {
		index.add({
			step: `${step}`,
			signals: [`signal ${step}`],
			get untilMs() {
				looks++;
				return (step * 7_919) % 4_000;
			},
		});
	}
	for (let ended = 0; ended < 4_000; ended++) {
		const candidates = index.candidates(new Set(), () => false);
		index.delete(firstEnd(candidates, [])?.wait.step as string);
	}
	assert.ok(looks < 100 * 4_000, `${looks}`);
});
