import type { StatementSync } from 'node:sqlite';
import { databaseLimits } from '../database/limits.ts';
import { rowObjects } from '../database/rows/row-objects.ts';
import type { SqliteValue } from '../database/sqlite/sqlite-connection.ts';
import type { SqlRow } from '../host/database.ts';
import { typedText } from '../host/typed-text.ts';
import { firstWordOf } from '../sql/describe.ts';
import { codeOf } from '../sql/lexer.ts';

type Row = Record<string, unknown>;

/** Makes a function that runs a statement whose rows a schema decodes. See `SqlStatement.hasSchema`. */
export function typedRows(statement: StatementSync): (values: readonly SqliteValue[]) => SqlRow[] {
	const columns = statement.columns();
	const names = columns.map(({ name }) => name);
	const ambiguous = names.filter((name, index) => names.indexOf(name) < index);
	const json = columns.filter(({ type }) => /^jsonb?$/i.test(type ?? '')).map(({ name }) => name);
	const isRepeatable = firstWordOf(codeOf(statement.sourceSQL, 'sqlite')) === 'select';
	let wasLarge = false;
	return (values) => {
		const rows =
			(isRepeatable && withNumbers(statement, values, wasLarge)) ||
			withLargeIntegers(statement, values, json);
		wasLarge = rows.length >= databaseLimits.rowsForBuilder;
		if (json.length + ambiguous.length === 0) return rows;
		for (const row of rows) {
			for (const name of json) {
				const text = row[name];
				if (typeof text === 'string') row[name] = typedText('json', text);
			}
			for (const name of ambiguous) row[name] = typedText('ambiguous', '');
		}
		return rows;
	};
}

/** Runs a statement of a query library. See `SqlStatement.isRaw`. */
export function rawRows(statement: StatementSync, values: readonly SqliteValue[]): SqlRow[] {
	return asArrays(statement, () => withLargeIntegers(statement, values, []));
}

function asArrays(statement: StatementSync, run: () => Row[]): Row[] {
	statement.setReturnArrays(true);
	try {
		return run();
	} finally {
		statement.setReturnArrays(false);
	}
}

/** The fast way; `undefined` if an integer is beyond 2^53 - 1. */
function withNumbers(
	statement: StatementSync,
	values: readonly SqliteValue[],
	isLarge: boolean,
): Row[] | undefined {
	try {
		if (!isLarge) return statement.all(...values);
		// The driver takes twice as long for an object as for an array.
		const rows = asArrays(statement, () => statement.all(...values));
		// Only now: a change of the schema prepares the statement again, perhaps with other columns.
		return rowObjects(
			rows,
			statement.columns().map(({ name }, from) => ({ name, from })),
		);
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code === 'ERR_OUT_OF_RANGE') return undefined;
		throw error;
	}
}

function withLargeIntegers(
	statement: StatementSync,
	values: readonly SqliteValue[],
	json: readonly string[],
): Row[] {
	statement.setReadBigInts(true);
	try {
		const rows: Row[] = statement.all(...values);
		for (const row of rows) {
			for (const name in row) {
				const value = row[name];
				if (typeof value !== 'bigint') continue;
				row[name] = Number.isSafeInteger(Number(value))
					? Number(value)
					: typedText(json.includes(name) ? 'json' : 'decimal', String(value));
			}
		}
		return rows;
	} finally {
		statement.setReadBigInts(false);
	}
}
