import type { SqliteConnection } from '../../database/sqlite/sqlite-connection.ts';
import { codeOf } from '../../sql/lexer.ts';
import { hasPhrase } from '../../sql/tokens.ts';
import { quoted, type Table, tablesOf } from './schema-rules.ts';

/** The length at which a statement of a dump aims, and its most rows. */
const PAGE_LENGTH = 262_144;
const PAGE_ROWS = 256;

/** Yields SQL that fills an empty database with the content of this one. Run it in one transaction. */
export function* dump(connection: SqliteConnection): Generator<string> {
	for (const table of tablesOf(connection)) {
		yield table.sql;
		yield* rowsOf(connection, table);
	}
	const others = `select sql from sqlite_schema where type <> 'table' and sql is not null order by name`;
	for (const { sql } of connection.prepare(others).all([])) yield String(sql);
	yield sequencesOf(connection);
}

/** Drops all tables and views. */
export function empty(connection: SqliteConnection): void {
	const select = `select type, name from sqlite_schema where type in ('table', 'view') and name not glob 'sqlite_*'`;
	for (const { type, name } of connection.prepare(select).all([])) {
		connection.exec(`drop ${type} ${quoted(name)}`);
	}
}

/** Whether a table has ever had `autoincrement`. */
export function hasSequences(connection: SqliteConnection): boolean {
	const exists = `select 1 from sqlite_schema where name = 'sqlite_sequence'`;
	return connection.prepare(exists).all([]).length > 0;
}

/** SQL that sets the counters of `autoincrement` to their current values. Changesets lack them. */
export function sequencesOf(connection: SqliteConnection): string {
	if (!hasSequences(connection)) return '';
	const select = `select group_concat(format('(%Q,%d)', name, seq) order by name) as list from sqlite_sequence where seq > 0`;
	const list = connection.prepare(select).all([])[0]?.list;
	return list ? `delete from sqlite_sequence; insert into sqlite_sequence values ${list}` : '';
}

/** Most tables are empty or fit into a page, and compiling their statements costs more than running them. */
function* rowsOf(connection: SqliteConnection, { name, sql, key }: Table): Generator<string> {
	if (connection.prepare(`select 1 from ${quoted(name)} limit 1`).all([]).length === 0) return;
	const found = connection.prepare('select name from pragma_table_info(?1)').all([name]);
	const columns = found.map((column) => quoted(column.name));
	const hasRowid =
		!hasPhrase(codeOf(sql, 'sqlite'), 'without rowid') &&
		!columns.some((column) => column.toLowerCase() === '"_rowid_"');
	const order = hasRowid ? ['_rowid_'] : key;
	const size = columns.map((column) => `ifnull(octet_length(${column}), 0)`).join(' + ');
	/** Measures the rows before it reads them: earlier ones say nothing about their sizes. */
	const measure = (rest: string): { readonly count: number; readonly isLast: boolean } => {
		const select = `select ${size} as size from ${quoted(name)} ${rest} limit ${PAGE_ROWS}`;
		const rows = connection.prepare(select).all([]);
		let [count, length] = [0, 0];
		for (const row of rows) {
			if (length < PAGE_LENGTH) count++;
			length += Number(row.size);
		}
		return { count, isLast: count === rows.length && count < PAGE_ROWS };
	};
	const read = (rest: string, literal: (column: string) => string) => {
		const [row, place] = [columns, order].map((list) => `concat_ws(',', ${list.map(literal)})`);
		const select = `select ${row} as flotilla_row, ${place} as flotilla_place from ${quoted(name)}`;
		return connection.prepare(`${select} ${rest}`).all([]);
	};
	for (let where = ''; ;) {
		const { count, isLast } = measure(`${where} order by ${order}`);
		if (count === 0) return;
		const rest = `${where} order by ${order} limit ${count}`;
		let page = read(rest, shortLiteral);
		// The driver has replaced bytes that are not UTF-8.
		if (page.some((row) => `${row.flotilla_row}`.includes('\ufffd'))) page = read(rest, hexLiteral);
		const values = page.map((row) => `(${row.flotilla_row})`).join();
		yield `insert into ${quoted(name)} (${columns}) values ${values}`;
		if (isLast) return;
		where = `where (${order}) > (${page.at(-1)?.flotilla_place})`;
	}
}

/** An expression for the value of a column as SQL. `quote` alone would cut a string at U+0000. */
function shortLiteral(column: string): string {
	return `iif(instr(${column}, char(0)), ${hexLiteral(column)}, quote(${column}))`;
}

/** Like `shortLiteral`, but writes every text as its bytes. */
function hexLiteral(column: string): string {
	return `iif(typeof(${column}) = 'text', format('concat(x%Q)', hex(${column})), quote(${column}))`;
}
