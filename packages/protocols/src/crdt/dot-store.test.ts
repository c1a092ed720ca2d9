import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { type CrdtState, dotStore } from './dot-store.ts';

const { empty, merge } = dotStore;

/** The states and differences of a run in which replicas write, and merge anything that there has been. */
function runsOf(writers: readonly string[]): fc.Arbitrary<CrdtState[]> {
	const step = fc.record({
		at: fc.nat(writers.length - 1),
		hears: fc.nat(),
		path: fc.array(fc.constantFrom('x', 'y'), { minLength: 1, maxLength: 2 }),
		json: fc.constantFrom('1', '2', undefined),
	});
	return fc.array(step, { minLength: 2, maxLength: 20, size: 'max' }).map((steps) => {
		const replicas = writers.map(() => empty);
		const all = [empty];
		for (const { at, hears, path, json } of steps) {
			const state = merge(replicas[at] ?? empty, all[hears % all.length] ?? empty);
			const difference = dotStore.write(state, { writer: writers[at] ?? '', path, json });
			replicas[at] = merge(state, difference);
			all.push(difference, replicas[at]);
		}
		return all;
	});
}

function same(a: CrdtState, b: CrdtState): void {
	assert.equal(JSON.stringify(a), JSON.stringify(b));
}

for (const [when, writers] of [
	['among three writers', ['a', 'b', 'c']],
	['even if two replicas have one name', ['a', 'a', 'b']],
] as const) {
	test(`merging is commutative, associative and idempotent ${when}`, async () => {
		const triples = runsOf(writers).chain((all) =>
			fc.shuffledSubarray(all, { minLength: 3, maxLength: 3 }),
		);
		const laws = fc.property(triples, ([a = empty, b = empty, c = empty]) => {
			same(merge(a, b), merge(b, a));
			same(merge(merge(a, b), c), merge(a, merge(b, c)));
			same(merge(a, a), a);
			assert.ok(dotStore.isState(JSON.parse(JSON.stringify(a))));
		});
		await fc.assert(laws, { numRuns: 300 });
	});
}

test('the differences alone, in reverse, give the merge of all states, with one range for each writer', async () => {
	await fc.assert(
		fc.property(runsOf(['a', 'b', 'c']), (all) => {
			const merged = all.filter((_, at) => at % 2 === 1).reduceRight(merge);
			same(merged, all.reduce(merge));
			assert.ok(merged.known.length <= 3);
		}),
	);
});

test('other JSON is no state', () => {
	const entry = { dot: ['a', 1], path: [7], json: '1', rank: 1 };
	for (const value of [null, {}, { ...empty, known: [['a', 1]] }, { ...empty, entries: [entry] }]) {
		assert.equal(dotStore.isState(value), false);
	}
});
