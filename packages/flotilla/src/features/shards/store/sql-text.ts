// Statements about the service's own tables name them, so they are made as text.

import { type Sql, sqlOf } from '../../../database/statements/sql.ts';
import type { Dialect, ScriptSession, SqlRow } from '../../../host/database.ts';
import { shardLimits } from '../limits.ts';
import type { Table } from '../model/table-rules.ts';

export function text(statement: string): Sql {
	return sqlOf([statement], []);
}

export function quoted(name: string): string {
	return `"${name.replaceAll('"', '""')}"`;
}

/** On PostgreSQL it means the same whatever `standard_conforming_strings` is. */
export function literal(value: string, dialect: Dialect): string {
	const escaped = value.replaceAll("'", "''");
	return dialect === 'sqlite' ? `'${escaped}'` : `E'${escaped.replaceAll('\\', '\\\\')}'`;
}

/** The table in `from`, without the tables that inherit from it. */
export function sourceOf({ id, isPartitioned }: Table, dialect: Dialect): string {
	return dialect === 'sqlite' || isPartitioned ? id : `only ${id}`;
}

export function columnList(columns: readonly string[]): string {
	return columns.map(quoted).join(', ');
}

/** An expression for a row as the text that `values` takes. The engine quotes each value, so that it reads the same one back. */
export function tupleOf(columns: readonly string[], dialect: Dialect): string {
	const values = columns.map((column) =>
		dialect === 'sqlite' ? `quote(${quoted(column)})` : `quote_nullable(${quoted(column)}::text)`,
	);
	return `'(' || ${values.join(" || ',' || ")} || ')'`;
}

/** Yields the rows of a query in pages of a bounded size. Its only column is the text `item`. Read one query at a time. */
export async function* pagesOf(
	session: ScriptSession,
	query: string,
	dialect: Dialect,
): AsyncIterable<readonly string[]> {
	const items = (rows: readonly SqlRow[]): readonly string[] =>
		rows.map(({ item }) => String(item));
	if (dialect === 'sqlite') {
		// Only simulated servers have this dialect.
		const { rows } = await session.query(text(query));
		if (rows.length > 0) yield items(rows);
		return;
	}
	await session.script(`declare flotilla_rows no scroll cursor for ${query}`);
	for (let size = 4; ;) {
		const page = items((await session.query(text(`fetch ${size} from flotilla_rows`))).rows);
		if (page.length > 0) yield page;
		if (page.length < size) break;
		const bytes = page.reduce((sum, { length }) => sum + length, 0);
		if (bytes > shardLimits.pageBytes) size = Math.ceil(size / 4);
		else if (bytes * 4 < shardLimits.pageBytes && size < 4_096) size *= 4;
	}
	await session.script('close flotilla_rows');
}
