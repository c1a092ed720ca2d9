// Asks PostgreSQL's catalogue what stands behind a name.

import type { SqlRow, SqlStatement } from '../../../host/database.ts';
import type { Access } from '../../../sql/description.ts';
import type { CodeForm } from '../../../sql/stored-code.ts';
import { type Sql, sql } from '../../statements/sql.ts';
import { type Hazard, SHAREABLE } from './hazards.ts';

export type ObjectKind = 'relation' | 'function' | 'operator' | 'type' | 'schemas';

/** A name to look up. The kind `schemas` stands for all on the search path. */
export interface ObjectName {
	readonly kind: ObjectKind;
	/** Without one, the search path decides. `*` is any schema. */
	readonly schema?: string | undefined;
	readonly name: string;
}

/** Something that runs when an object is used. It has one of `code`, `target`, `hazard` and `isOpaque`. */
export interface Part {
	/** In words: `the default of orders.created_at`. */
	readonly label: string;
	/** The uses that reach it. Default: all. */
	readonly on?: readonly Access[];
	/** The column whose default it is. */
	readonly defaultOf?: string;
	/** The name under which a statement can read it like a column. */
	readonly asColumn?: string;
	readonly code?: string;
	readonly form?: CodeForm;
	/** Whether a write to the object is one to the tables in its code, as for a view. */
	readonly passesWrites?: boolean;
	readonly target?: ObjectName;
	/** How the target is used. Default: like the object. */
	readonly access?: Access;
	readonly usesDefaults?: boolean;
	readonly hazard?: Hazard;
	/** A function in C that is not immutable. Only its name says what it does. */
	readonly isOpaque?: boolean;
}

export interface CatalogueObject {
	readonly id: number;
	/** Changes with its definition. See `stampOf`. */
	readonly stamp: number;
	/** For a function: the transaction that has written its definition. */
	readonly writtenIn?: number;
	/** Whether the names in its code may be found on another search path. */
	readonly hasOwnPath: boolean;
	readonly parts: readonly Part[];
}

/** Objects with smaller ids are a part of the server, and never change. */
export const FIRST_USER_ID = 16_384;

/**
 * The sum of the transaction ids that have written the catalogue's rows about some objects. Each default, trigger, rule,
 * policy, constraint and partition of a table has a row in `pg_depend`, which a change writes anew.
 */
function stampOf(ids: Sql): Sql {
	return sql`(
		select coalesce(sum(xmin::text::int8), 0) from (
			select xmin from pg_depend
			where refclassid = any ('{pg_class,pg_type,pg_namespace}'::regclass[]::oid[]) and refobjid = any (${ids})
			union all select xmin from pg_class where oid = any (${ids})
			union all select xmin from pg_trigger where tgrelid = any (${ids})
			union all select xmin from pg_proc where oid = any (${ids})
		) as written)`;
}

/** Hidden in a subquery, the number of ids does not make the server plan the statement each time. */
const givenIds = sql`(select ids from given)::oid[]`;

function withIds(objects: Iterable<CatalogueObject>, result: (isSame: Sql) => Sql): Sql {
	const stamps = new Map<number, number>();
	for (const { id, stamp } of objects) stamps.set(id, stamp);
	let sum = 0n;
	for (const stamp of stamps.values()) sum += BigInt(stamp);
	const ids = `{${[...stamps.keys()].join()}}`;
	return sql`
		with given as materialized (select ${ids}::text::oid[] as ids)
		select ${result(sql`${stampOf(givenIds)} = ${String(sum)}::text::numeric`)} as is_same`;
}

/** Returns whether the objects are as they were when they were read. */
export function askUnchanged(objects: Iterable<CatalogueObject>): SqlStatement {
	return withIds(objects, (isSame) => isSame);
}

/** Fails if they are not, so that a COMMIT can follow without waiting for the response. */
export function requireUnchanged(objects: Iterable<CatalogueObject>): SqlStatement {
	return withIds(objects, (isSame) => sql`1 / (${isSame})::int`);
}

