import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SeedRun } from './results.ts';
import { Tally } from './tally.ts';

const name = 'bank@1/redeem';

/** Each run has a hint for the operation, or its number of successes. */
function hintAfter(runs: readonly (string | number)[]): string | undefined {
	const tally = new Tally();
	for (const run of runs) {
		const outcome = typeof run === 'string' ? { count: 0, hint: run } : { count: run };
		const report = { sometimes: {}, coverage: [{ kind: 'operation', name, ...outcome }] };
		tally.add({ simulation: 'bank', report } as unknown as SeedRun);
	}
	return tally.coverage[0]?.hint;
}

test('an operation that never succeeded gets the hint of most runs, in any order', () => {
	assert.equal(hintAfter(['absent', 'wrong code', 'wrong code']), 'wrong code');
	assert.equal(hintAfter(['wrong code', 'absent']), 'absent');
	assert.equal(hintAfter(['absent', 'wrong code']), 'absent');
});

test('an operation that one run has reached gets no hint', () => {
	assert.equal(hintAfter(['absent', 1, 'absent']), undefined);
});
