import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { outlineOf } from './outline.ts';

const outline = (code: string) => outlineOf(code, code);

test('an import that the code does not use may be of a type', () => {
	assert.equal(outline("import { a } from './a.ts'; a();").mayLinkTypes, false);
	assert.equal(
		outline("import { a } from './a.ts'; // a\nconsole.log('a', { a: 1 });").mayLinkTypes,
		true,
	);
});

test('an import that a type mentions may be of a type, unless only a value can stand there', () => {
	const mayLinkTypes = (type: string): boolean => {
		const code = "import { a } from './a.ts'; a(); let b";
		return outlineOf(code, `${code}: ${type}`).mayLinkTypes;
	};
	assert.deepEqual(['a', 'typeof a', 'a.infer<B>'].map(mayLinkTypes), [true, false, false]);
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

test('a long comment or literal takes linear time, wherever it is', () => {
	const tokens = `import a , { b as c } from './a.ts' ; export * as d from './d.ts' ; export { c } ;
		export default async function ( ) { const { e } = a . f ( ... c ) } export type { G }`.split(
		/\s+/,
	);
	// A quadratic search takes minutes for this length, and a linear one milliseconds.
	const text = 'x'.repeat(400_000);
	const modules = [
		...tokens.map((_, index) => tokens.toSpliced(index, 0, `/*${text}*/`).join(' ')),
		...['"', '`', '/'].map((quote) => `export const a = ${quote}${text}${quote};`),
	];
	for (const code of modules)
		runInNewContext('outline(code)', { outline, code }, { timeout: 10_000 });
});
