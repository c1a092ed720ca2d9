import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { bench } from '../checkout.ts';
import { resultsText } from './document.ts';
import { withCheckoutNumbers } from './headline.ts';
import { measuredOf } from './metrics.ts';
import { fullPlan } from './plan.ts';
import type { BenchSubject } from './subject.ts';

const read = (path: string): string =>
	readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** Makes results whose numbers begin with the position of their subject. */
function resultsOf(subjects: readonly BenchSubject[]): string {
	const round = {
		handlerRuns: 0,
		elapsedMs: 1_000,
		cpuUs: 1,
		serverCpuUs: 1,
		samplesMs: Float64Array.of(1),
		rssBytes: 1,
	};
	const measured = subjects.flatMap((listed, index) =>
		bench.concurrencies.map((customers) =>
			measuredOf(bench, listed, customers, [
				{ ...round, operations: 100 * (index + 1) + customers },
			]),
		),
	);
	const observations = subjects.map(({ subject, variant }, index) => ({
		subject,
		variant,
		kills: 15,
		'pending forever': 10 * (index + 1),
		'charged, not confirmed': index + 1,
	}));
	const comparison = { bench: bench.name, ratios: {}, machine: '', versions: {}, date: '' };
	return resultsText({
		bench,
		plan: fullPlan,
		measured,
		observations,
		comparison,
		counts: [],
		absent: [],
		failures: [],
	});
}

const earlier = 'before\n\n|  | orders per second |\n|---|---:|\n| NestJS | 1 |\n\nafter';

test('the README has the numbers of the last published run', () => {
	const readme = read('README.md');
	assert.equal(withCheckoutNumbers(readme, read('benchmarks/results/checkout.md')), readme);
});

test('the numbers of an earlier run are replaced, and the ordinary schema comes first', () => {
	const lines = withCheckoutNumbers(earlier, resultsOf(bench.subjects)).split('\n');
	assert.deepEqual(lines.toSpliced(1, 3), [
		'before',
		'| Flotilla, an ordinary Drizzle schema | 101 | 116 | 10 | 1 |',
		'| Flotilla, a schema that shares commits | 201 | 216 | 20 | 2 |',
		'| DBOS | 401 | 416 | 40 | 4 |',
		'| NestJS | 501 | 516 | 50 | 5 |',
		'| Moleculer | 601 | 616 | 60 | 6 |',
		'',
		'after',
	]);
});

test('results without one of the shops make no table', () => {
	const results = resultsOf(bench.subjects.filter(({ id }) => id !== 'dbosPostgres'));
	assert.throws(() => withCheckoutNumbers(earlier, results), /lack a row of DBOS/);
});
