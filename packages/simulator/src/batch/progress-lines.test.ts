import assert from 'node:assert/strict';
import { test } from 'node:test';
import { progressLines } from './progress-lines.ts';

test('a batch prints a line of progress in ten seconds, also while it shrinks', () => {
	let nowMs = 50_000;
	const lines: string[] = [];
	const on = progressLines('a.sim.ts', { nowMs: () => nowMs, print: (line) => lines.push(line) });
	const simulation = { file: 'file:///a.sim.ts', name: 'a' };
	const failure = { kind: 'always', name: 'b', message: '', atMs: 0 } as const;
	on.planned?.([simulation], 9);
	for (let seed = 1; seed <= 7; seed++) {
		nowMs += 4_000;
		on.ran?.({ simulation, seed, failures: seed === 5 ? [failure] : [] });
	}
	nowMs += 6_000;
	on.shrinking?.({ simulation, seed: 5, otherSeeds: [], failure }, 2, { seed: 5 });
	assert.deepEqual(lines, [
		'a.sim.ts: 3/9 runs, 0 failed',
		'a.sim.ts: 6/9 runs, 1 failed',
		'a.sim.ts: 7/9 runs, 1 failed, shrinking seed 5: attempt 2',
	]);
});
