// A trigger on each table passes the gate of each row's tenant. So no statement changes a row that has been copied to another
// shard, or adds one that its tenant would never see: not that of another tenant, of a schedule, or of another program.
// The trigger of an unsharded table only notes that the transaction has written it, which `keepUnsharded` rejects.

import { sql } from '../../../database/statements/sql.ts';
import type { Dialect, ScriptSession } from '../../../host/database.ts';
import type { Sharding } from '../../../service/sharding.ts';
import {
	isOfPlatform,
	type Table,
	type TenantTable,
	tenantColumnOf,
} from '../model/table-rules.ts';
import { platformSchema } from './catalogue.ts';
import { strangerMark, unshardedSetting } from './gates.ts';
import { literal, quoted, sourceOf, text } from './sql-text.ts';

/** The guard that a table must have. `column` is `undefined` for an unsharded table. */
interface Guard {
	readonly table: Table;
	readonly column: string | undefined;
}

/** Returns the tables that lack their guard, or have that of other options. */
export function missingGuards(
	tables: readonly Table[],
	sharding: Sharding,
	dialect: Dialect,
): readonly Guard[] {
	return tables.flatMap((table) => {
		const { name, guard } = table;
		const column = sharding.unsharded.includes(name) ? undefined : tenantColumnOf(name, sharding);
		const isGuarded =
			dialect === 'sqlite' ? guard !== null || column === undefined : guard === functionOf(column);
		return isOfPlatform(table) || isGuarded ? [] : { table, column };
	});
}

export async function addGuards(
	session: ScriptSession,
	guards: readonly Guard[],
	dialect: Dialect,
): Promise<void> {
	if (dialect === 'sqlite') {
		for (const { table, column } of guards)
			for (const statement of sqliteGuards(table, column as string))
				await session.script(statement);
		return;
	}
	// A trigger that waits for a table makes all its other users wait.
	await session.script("set local lock_timeout = '3s'");
	const schema = (await session.query(sql`select ${platformSchema} as schema`)).rows[0]?.schema;
	for (const [column, some] of Map.groupBy(guards, (guard) => guard.column)) {
		const name = `${schema}.${quoted(functionOf(column))}()`;
		const body = column === undefined ? noteBody : guardBody(String(schema), column);
		// The role that writes a table need not have rights on the gates.
		await session.script(`
			create or replace function ${name} returns trigger language plpgsql
			security definer set search_path = pg_catalog, pg_temp as ${literal(body, dialect)}`);
		for (const { table } of some)
			await session.script(`
				create or replace trigger flotilla_guard after insert or update or delete on ${table.id}
				for each row execute function ${name}`);
	}
}

/** PostgreSQL cuts a name after 63 bytes. */
function functionOf(column: string | undefined): string {
	const name = column === undefined ? 'flotilla_unsharded' : `flotilla_guard_${column}`;
	return name.slice(0, new TextEncoder().encodeInto(name, new Uint8Array(63)).read);
}

const noteBody = `begin perform set_config('${unshardedSetting}', 'written', true); return null; end`;

function guardBody(schema: string, column: string): string {
	const check = (tenant: string): string => `
		perform from ${schema}.flotilla_tenants as gate where gate.name = ${tenant} and gate.state = 'open' for key share;
		if not found then
			perform from ${schema}.flotilla_gates as gate where gate.name = 'strangers' and gate.state = 'open' for key share;
		end if;
		if not found then
			raise check_violation using message = '${strangerMark}: this shard does not serve the tenant of a row of ' || tg_table_name
				|| '. It is elsewhere, or paused by a move: see flotilla shards list';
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
	table: TenantTable,
	dialect: Dialect,
): Promise<string | undefined> {
	const tenant = `cast(own.${quoted(table.column)} as text)`;
	const { rows } = await session.query(
		text(`
		select ${tenant} as tenant from ${sourceOf(table, dialect)} as own
		where not exists (select 1 from flotilla_tenants as gate where gate.name = ${tenant} and gate.state = 'open') limit 1`),
	);
	return rows[0] && String(rows[0].tenant);
}
