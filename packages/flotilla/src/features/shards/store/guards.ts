// A trigger on each table passes the gate of each row's tenant. So no statement changes a row that has been copied to another
// shard, or adds one that its tenant would never see: not that of another tenant, of a schedule, or of another program.

import { sql } from '../../../database/statements/sql.ts';
import type { Dialect, ScriptSession, SqlSession } from '../../../host/database.ts';
import type { Table } from '../model/table-rules.ts';
import { platformSchema } from './catalogue.ts';
import { strangerMark } from './gates.ts';
import { literal, quoted, sourceOf, text } from './sql-text.ts';

/** The statements that give all tables their guards; none if they have them. */
export async function missingGuards(
	session: SqlSession,
	tables: readonly Table[],
	{ column, dialect }: { readonly column: string; readonly dialect: Dialect },
): Promise<readonly string[]> {
	const unguarded = tables.filter(({ isGuarded }) => !isGuarded);
	if (dialect === 'sqlite') return unguarded.flatMap((table) => sqliteGuards(table, column));
	const { rows } = await session.query(sql`
		select ${platformSchema} as schema,
			(select prosrc from pg_proc where proname = 'flotilla_guard' and pronamespace::regnamespace::text = ${platformSchema}) as body`);
	const schema = String(rows[0]?.schema);
	const body = guardBody(schema, column);
	const replace = `create or replace function ${schema}.flotilla_guard() returns trigger language plpgsql as ${literal(body, dialect)}`;
	return [
		...(rows[0]?.body === body ? [] : [replace]),
		...unguarded.map(
			({ id }) =>
				`create trigger flotilla_guard after insert or update or delete on ${id} for each row execute function ${schema}.flotilla_guard()`,
		),
	];
}

function guardBody(schema: string, column: string): string {
	const check = (tenant: string): string => `
		perform from ${schema}.flotilla_tenants as gate where gate.name = ${tenant} and gate.state = 'open' for key share;
		if not found then
			perform from ${schema}.flotilla_gates as gate where gate.name = 'strangers' and gate.state = 'open' for key share;
		end if;
		if not found then
			raise check_violation using message = '${strangerMark}: this shard does not serve the tenant of a row of ' || tg_table_name;
		end if;`;
	const [before, after] = ['old', 'new'].map((row) => `${row}.${quoted(column)}::text`) as [
		string,
		string,
	];
	return `
begin
	if tg_op <> 'INSERT' then${check(before)}
	end if;
	if tg_op <> 'DELETE' and ${after} is distinct from ${before} then${check(after)}
	end if;
	return null;
end`;
}

function sqliteGuards({ name, id }: Table, column: string): readonly string[] {
	const rowsOf = { insert: ['new'], update: ['old', 'new'], delete: ['old'] };
	const isClosed = (row: string): string =>
		`not exists (select 1 from flotilla_tenants where name = cast(${row}.${quoted(column)} as text) and state = 'open')`;
	return Object.entries(rowsOf).map(
		([event, rows]) => `
		create trigger ${quoted(`flotilla_guard_${event}_${name}`)} after ${event} on ${id}
		when (${rows.map(isClosed).join(' or ')})
			and not exists (select 1 from flotilla_gates where name = 'strangers' and state = 'open')
		begin select raise(abort, '${strangerMark}: this shard does not serve the tenant of a row'); end`,
	);
}

/** Finds a tenant that has rows in a table without a guard, although the shard does not serve it. */
export async function findStranger(
	session: ScriptSession,
	table: Table,
	{ column, dialect }: { readonly column: string; readonly dialect: Dialect },
): Promise<string | undefined> {
	const tenant = `cast(own.${quoted(column)} as text)`;
	const { rows } = await session.query(
		text(`
		select ${tenant} as tenant from ${sourceOf(table, dialect)} as own
		where not exists (select 1 from flotilla_tenants as gate where gate.name = ${tenant} and gate.state = 'open') limit 1`),
	);
	return rows[0] && String(rows[0].tenant);
}
