import { schemaOf } from '../../../database/migrations/service-schema.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { DatabaseDeclaration, Dialect, SqlSession } from '../../../host/database.ts';
import type { Table } from '../model/table-rules.ts';

/** The schema of the platform's tables, as a quoted name. */
export const platformSchema: Sql = sql`(select relnamespace::regnamespace::text from pg_class where oid = 'flotilla_tenants'::regclass)`;

/** Reads the tables of a service and of the platform. */
export async function readTables(
	session: SqlSession,
	dialect: Dialect,
	declaration: DatabaseDeclaration | undefined,
): Promise<readonly Table[]> {
	const query = dialect === 'sqlite' ? inSqlite : inPostgres(schemaOf(declaration));
	const { rows } = await session.query(query);
	return rows.map(({ description }) => JSON.parse(String(description)));
}

function inPostgres(schema: string | undefined): Sql {
	const columns = sql`select attname from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped`;
	const parts = sql`select c.oid union select relid::oid from pg_partition_tree(c.oid)`;
	const triggers = sql`
		select distinct name from (
			select tgname as name, tgenabled as enabled from pg_trigger
			where tgrelid in (${parts}) and not tgisinternal and tgtype & 12 <> 0 and tgname <> 'flotilla_guard'
			union all select rulename, ev_enabled from pg_rewrite where ev_class = c.oid and ev_type in ('3', '4')
		) as triggers`;
	return sql`
		select json_build_object(
			'name', relname,
			'id', format('%I.%I', nspname, relname),
			'isPartitioned', relkind = 'p',
			'columns', array(${columns} and attgenerated = '' order by attnum),
			'nullable', array(${columns} and not attnotnull),
			'types', (
				select coalesce(json_object_agg(attname, coalesce(
					(select 'text with the collation ' || collname from pg_collation where oid = attcollation and not collisdeterministic),
					case base.typtype when 'e' then 'text' else base.typname::text end)), '{}')
				from pg_attribute join pg_type as own on own.oid = atttypid
					join pg_type as base on base.oid = coalesce(nullif(own.typbasetype, 0), own.oid)
				where attrelid = c.oid and attnum > 0 and not attisdropped),
			'keys', array(
				select json_build_object('name', (select relname from pg_class where oid = indexrelid), 'isDeferrable', not indimmediate, 'columns', array(
					select (select attname from pg_attribute where attrelid = c.oid and attnum = indkey[place])
					from generate_series(0, indnkeyatts - 1) as place))
				from pg_index where indrelid = c.oid and (indisunique or indisexclusion)),
			'references', array(
				select json_build_object('table', (select relname from pg_class where oid = confrelid), 'id', confrelid::regclass::text, 'pairs', array(
					select json_build_array(
						(select attname from pg_attribute where attrelid = conrelid and attnum = own),
						(select attname from pg_attribute where attrelid = confrelid and attnum = other))
					from unnest(conkey, confkey) as pair (own, other)))
				from pg_constraint where conrelid = c.oid and contype = 'f' and conparentid = 0),
			'outsiders', array(
				select conrelid::regclass::text from pg_constraint where confrelid = c.oid and connamespace <> c.relnamespace),
			'triggers', array(${triggers} where enabled in ('O', 'A')),
			'replicaTriggers', array(${triggers} where enabled in ('R', 'A')),
			'hasHiddenRows', row_security_active(c.oid) and exists (select from (${parts}) as parts where pg_relation_size(oid) > 0),
			'guard', (select proname from pg_trigger join pg_proc on pg_proc.oid = tgfoid where tgrelid = c.oid and tgname = 'flotilla_guard')
		)::text as description
		from pg_class as c join pg_namespace as n on n.oid = relnamespace
		where relkind in ('r', 'p') and not relispartition
			and (nspname = cast(${schema} as text) or relnamespace::regnamespace::text = ${platformSchema})
			and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
		order by relname`;
}

/** The result of a subquery may lose its mark as JSON, and would become a string. */
const inSqlite = sql`
	select json_object(
		'name', c.name,
		'id', '"' || replace(c.name, '"', '""') || '"',
		'isPartitioned', json('false'),
		'columns', json((select json_group_array(name) from pragma_table_xinfo(c.name) where hidden = 0)),
		'nullable', json((select json_group_array(name) from pragma_table_xinfo(c.name) where not "notnull" and not pk)),
		'keys', json((
			select json_group_array(json_object('name', name, 'columns', json(columns))) from (
				select i.name, (select json_group_array(name) from pragma_index_info(i.name)) as columns
				from pragma_index_list(c.name) as i where i."unique" and i.origin <> 'pk'
				union all select c.name || '_pkey', json_group_array(name) from pragma_table_info(c.name) where pk having count(*) > 0))),
		'references', json((
			select json_group_array(json_object('table', target, 'pairs', json(pairs))) from (
				select f."table" as target, json_group_array(json_array(f."from",
					coalesce(f."to", (select name from pragma_table_info(f."table") where pk = f.seq + 1)))) as pairs
				from pragma_foreign_key_list(c.name) as f group by f.id))),
		'outsiders', json('[]'),
		'triggers', json((
			select json_group_array(name) from sqlite_schema
			where type = 'trigger' and tbl_name = c.name and substr(name, 1, 15) <> 'flotilla_guard_')),
		'types', json('{}'),
		'replicaTriggers', json('[]'),
		'hasHiddenRows', json('false'),
		'guard', (select name from sqlite_schema where type = 'trigger' and tbl_name = c.name and substr(name, 1, 15) = 'flotilla_guard_')
	) as description
	from sqlite_schema as c where type = 'table' and substr(name, 1, 7) <> 'sqlite_' order by name`;
