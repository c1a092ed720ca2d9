import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { test } from 'node:test';
import { withOverview } from './overview.ts';

const root = new URL('../../../', import.meta.url);
const read = (path: string): string => readFileSync(new URL(path, root), 'utf8');

test('the overview has the lowest and the highest ratio of a benchmark, and keeps the rest of the page', () => {
	const result = [
		'- Machine: two cores, 3 % busy at the start',
		'| middle | 3x | 2x | met |',
		'| won | 12x | 20x | missed |',
		'| lost | 0.1x |  |  |',
		'| a rate | 144 |  |  |',
	].join('\n');
	const page = 'before\n<!-- results of benchmarks/results -->\nstale\n<!-- end -->\nafter';
	const lines = withOverview(page, new Map([['one', result]])).split('\n');
	assert.deepEqual(lines.filter(Boolean), [
		'before',
		'<!-- results of benchmarks/results -->',
		'| benchmark | comparison | ratio |',
		'|---|---|---:|',
		'| [one](../../benchmarks/results/one.md) | lost | 0.1x |',
		'|  | won | 12x |',
		'Machine: two cores.',
		'<!-- end -->',
		'after',
	]);
});

test('the manual has the ratios of the published results', () => {
	const results = readdirSync(new URL('benchmarks/results', root))
		.toSorted()
		.map((file) => [basename(file, '.md'), read(`benchmarks/results/${file}`)] as const);
	const page = read('docs/evidence/benchmarks.md');
	assert.equal(withOverview(page, new Map(results)), page);
});