/** Fails if a function has been replaced or dropped. It costs a fraction of `requireUnchanged`. */
export function requireSameFunction({ id, writtenIn }: CatalogueObject): SqlStatement {
	return sql`
		select 1 / count(*) as is_same from pg_catalog.pg_proc
		where oid = ${String(id)}::text::oid and xmin = ${String(writtenIn)}::text::xid`;
}

/** The tables and views in the service's own schema. */
export const ownTables: SqlStatement = sql`
	select relname::text as name from pg_class
	where relnamespace = (select oid from pg_namespace where nspname = current_schema())
		and relkind in ('r', 'p', 'v', 'f') and not relispartition
		and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = pg_class.oid and deptype = 'e')
	order by 1`;

const changesOfRows = sql`array['insert', 'update']`;

/** The events of the trigger `t`. */
const triggerEvents = sql`array_remove(array[
	case when t.tgtype & 4 > 0 then 'insert' end,
	case when t.tgtype & 8 > 0 then 'delete' end,
	case when t.tgtype & 16 > 0 then 'update' end], null)`;

function target(kind: Sql, id: Sql, catalogue: Sql, [name, schema]: readonly [Sql, Sql]): Sql {
	return sql`(
		select json_build_object('kind', ${kind}, 'name', x.${name}, 'schema', xs.nspname)
		from ${catalogue} x join pg_namespace xs on xs.oid = x.${schema} where x.oid = ${id})`;
}

const relation = (id: Sql): Sql =>
	target(sql`'relation'`, id, sql`pg_class`, [sql`relname`, sql`relnamespace`]);
const routine = (id: Sql): Sql =>
	target(sql`'function'`, id, sql`pg_proc`, [sql`proname`, sql`pronamespace`]);
const type = (id: Sql): Sql =>
	target(sql`'type'`, id, sql`pg_type`, [sql`typname`, sql`typnamespace`]);

/** The server accepts only immutable functions in keys, but believes the declaration of a stored one. */
const partsOfRelation = sql`
	select json_build_object('label', 'the foreign table ' || label, 'hazard', 'unknown') where o.relkind = 'f'
	union all
	select json_build_object('label', 'the catalogue ' || label, 'hazard', 'transaction') where o.oid < 16384
	union all
	select json_build_object('label', 'the settings', 'hazard', 'session', 'on', array['update']) where o.relname = 'pg_settings'
	union all
	select json_build_object('label', 'a column of ' || label, 'target', ${type(sql`a.atttypid`)})
	from pg_attribute a where attrelid = o.oid and atttypid >= 16384
	union all
	select json_build_object('label', 'a cast of ' || label, 'target', ${routine(sql`castfunc`)})
	from pg_cast where o.reltype in (castsource, casttarget) and castfunc <> 0
	union all
	select json_build_object('label', 'the default of ' || label || '.' || quote_ident(attname),
		'defaultOf', case when attgenerated = '' then attname end, 'form', 'expressions', 'code', pg_get_expr(adbin, adrelid))
	from pg_attrdef join pg_attribute on attrelid = adrelid and attnum = adnum where adrelid = o.oid
	union all
	select json_build_object('label', 'the check ' || conname || ' of ' || label, 'on', ${changesOfRows},
		'form', 'expressions', 'code', pg_get_expr(conbin, conrelid))
	from pg_constraint where conrelid = o.oid and contype = 'c'
	union all
	select json_build_object('label', 'a key of ' || label, 'target', ${routine(sql`d.refobjid`)})
	from pg_depend d
	where classid = 'pg_class'::regclass and refclassid = 'pg_proc'::regclass
		and objid = any (array(select indexrelid from pg_index where indrelid = o.oid) || o.oid)
	union all
	select json_build_object('label', 'the constraint ' || k.conname || ' of ' || k.conrelid::regclass, 'on', ${triggerEvents},
		'hazard', 'deferred')
	from pg_trigger t join pg_constraint k on k.oid = tgconstraint where tgrelid = o.oid and tginitdeferred
	union all
	select json_build_object('label', 'the trigger ' || tgname || ' of ' || label, 'on', ${triggerEvents},
		'target', ${routine(sql`t.tgfoid`)},
		'form', 'trigger', 'code', case when tgqual is not null or tgnargs > 0 then pg_get_triggerdef(t.oid) end)
	from pg_trigger t where tgrelid = o.oid and not tgisinternal and tgenabled <> 'D'
	union all
	select json_build_object('label', 'the foreign key ' || conname, 'on', array[event], 'target', ${relation(sql`k.conrelid`)},
		'access', case when event = 'delete' and action = 'c' then 'delete' else 'update' end, 'usesDefaults', action = 'd')
	from pg_constraint k, lateral (values ('delete', confdeltype), ('update', confupdtype)) as actions (event, action)
	where k.oid in (select tgconstraint from pg_trigger where tgrelid = o.oid) and confrelid = o.oid and action in ('c', 'n', 'd')
	union all
	select json_build_object('label', 'the policy ' || polname || ' of ' || label, 'form', 'expressions', 'code', pg_get_expr(tree, polrelid))
	from pg_policy, lateral (values (polqual), (polwithcheck)) as trees (tree)
	where polrelid = o.oid and o.relrowsecurity and tree is not null
	union all
	select json_build_object('label', 'the view ' || label, 'passesWrites', true, 'form', 'sql', 'code', pg_get_viewdef(o.oid))
	where o.relkind = 'v' and o.oid >= 16384
	union all
	select json_build_object('label', 'the rule ' || rulename || ' of ' || label, 'form', 'rule', 'code', pg_get_ruledef(r.oid),
		'on', array[case ev_type when '2' then 'update' when '3' then 'insert' else 'delete' end])
	from pg_rewrite r where ev_class = o.oid and ev_type <> '1' and o.oid >= 16384
	union all
	select json_build_object('label', 'a partition of ' || label, 'target', ${relation(sql`i.inhrelid`)},
		'on', case when access is not null then array['update'] end, 'access', access)
	from pg_inherits i, unnest(array[null, 'insert', 'delete']) as access
	where inhparent = o.oid and (access is null or o.relkind = 'p')
	union all
	select json_build_object('label', 'a computed column of ' || label, 'asColumn', proname, 'target', ${routine(sql`p.oid`)})
	from pg_depend d join pg_proc p on d.classid = 'pg_proc'::regclass and p.oid = d.objid
	where d.refclassid = 'pg_type'::regclass and d.refobjid = o.reltype`;

