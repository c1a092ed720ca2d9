import assert from 'node:assert/strict';
import { test } from 'node:test';
import { problemOfOptions } from './enqueue-options.ts';

const problemOf = (options: unknown) => problemOfOptions(options as never, 1_000_000);

test('valid options have no problem', () => {
	for (const options of [
		{},
		{ delayMs: undefined, priority: undefined },
		{ delayMs: 0.5, key: 'a', priority: 'normal' },
		{ at: new Date(0), priority: 'background' },
	]) {
		assert.equal(problemOf(options), undefined);
	}
});

test('an option of another type or range is named, with its value', () => {
	const wrong: readonly (readonly [unknown, RegExp])[] = [
		[{ priority: 'high' }, /`priority` is 'high', but must be 'normal' or 'background'/],
		[{ priority: 1 }, /`priority` is 1/],
		[{ delayMs: '60000' }, /`delayMs` is '60000', but must be a number/],
		[{ delayMs: null }, /`delayMs` is null/],
		[{ delayMs: -1 }, /`delayMs` is -1/],
		[{ delayMs: 1e12 }, /`delayMs` is 1000000000000/],
		[{ at: 1_700_000_000_000 }, /`at` is 1700000000000, but must be a Date/],
		[{ at: '2030-01-01' }, /`at` is '2030-01-01'/],
		[{ at: new Date('tomorrow') }, /`at` is Invalid Date/],
		[{ key: 7 }, /`key` is 7/],
		[{ key: '' }, /`key` is ''/],
		[{ delay: 60_000 }, /no option `delay`/],
		[{ at: new Date(0), delayMs: 1 }, /both `delayMs` and `at`/],
		[5_000, /not an object/],
		[null, /not an object/],
	];
	for (const [options, reason] of wrong) assert.match(problemOf(options) ?? '', reason);
});
