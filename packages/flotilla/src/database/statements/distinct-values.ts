import { type Sql, sql } from './sql.ts';

/**
 * A table of `with recursive` whose column `found` has each value of an expression once, and then null. With an index on
 * the expression it reads one row for each value, where `distinct` would read them all.
 *
 * @param rows A `from` with a `where`.
 */
export function distinctValues(name: Sql, expression: Sql, rows: Sql): Sql {
	const first = (condition: Sql): Sql =>
		sql`(select ${expression} ${rows} and ${expression} ${condition} order by ${expression} limit 1)`;
	return sql`${name} (found) as (
		select ${first(sql`>= ''`)}
		union all select ${first(sql`> found`)} from ${name} where found is not null)`;
}