const partsOfFunction = sql`
	select json_build_object('label', 'the function ' || label, 'isOpaque', true)
	where o.provolatile <> 'i' and (o.oid < 16384 or language in ('c', 'internal'))
	union all
	select json_build_object('label', 'the function ' || label || ' in ' || language, 'hazard', 'unknown')
	where language not in ('c', 'internal', 'sql', 'plpgsql')
	union all
	select json_build_object('label', 'the function ' || label, 'form', language,
		'code', case when o.prosrc = '' then pg_get_function_sqlbody(o.oid) else o.prosrc end)
	where o.oid >= 16384 and language in ('sql', 'plpgsql')
	union all
	select json_build_object('label', 'a default of ' || label, 'form', 'expressions', 'code', pg_get_expr(o.proargdefaults, 0))
	where o.oid >= 16384 and o.proargdefaults is not null
	union all
	select json_build_object('label', 'the aggregate ' || label, 'target', ${routine(sql`d.refobjid`)})
	from pg_depend d
	where o.prokind = 'a' and classid = 'pg_proc'::regclass and objid = o.oid and refclassid = 'pg_proc'::regclass
	union all
	select json_build_object('label', 'a type of ' || label, 'target', ${type(sql`used`)})
	from unnest(coalesce(o.proallargtypes, o.proargtypes::oid[]) || o.prorettype) as used where used >= 16384`;

const partsOfOperator = sql`
	select json_build_object('label', 'the operator ' || o.oprname, 'target', ${routine(sql`o.oprcode`)})`;

