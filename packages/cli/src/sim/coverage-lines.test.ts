import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CoverageItem } from '@flotilla/simulator';
import { caveatOf, coverageLines } from './coverage-lines.ts';

const reached: CoverageItem = { kind: 'operation', name: 'a@1/one', count: 2 };
const missed: CoverageItem = { kind: 'operation', name: 'a@1/two', count: 0 };
const hinted: CoverageItem = { ...missed, hint: 'give it an input: world.runWorkload({ … })' };

test('a batch that has tested little says so', () => {
	assert.equal(caveatOf([reached, reached, hinted]), ', but 1 of 3 operations never succeeded');
	assert.equal(caveatOf([hinted, missed]), ', but no operation succeeded');
	assert.match(caveatOf([missed]), /no operation succeeded.*runWorkload/);
	for (const coverage of [[], [reached], [reached, missed, missed]])
		assert.equal(caveatOf(coverage), '');
});

test('a server without a double is named, and counts as no item of the app', () => {
	const guess: CoverageItem = { kind: 'guess', name: 'https://pay.example', count: 3 };
	assert.match(
		coverageLines([reached, guess]).join('\n'),
		/^Reached 1\/1 operations\n.*were guessed.*\n +https:\/\/pay\.example$/,
	);
});

test('a hint comes with the file in which to follow it', () => {
	const app = new URL('shop.ts', import.meta.url).href;
	assert.match(
		coverageLines([reached, hinted], app).join('\n'),
		/Create shop\.sim\.ts.*'\.\/shop\.ts'/s,
	);
	assert.doesNotMatch(coverageLines([reached, missed], app).join('\n'), /sim\.ts/);
	assert.doesNotMatch(coverageLines([reached, hinted]).join('\n'), /sim\.ts/);
});

test('an operation that lacks its data is offered as a focus', () => {
	const rejected = {
		...missed,
		hint: 'Create the data that it needs, or: world.runWorkload({ examples: { … } })',
	};
	assert.match(coverageLines([reached, rejected]).join('\n'), /--focus a@1\/two$/);
	assert.doesNotMatch(coverageLines([reached, hinted]).join('\n'), /--focus/);
});

test('the hints of a large app do not fill the screen', () => {
	const items = Array.from({ length: 200 }, (_, index) => ({
		kind: 'operation' as const,
		name: `shop@1/get${index}`,
		count: 0,
		hint: 'it failed',
	}));
	const lines = coverageLines(items);
	assert.equal(lines.filter((line) => line.endsWith('it failed')).length, 12);
	assert.match(lines.at(-1) ?? '', /get12, .* and 176 more \(see --json\)$/);
});
