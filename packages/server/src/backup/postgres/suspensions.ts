// A snapshot has rows that their database once accepted. Nothing that reacts to an insert, or that looks beyond the row, may act
// while they are loaded. All of this needs only the owner of the tables.
import { literal } from '../tables.ts';
import type { Run } from './session.ts';

/** Something that is switched off for the load. */
export interface Suspension {
	readonly kind: (typeof kinds)[number];
	/** Its name in a warning. */
	readonly subject: string;
	/** The statement that switches it on. */
	readonly resume: string;
	/** A statement that follows it, such as one for the comment of a constraint. */
	readonly finish: string | null;
	/** Has the search path with which the statements were written. */
	readonly run: Run;
}

/** In the order of their return. A view must not get rows that a policy hides, and a check may read a view. */
const kinds = ['foreign key', 'policy', 'view', 'check', 'reaction', 'privilege'] as const;

/** Whether the check `k` calls only immutable functions of PostgreSQL itself. Such a check accepts each row that it once has. */
const IS_PURE = String.raw`(
	k.conbin::text !~ '\{(SQLVALUEFUNCTION|COERCEVIAIO|COERCETODOMAIN) '
	and not exists (
		select from regexp_matches(k.conbin::text, ':(?:op)?funcid (\d+)', 'g') as called, pg_proc p
		where p.oid = called[1]::oid and (provolatile <> 'i' or pronamespace <> 'pg_catalog'::regnamespace)))`;

function suspensionsOf(relations: string): string {
	return `
		with recursive r as ${relations},
		types (oid) as (
			select atttypid from pg_attribute join r on r.oid = attrelid
			union
			select part from types join pg_type t using (oid), unnest(
				array[typbasetype, typelem] || array(select atttypid from pg_attribute where attrelid = typrelid)
					|| array(select rngsubtype from pg_range where rngtypid = t.oid)) as part),
		constraints as (
			select k.*, 'table' as sort, conrelid::regclass::text as owner from pg_constraint k join pg_class c on c.oid = conrelid
			where conrelid in (select oid from r) or confrelid in (select oid from r) and pg_has_role(relowner, 'usage')
			union all
			select k.*, 'domain', contypid::regtype::text from pg_constraint k join pg_type t on t.oid = contypid
			where contypid in (table types) and pg_has_role(typowner, 'usage'))
		select case contype when 'f' then 'foreign key' else 'check' end as kind, coninhcount > 0 as is_inherited, oid::bigint as place,
			format('%I of %s', conname, owner) as subject,
			format('alter %s %s drop constraint %I', sort, owner, conname) as suspend,
			format('alter %s %s add constraint %I %s', sort, owner, conname, pg_get_constraintdef(oid)) as resume,
			format('comment on constraint %I on %s %s is ', conname, nullif(sort, 'table'), owner)
				|| quote_literal(obj_description(oid, 'pg_constraint')) as finish
		from constraints k
		where conparentid = 0 and conislocal and (contype = 'f' or not convalidated or contype = 'c' and not ${IS_PURE})
		union all
		select 'policy', false, oid::bigint, name, format('alter table %s no force row level security', target),
			format('alter table %s force row level security', target), null
		from r join pg_class using (oid) where relforcerowsecurity
		union all
		select 'view', false, oid::bigint, name, format('refresh materialized view %s with no data', target),
			'refresh materialized view ' || target, null
		from r where relkind = 'm'
		union all
		select 'reaction', false, place, name, format('alter table %s disable %s', target, reaction),
			format('alter table %s enable %s %s', target, case state when 'A' then 'always' end, reaction), null
		from r join (
			-- Before PostgreSQL 15, the copy of a trigger in a partition counts as internal.
			select oid::bigint, tgrelid, tgenabled, format('trigger %I', tgname) from pg_trigger
			where not tgisinternal or tgparentid <> 0 and tgconstraint = 0
			union all
			select oid::bigint, ev_class, ev_enabled, format('rule %I', rulename) from pg_rewrite
		) as reactions (place, relation, state, reaction) on relation = r.oid
		where relkind = 'r' and state in ('O', 'A')
		union all
		select 'privilege', false, oid::bigint, name, format('grant %s on %s to current_user', privilege, target),
			format('revoke %s on %s from current_user', privilege, target), null
		from r, unnest(array['select', 'insert', 'truncate', 'references']) as privilege
		where relkind in ('r', 'p') and not has_table_privilege(oid, privilege)
		order by is_inherited, place`;
}

/** @param relations Those of a `PostgresReader`. */
export async function suspend(run: Run, relations: string): Promise<readonly Suspension[]> {
	const rows = await run(suspensionsOf(relations));
	for (const row of rows) await run(String(row.suspend));
	return rows.map((row) => ({ ...(row as unknown as Suspension), run }));
}

/** Switches everything on again. Returns a warning for each check or view that the loaded rows do not satisfy. */
export async function resume(suspensions: readonly Suspension[]): Promise<readonly string[]> {
	const warnings: string[] = [];
	for (const kind of kinds) {
		const own = suspensions.filter((one) => one.kind === kind);
		if (kind === 'view') warnings.push(...(await refresh(own)));
		for (const one of kind === 'view' ? [] : own) {
			if (kind === 'check') warnings.push(...(await addCheck(one)));
			else await one.run(one.resume);
			if (one.finish !== null) await one.run(one.finish);
		}
	}
	return warnings;
}

/** A check holds when its row is written. The time or another table may have changed since. */
async function addCheck({ run, resume, subject }: Suspension): Promise<readonly string[]> {
	const failure = await attempt(run, resume);
	if (failure === undefined) return [];
	await run(`${resume} not valid`);
	return [
		`The check ${subject} is NOT VALID now, so it applies only to rows that are written from now on: ${failure}.`,
	];
}

/** All views are empty, and reading an empty one fails. So a view succeeds only after those that it reads, even through functions. */
async function refresh(views: readonly Suspension[]): Promise<readonly string[]> {
	const failures = new Map<Suspension, string>();
	// Services that share a schema each list its views.
	const distinct = [...new Map(views.map((one) => [one.resume, one])).values()];
	for (const view of distinct) {
		const failure = await attempt(view.run, view.resume);
		if (failure !== undefined) failures.set(view, failure);
	}
	if (failures.size < distinct.length) return refresh([...failures.keys()]);
	return [...failures].map(
		([{ subject }, failure]) => `The materialized view ${subject} is not populated: ${failure}.`,
	);
}

/** Runs a statement under the policies, as the app would. Returns the message of its rejection, after which the transaction goes on. */
async function attempt(run: Run, statement: string): Promise<string | undefined> {
	const script = `
		begin
			perform set_config('row_security', 'on', true), set_config('flotilla.failure', '', true);
			execute ${literal(statement)};
		exception
			when insufficient_resources or system_error or transaction_rollback or lock_not_available or internal_error then raise;
			when others then perform set_config('flotilla.failure', sqlstate || ' ' || sqlerrm, true);
		end`;
	await run(`do ${literal(script)}`);
	const [row] = await run("select current_setting('flotilla.failure', true) as failure");
	return row?.failure ? String(row.failure) : undefined;
}
