import assert from 'node:assert/strict';
import { test } from 'node:test';
import { violationOf } from './assertions.ts';

/** The shape of chai's assertions. tests/packaging/typescript/vitest.engine.test.ts uses real ones. */
const assertion = Object.assign(Object.create({ assert() {} }), { __flags: {} });

test('a check holds if it returns the assertion of a matcher, or a list of them', () => {
	for (const result of [assertion, [assertion, assertion]])
		assert.equal(
			violationOf(() => result),
			undefined,
		);
});

test('a row is not taken for an assertion, whatever its columns', () => {
	const row = { __flags: {}, assert: 1 };
	assert.match(violationOf(() => row) ?? '', /Return a boolean or a list/);
	assert.match(violationOf(() => [assertion, row]) ?? '', /It is violated by/);
});
