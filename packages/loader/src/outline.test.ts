import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outlineOf } from './outline.ts';

const outline = (code: string) => outlineOf(code, code);

test('an import that the code does not use may be of a type', () => {
	assert.equal(outline("import { a } from './a.ts'; a();").mayLinkTypes, false);
	assert.equal(
		outline("import { a } from './a.ts'; // a\nconsole.log('a', { a: 1 });").mayLinkTypes,
		true,
	);
});

test('exports are found with their origins', () => {
	const found = outline(
		"export const a = 1; export { b as c } from './b.ts'; export * from './d.ts';",
	);
	assert.partialDeepStrictEqual(found, {
		values: ['a'],
		reexports: [{ name: 'c', original: 'b', from: './b.ts' }],
		stars: ['./d.ts'],
	});
});

test('only a module without imports and exports counts as CommonJS', () => {
	assert.equal(outline("module.exports = require('a');").isCommonJs, true);
	assert.partialDeepStrictEqual(outline('export const here = __dirname;'), {
		isCommonJs: false,
		commonJsNames: ['__dirname'],
	});
});