const partsOfType = sql`
	select json_build_object('label', 'the type ' || label, 'target', ${type(sql`used`)})
	from (
		values (o.typbasetype), (o.typelem)
		union select atttypid from pg_attribute where attrelid = o.typrelid
		union select rngsubtype from pg_range where o.oid in (rngtypid, rngmultitypid)
	) as inner_types (used) where used >= 16384
	union all
	select json_build_object('label', 'a cast of ' || label, 'target', ${routine(sql`castfunc`)})
	from pg_cast c where o.oid in (castsource, casttarget) and c.oid >= 16384 and castfunc <> 0
		and (o.oid >= 16384 or greatest(castsource, casttarget) < 16384)
	union all
	select json_build_object('label', 'the default of the domain ' || label, 'on', ${changesOfRows},
		'form', 'expressions', 'code', pg_get_expr(o.typdefaultbin, 0))
	where o.typdefaultbin is not null
	union all
	select json_build_object('label', 'the check ' || conname || ' of the domain ' || label, 'on', ${changesOfRows},
		'form', 'expressions', 'code', pg_get_expr(conbin, 0))
	from pg_constraint where contypid = o.oid and contype = 'c'`;

/** Whether the schema of the object `o` is a wanted one. @param isOnPath Decides for a name without a schema. */
function isWanted(schema: Sql, isOnPath: Sql = sql`s.nspname = any (current_schemas(true))`): Sql {
	return sql`
		join pg_namespace s on s.oid = ${schema}
			and case when w.schema is null then ${isOnPath} else w.schema in ('*', s.nspname) end`;
}

/** For each kind: its objects as `o`, with a `label` and `has_own_path`, and their parts. */
const sources: Readonly<Record<ObjectKind, readonly [objects: Sql, parts: Sql]>> = {
	relation: [
		sql`join pg_class o on o.relname = w.name ${isWanted(sql`o.relnamespace`, sql`pg_table_is_visible(o.oid)`)},
			lateral (select o.oid::regclass::text as label, false as has_own_path) as more`,
		partsOfRelation,
	],
	function: [
		sql`join pg_proc o on o.proname = w.name and (o.oid >= 16384 or not w.is_listed) ${isWanted(sql`o.pronamespace`)},
			lateral (
				select o.proname || '()' as label, lanname::text as language,
					o.prosecdef or o.proconfig is not null as has_own_path
				from pg_language l where l.oid = o.prolang) as more`,
		partsOfFunction,
	],
	operator: [
		sql`join pg_operator o on o.oprname = w.name and o.oid >= 16384 ${isWanted(sql`o.oprnamespace`)},
			lateral (select false as has_own_path) as more`,
		partsOfOperator,
	],
	type: [
		sql`join pg_type o on o.typname = w.name ${isWanted(sql`o.typnamespace`)},
			lateral (select o.oid::regtype::text as label, false as has_own_path) as more`,
		partsOfType,
	],
	schemas: [
		sql`join pg_namespace o on o.nspname = any (current_schemas(false)), lateral (select false as has_own_path) as more`,
		sql`select null::json where false`,
	],
};

/**
 * Returns a row for each object that one of the names may mean, except for the server's operators and harmless functions.
 * Printing a definition waits while its table is locked exclusively.
 */
export function lookUp(kind: ObjectKind, names: readonly ObjectName[]): SqlStatement {
	const [objects, parts] = sources[kind];
	const wanted = JSON.stringify(
		names.map(({ schema, name }, index) => ({
			index,
			schema,
			name,
			is_listed: SHAREABLE.has(name),
		})),
	);
	return sql`
		select w.index, json_strip_nulls(json_build_object(
			'id', o.oid::int8,
			'stamp', case when o.oid < 16384 and o.tableoid <> 'pg_namespace'::regclass then 0 else ${stampOf(sql`array[o.oid]`)} end,
			'writtenIn', case when o.tableoid = 'pg_proc'::regclass then o.xmin::text::int8 end,
			'hasOwnPath', has_own_path,
			'parts', array(${parts})))::text as object
		from json_to_recordset(${wanted}::text::json) as w (index int, schema text, name name, is_listed boolean) ${objects}`;
}

/** Sorts the rows of `lookUp` by the index of their name. */
export function objectsOf(rows: readonly SqlRow[], count: number): readonly CatalogueObject[][] {
	const objects = Array.from({ length: count }, (): CatalogueObject[] => []);
	for (const { index, object } of rows) objects[Number(index)]?.push(JSON.parse(String(object)));
	return objects;
}
