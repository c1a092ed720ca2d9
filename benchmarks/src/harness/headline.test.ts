import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withCheckoutNumbers } from './headline.ts';

const read = (path: string): string =>
	readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const readme = read('README.md');
const results = read('benchmarks/results/checkout.md');

test('the README has the numbers of the last published run', () => {
	assert.equal(withCheckoutNumbers(readme, results), readme);
});

test('the numbers of an earlier run are replaced', () => {
	const earlier = readme.replace(/^\| NestJS \|.*$/m, '| NestJS | 1 | 2 | 3 |');
	assert.notEqual(earlier, readme);
	assert.equal(withCheckoutNumbers(earlier, results), readme);
});
