import { sql } from 'flotilla';
import type { Dialect, SqlRow, SqlStatement } from 'flotilla/engine';
import { projectionsNamed, replacePlaceholders } from 'flotilla/projections';
import type { ReadRows } from '../kernel/assertions.ts';
import { rejectingCamelCase, requireComplete, requireTemplate } from './check-mistakes.ts';

type Query = (statement: SqlStatement) => readonly SqlRow[];

const findGenerations: Readonly<Record<Dialect, SqlStatement>> = {
	sqlite: sql`select 1 from sqlite_schema where name = 'flotilla_views'`,
	postgres: sql`select 1 where to_regclass('flotilla_views') is not null`,
};

const liveGenerations = sql`select name, version, number from flotilla_views where state = 'live' order by number desc`;

/** Makes `world.rows`. A table of a projection stands for its newest live generation; before the first there are no rows. */
export function readRows(
	dialect: Dialect,
	query: Query,
	seen: (statement: SqlStatement, rows: readonly SqlRow[]) => readonly SqlRow[],
): ReadRows {
	const read: Query = (statement) => {
		const named = projectionsNamed(statement.strings.join('?'));
		if (named.length === 0) return query(statement);
		if (query(findGenerations[dialect]).length === 0) return [];
		const live = query(liveGenerations).map(({ name, version, number }) => ({
			projection: String(name),
			version: Number(version),
			number: Number(number),
		}));
		const isBuilt = named.every((name) => live.some(({ projection }) => projection === name));
		if (!isBuilt) return [];
		const strings = statement.strings.map((text) => replacePlaceholders(text, live));
		return query({ strings, values: statement.values });
	};
	return (template, ...parameters) => {
		requireTemplate(template);
		const statement = sql(template, ...parameters);
		requireComplete(statement, dialect);
		return seen(statement, rejectingCamelCase(read(statement)));
	};
}
