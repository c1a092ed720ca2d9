import type { Dialect } from 'flotilla/engine';
import type { Row, Sequence, Table } from './snapshot/format.ts';

/** One state of a service's database. */
export interface TableReader {
	readonly dialect: Dialect;
	/** With the columns that are stored, not computed. */
	tables(): Promise<readonly Table[]>;
	count(table: Table): Promise<number>;
	/** Yields the values of the given columns. */
	rows(table: Table): AsyncIterable<Row> | Iterable<Row>;
	sequences(): Promise<readonly Sequence[]>;
}

/** A transaction that replaces the rows of a database. Foreign keys, triggers, rules and checks that look beyond their row are off within it. */
export interface TableWriter extends TableReader {
	/** Runs one statement of portable SQL. */
	run(statement: string): Promise<unknown>;
	clear(table: Table): Promise<unknown>;
	insert(table: Table, rows: readonly Row[]): Promise<unknown>;
	/** Sets the given sequences, and moves the others of `tables` past the rows of their columns. */
	advance(sequences: readonly Sequence[], tables: readonly Table[]): Promise<void>;
}

export function quoted(name: string): string {
	return `"${name.replaceAll('"', '""')}"`;
}

export function literal(text: string): string {
	return `'${text.replaceAll("'", "''")}'`;
}

/** The rows of a small table of the platform as objects; none if there is no such table. */
export async function recordsOf(
	reader: TableReader,
	name: string,
): Promise<readonly Readonly<Record<string, unknown>>[]> {
	const table = (await reader.tables()).find((one) => one.name === name);
	if (table === undefined) return [];
	const records = [];
	for await (const row of reader.rows(table))
		records.push(
			Object.fromEntries(table.columns.map((column, index) => [column.name, row[index]])),
		);
	return records;
}
