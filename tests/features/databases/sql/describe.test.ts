// Compares the one reader of SQL with PostgreSQL's parser. It may fail to understand a statement, but never misread one.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { codeOf, describe, tokenize } from 'flotilla/internal';
import { scanSync } from 'libpg-query';
import { generatedStatements } from './generated-statements.ts';
import { summaryOfDescription, summaryOfPostgres } from './postgres-parser.ts';
import { repositoryStatements } from './repository-statements.ts';

const numRuns = process.env.FLOTILLA_FULL ? 300_000 : 2_000;
const statements = repositoryStatements();

/** Returns whether the statement is understood; `undefined` if PostgreSQL rejects it. */
function compare(text: string): boolean | undefined {
	const description = describe(text, 'postgres');
	const expected = summaryOfPostgres(text);
	if (expected === undefined) return undefined;
	if (!description.isUnderstood) return false;
	const actual = summaryOfDescription(description);
	// PostgreSQL makes `-1` a constant, and `a not in (select …)` a negated `=`.
	const significant = (operators: readonly string[]) =>
		[...new Set(operators.map((one) => (one === '<>' ? '=' : one)))]
			.filter((one) => one !== '-')
			.sort();
	assert.deepEqual(
		{ text, ...actual, operators: significant(actual.operators) },
		{ text, ...expected, operators: significant(expected.operators) },
	);
	return true;
}

test('each statement of the repository is read as PostgreSQL reads it, and those of the products are all understood', () => {
	assert.ok(statements.length > 2_000, `${statements.length} statements`);
	const unread = statements.filter(({ text }) => !compare(text));
	assert.ok(unread.length < statements.length / 100, `${unread.length} are not understood`);
	const isProduct = (file: string) =>
		/^(?:packages|examples)\//.test(file) && !/\.test\.ts$|conformance/.test(file);
	assert.deepEqual(
		// The parser of PostgreSQL happens to accept some statements that only SQLite gets.
		unread.filter(({ file, text }) => isProduct(file) && !text.includes('sqlite_schema')),
		[],
	);
});

test('generated statements are read as PostgreSQL reads them', async () => {
	const results: (boolean | undefined)[] = [];
	await fc.assert(
		fc.property(generatedStatements, (text) => void results.push(compare(text))),
		{ numRuns },
	);
	const understood = results.filter((result) => result === true).length;
	assert.ok(understood > numRuns / 2, `${understood} of ${numRuns} were valid and understood`);
});

test('a statement with tokens added, replaced or removed is not misread', async () => {
	const pieces = (text: string) =>
		codeOf(text, 'postgres').map(({ start, end }) => text.slice(start, end));
	const original = fc.oneof(
		generatedStatements,
		fc.nat(statements.length - 1).map((index) => statements[index]?.text ?? ''),
	);
	const edit = fc.noBias(
		fc.record({ at: fc.nat(), removed: fc.nat(2), from: fc.nat(), added: fc.nat(3) }),
	);
	const property = fc.property(
		original,
		original,
		fc.array(edit, { minLength: 12, maxLength: 12 }),
		(text, donor, edits) => {
			const [own, others] = [pieces(text), pieces(donor)];
			for (const { at, removed, from, added } of edits) {
				const inserted = others.slice(from % others.length).slice(0, added);
				compare(own.toSpliced(at % own.length, removed, ...inserted).join(' '));
			}
		},
	);
	await fc.assert(property, { numRuns: numRuns / 2 });
});

test('the tokens of any text begin where those of PostgreSQL do', async () => {
	const piece = fc.constantFrom(
		..."' ' \" $ $$ $a$ \\ -- /* */ \n \r e E x b a 1 . .. + - * / < = > @ : ; ( ? `".split(' '),
		' ',
	);
	const property = fc.property(fc.string({ unit: piece, maxLength: 14, size: 'max' }), (text) => {
		const tokens = tokenize(text, 'postgres');
		let expected: number[];
		try {
			expected = scanSync(text).tokens.map(({ start }) => start);
		} catch {
			return;
		}
		assert.deepEqual(
			tokens.map(({ start }) => start),
			expected,
		);
	});
	await fc.assert(property, { numRuns: numRuns * 5 });
});

test('a statement of any depth or length is read without an overflow', () => {
	for (const [open, close] of [
		'()',
		['case when a then ', ' end'],
		['(select ', ')'],
		['array[', ']'],
		['- ', ''],
		['a[', ']'],
	]) {
		assert.equal(
			describe(`select ${open?.repeat(20_000)}1${close?.repeat(20_000)}`, 'postgres').verb,
			'select',
		);
	}
	const rows = Array.from({ length: 50_000 }, (_, index) => `($${index}, f('${"''".repeat(9)}'))`);
	assert.ok(describe(`insert into t (a, b) values ${rows.join(', ')}`, 'postgres').isUnderstood);
});
