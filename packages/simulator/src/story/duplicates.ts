import type { SqlRow } from 'flotilla/engine';
import type { Term } from 'flotilla/internal/sql';
import { parsedSql } from '../database/parsed-sql.ts';
import { type RecordedStatement, tableOf } from '../recording/records.ts';
import { assignedValue } from '../recording/statements/assignments.ts';
import { insertedValues } from '../recording/statements/inserted-values.ts';
import { shapeOf } from '../recording/statements/sql-shape.ts';
import type { CheckRead } from './evidence.ts';

type Cell = readonly [column: string, value: unknown];

/**
 * Finds the earlier write that has put another row into the group that a check objects to. A key such as a seat number is
 * no identifier elsewhere in a story, because numbers are too often equal by chance.
 *
 * @param writes In the order of their commits.
 */
export function duplicateOf(
	write: RecordedStatement,
	{ statement, rows }: CheckRead,
	writes: readonly RecordedStatement[],
): RecordedStatement | undefined {
	const { tables } = shapeOf(statement.strings);
	const { grouping } = parsedSql(statement.strings);
	if (grouping.length === 0 || !tables.includes(write.shape.target as string)) return undefined;
	const key = rows.map((row) => keyOf(row, grouping)).find((cells) => sets(write, cells));
	if (!key?.some(([, value]) => typeof value === 'number')) return undefined;
	return writes
		.filter((other) => other.transaction !== write.transaction && other.changes !== 0)
		.filter((other) => tableOf(other) === tableOf(write) && sets(other, key))
		.sort((left, right) => commonPlaces(left, write, key) - commonPlaces(right, write, key))
		.at(-1);
}

/** `group by` takes the names of columns, or their positions. */
function keyOf(row: SqlRow, grouping: readonly Term[]): readonly Cell[] {
	const terms = grouping.flat().map(({ value }) => value.toLowerCase());
	return Object.entries(row)
		.map(([name, value]): Cell => [name.toLowerCase(), value])
		.filter(([column], index) => terms.includes(column) || terms.includes(`${index + 1}`))
		.filter(([column]) => !column.includes('('));
}

function sets(write: RecordedStatement, key: readonly Cell[]): boolean {
	return key.every(([column, value]) => valuesOf(write, column).includes(value));
}

/** An insert that does not name its columns may have the number in another one. */
function commonPlaces(
	one: RecordedStatement,
	other: RecordedStatement,
	key: readonly Cell[],
): number {
	return key.flatMap(([column, value]) => {
		const others = valuesOf(other, column);
		return valuesOf(one, column).filter((own, index) => own === value && others[index] === value);
	}).length;
}

function valuesOf(write: RecordedStatement, column: string): readonly unknown[] {
	return write.shape.verb === 'insert'
		? insertedValues(write, column)
		: [assignedValue(write, column)];
}
