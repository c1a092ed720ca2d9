import { sql } from 'flotilla';
import type { SqliteValue, SqlRow } from 'flotilla/engine';
import { projectionsNamed, replacePlaceholders } from 'flotilla/projections';
import type { ReadRows } from '../kernel/assertions.ts';

type Query = (text: string, values: readonly SqliteValue[]) => readonly SqlRow[];

const liveGenerations = `select name, version, number from flotilla_views where state = 'live' order by number desc`;

/** Makes `world.rows`. A table of a projection stands for its newest live generation; before the first there are no rows. */
export function readRows(query: Query): ReadRows {
	return (template, ...parameters) => {
		const statement = sql(template, ...parameters);
		const [text, values] = [
			statement.strings.join('?'),
			statement.values as readonly SqliteValue[],
		];
		const named = projectionsNamed(text);
		if (named.length === 0) return query(text, values);
		if (query(`select 1 from sqlite_schema where name = 'flotilla_views'`, []).length === 0)
			return [];
		const live = query(liveGenerations, []).map(({ name, version, number }) => ({
			projection: String(name),
			version: Number(version),
			number: Number(number),
		}));
		const isBuilt = named.every((name) => live.some(({ projection }) => projection === name));
		return isBuilt ? query(replacePlaceholders(text, live), values) : [];
	};
}
