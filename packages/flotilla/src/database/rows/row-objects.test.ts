import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { databaseLimits } from '../limits.ts';
import { type RowField, rowObjects } from './row-objects.ts';

const names = fc.oneof(
	fc.constantFrom(
		'a',
		'b',
		'1',
		'__proto__',
		'constructor',
		'row',
		'"];throw 1;//',
		'\\',
		'\u2028',
		'`',
	),
	fc.string({ unit: 'binary', maxLength: 3 }),
);
const fields = fc.array(
	fc.record({
		name: names,
		from: fc.nat(2),
		convert: fc.constantFrom(
			undefined,
			(value: unknown) => [value],
			() => null,
		),
		omitsNull: fc.boolean(),
	}),
	{ maxLength: 6 },
);

function meaningOf(row: readonly unknown[], all: readonly RowField[]): object {
	return Object.fromEntries(
		all.flatMap(({ name, from, convert = (same) => same, omitsNull }) => {
			const value = row[from as number] === null ? null : convert(row[from as number] as never);
			return value === null && omitsNull ? [] : [[name, value]];
		}),
	);
}

test('a result of any size has the same objects, with their properties in order, whatever its columns are called', async () => {
	const rows = fc.array(fc.constantFrom(null, 0, 'text', { a: 1 }), { minLength: 3, maxLength: 3 });
	const counts = fc.constantFrom(databaseLimits.rowsForBuilder - 1, databaseLimits.rowsForBuilder);
	const property = fc.property(fields, rows, rows, counts, (all, one, other, count) => {
		const given = Array.from({ length: count }, (_, index) => (index % 2 === 0 ? one : other));
		const [objects, expected] = [rowObjects(given, all), given.map((row) => meaningOf(row, all))];
		assert.deepEqual(objects, expected);
		assert.equal(JSON.stringify(objects), JSON.stringify(expected));
	});
	// More lists of columns than a process keeps functions for.
	await fc.assert(property, { seed: 1, numRuns: 3 * databaseLimits.rowBuilders });
});

test('a process that may generate no code converts large results too', () => {
	const script = `
		const { rowObjects } = await import(${JSON.stringify(import.meta.resolve('./row-objects.ts'))});
		console.log(JSON.stringify(rowObjects(Array(100).fill([1]), [{ name: 'a', from: 0 }])[99]));`;
	const args = ['--disallow-code-generation-from-strings', '--input-type=module', '-e', script];
	assert.equal(execFileSync(process.execPath, args, { encoding: 'utf8' }), '{"a":1}\n');
});
