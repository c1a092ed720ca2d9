import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkSpreads } from './spreads.ts';
import { sample } from './testing-sample.ts';

const linesOf = (...lines: string[]): number[] =>
	checkSpreads(sample({ 'packages/a/src/a.tsx': lines.join('\n') })).map(({ line }) => line);

test('a literal is never spread', () => {
	assert.deepEqual(
		linesOf('f({ ...{ a, b }, c });', 'f([...[1, 2], 3]);', 'f(<A {...{ a }} />);'),
		[1, 2, 3],
	);
});

test('a value that is computed from a literal may be spread', () => {
	assert.deepEqual(linesOf('f([...[1, 2].map(g)]);', 'f({ ...(a ? { b } : {}) });'), []);
});
