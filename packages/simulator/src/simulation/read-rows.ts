import { sql } from 'flotilla';
import { replacePlaceholders, type SqliteValue, type SqlRow, viewsNamed } from 'flotilla/engine';
import type { ReadRows } from '../kernel/assertions.ts';

type Query = (text: string, values: readonly SqliteValue[]) => readonly SqlRow[];

const liveViews = `select name, version, number from flotilla_views where state = 'live' order by number desc`;

/** Makes `world.rows`. A table of a view stands for its newest live generation; before the first there are no rows. */
export function readRows(query: Query): ReadRows {
	return (template, ...parameters) => {
		const statement = sql(template, ...parameters);
		const [text, values] = [
			statement.strings.join('?'),
			statement.values as readonly SqliteValue[],
		];
		const named = viewsNamed(text);
		if (named.length === 0) return query(text, values);
		if (query(`select 1 from sqlite_schema where name = 'flotilla_views'`, []).length === 0)
			return [];
		const live = query(liveViews, []).map(({ name, version, number }) => ({
			view: String(name),
			version: Number(version),
			number: Number(number),
		}));
		const isBuilt = named.every((name) => live.some(({ view }) => view === name));
		return isBuilt ? query(replacePlaceholders(text, live), values) : [];
	};
}
