// A check reads a sharded service as one database. Its query runs on the first shard, where a common table expression
// replaces each table by the rows of all shards. So joins, sums and limits have their usual meaning.

import { sql } from 'flotilla';
import type { Dialect, SqlRow, SqlStatement } from 'flotilla/engine';
import {
	literal,
	quoted,
	type Sharding,
	tenantColumnOf,
	text,
	tupleOf,
} from 'flotilla/internal/shards';
import { beginsWith, isSyntax, nameOf } from 'flotilla/internal/sql';
import { namesIn, parsedSql } from '../database/parsed-sql.ts';
import { rejectCheck } from './check-mistakes.ts';

type Query = (statement: SqlStatement) => readonly SqlRow[];

interface Relation {
	readonly schema: string;
	readonly isView: boolean;
	readonly columns: readonly string[];
}

/** The rows of one table that a shard contributes. */
interface Share {
	readonly query: Query;
	/** A table with its condition. */
	readonly from: string;
}

/** Each takes the names in lower case, as JSON. */
const catalogues: Readonly<Record<Dialect, (names: string) => SqlStatement>> = {
	sqlite: (names) => sql`
		select name, 'main' as schema, case type when 'view' then 'v' else 'r' end as kind,
			(select json_group_array(name) from pragma_table_xinfo(t.name) where hidden <> 1) as columns
		from sqlite_schema as t where type in ('table', 'view') and lower(name) in (select value from json_each(${names}))`,
	postgres: (names) => sql`
		select relname::text as name, relnamespace::regnamespace::text as schema, relkind::text as kind,
			(select json_agg(attname order by attnum)::text from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped) as columns
		from pg_class as c
		where relkind in ('r', 'p', 'v', 'm') and relnamespace <> 'pg_catalog'::regnamespace and pg_table_is_visible(oid)
			and lower(relname) in (select json_array_elements_text(cast(cast(${names} as text) as json)))`,
};

const packedTenants = sql`select name from flotilla_tenants where state = 'packed'`;

/** Makes one query function of those of all shards, in their order. A tenant that is moving counts once. */
export function mergedShards(
	shards: readonly Query[],
	dialect: Dialect,
	sharding: Sharding,
): Query {
	const [first] = shards as [Query];
	return (statement) => {
		const catalogue = catalogues[dialect](
			JSON.stringify(namesIn(parsedSql(statement.strings).tokens)),
		);
		const relations = shards.map((query) => relationsOf(query(catalogue)));
		const named = [...(relations[0] ?? [])].filter(([name]) => !sharding.unsharded.includes(name));
		if (named.length === 0) return first(statement);
		const departed = shards.map((query) => departedFrom(query, shards));
		const tables = named.map(([name, relation]) => {
			requireReplaceable(statement, name, relation);
			const column = tenantColumnOf(name, sharding);
			const shares = shards.flatMap((query, index): Share | [] => {
				const { schema } = relations[index]?.get(name) ?? {};
				if (schema === undefined) return [];
				const gone = relation.columns.includes(column) ? (departed[index] ?? []) : [];
				const list = gone.map((tenant) => literal(tenant, dialect)).join(', ');
				const where =
					list && ` where coalesce(cast(${quoted(column)} as text), '') not in (${list})`;
				return { query, from: `${schema}.${quoted(name)} as own${where}` };
			});
			// In a rollout, one shard migrates before the other.
			const columns = relation.columns.filter((one) =>
				relations.every((all) => all.get(name)?.columns.includes(one) ?? true),
			);
			const table = `${relation.schema}.${quoted(name)}`;
			return `${quoted(name)} as (${unionOf(shares, { table, columns, dialect })})`;
		});
		return first(withTables(tables, statement));
	};
}

function relationsOf(rows: readonly SqlRow[]): ReadonlyMap<string, Relation> {
	return new Map(
		rows.map(({ name, schema, kind, columns }) => [
			String(name),
			{
				schema: String(schema),
				isView: kind === 'v' || kind === 'm',
				columns: JSON.parse(String(columns ?? '[]')),
			},
		]),
	);
}

/** The tenants whose rows a shard still has, although they have arrived on another one. */
function departedFrom(source: Query, shards: readonly Query[]): readonly string[] {
	return source(packedTenants)
		.map(({ name }) => String(name))
		.filter((tenant) => shards.some((query) => serves(query, tenant)));
}

function serves(shard: Query, tenant: string): boolean {
	return (
		shard(sql`select 1 from flotilla_tenants where name = ${tenant} and state = 'open'`).length > 0
	);
}

function requireReplaceable({ strings }: SqlStatement, name: string, relation: Relation): void {
	if (relation.isView)
		rejectCheck(
			`The view ${name} would show the rows of only one shard.`,
			'Query its tables instead.',
		);
	const { tokens } = parsedSql(strings);
	const isQualified = tokens.some(
		(token, at) =>
			nameOf(token)?.toLowerCase() === name.toLowerCase() &&
			isSyntax(tokens[at - 1], '.') &&
			nameOf(tokens[at - 2])?.toLowerCase() === relation.schema.replaceAll('"', '').toLowerCase(),
	);
	if (isQualified)
		rejectCheck(
			`${relation.schema}.${name} would show the rows of only one shard.`,
			'Leave out the schema.',
		);
}

function unionOf(
	[own, ...others]: readonly Share[],
	{ table, columns, dialect }: { table: string; columns: readonly string[]; dialect: Dialect },
): string {
	const list = columns.map(quoted).join(', ');
	const item = dialect === 'sqlite' ? tupleOf(columns, dialect) : 'row_to_json(own)::text';
	const items = others.flatMap(({ query, from }) =>
		query(text(`select ${item} as item from ${from}`)).map((row) => String(row.item)),
	);
	const select = `select ${list} from ${own?.from}`;
	if (items.length === 0) return select;
	if (dialect === 'sqlite') return `${select} union all select * from (values ${items.join(', ')})`;
	const rows = literal(`[${items.join(',')}]`, dialect);
	return `${select} union all select ${list} from json_populate_recordset(null::${table}, ${rows})`;
}

function withTables(tables: readonly string[], { strings, values }: SqlStatement): SqlStatement {
	const hasWith = beginsWith(parsedSql(strings).tokens, 'with');
	const [before, after] = hasWith ? ['select * from (', '\n) as checked'] : ['', ''];
	const parts = strings.with(0, `with ${tables.join(', ')} ${before}${strings[0]}`);
	return { strings: parts.with(-1, `${parts.at(-1)?.replace(/;\s*$/, '')}${after}`), values };
}
