import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type BatchFinding, generatedName } from '@flotilla/simulator';
import { replayLine } from './replay-line.ts';

/** A finding of seed 2. */
function findingOf(investigated: { seed: number; only?: readonly string[] }): BatchFinding {
	const simulation = { file: pathToFileURL('app.ts').href, name: generatedName };
	return { simulation, seed: 2, investigated } as unknown as BatchFinding;
}

const optionsOf = (...parts: Parameters<typeof replayLine>): string =>
	replayLine(...parts).replace('npx flotilla sim app.ts ', '');

test('without a regression, the line replays the run that the story came from', () => {
	const typed = { save: true };
	const lineOf = (investigated: Parameters<typeof findingOf>[0]) =>
		optionsOf(findingOf(investigated), typed, undefined);
	assert.equal(lineOf({ seed: 7, only: [] }), '--seed 7 --only none --trace');
	assert.equal(
		lineOf({ seed: 2, only: ['a/b#1', 'c/d#2'] }),
		"--seed 2 --only 'a/b#1,c/d#2' --trace",
	);
	assert.equal(lineOf({ seed: 2 }), '--seed 2 --trace');
	assert.equal(lineOf({ seed: 2, only: Array(500).fill('a/b#1') }), '--seed 2 --trace');
});

test('beside a regression, which has the shrunk run, the line replays the original one', () => {
	const saved = {
		regression: 'regressions/one.json',
		replay: 'regressions/one.json',
		page: '',
		diagrams: [],
	};
	assert.equal(
		optionsOf(findingOf({ seed: 7, only: [] }), { save: true }, saved),
		'--seed 2 --trace',
	);
});
