// Jobs and sagas run by themselves, and must never be in two queues. So a move first packs them into `flotilla_parcels`. Their
// workers find them gone, as after a takeover. The target unpacks them, or the source if the move is aborted.

import { storedId, tenantMark } from '../../../context/tenant-ids.ts';
import { tenantInSql } from '../../../database/migrations/tenant-ids.ts';
import type { Dialect, ScriptSession, SqlSession } from '../../../host/database.ts';
import type { Move } from '../model/move-life.ts';
import type { Table } from '../model/table-rules.ts';
import { columnList, literal, pagesOf, text, tupleOf } from '../store/sql-text.ts';
import type { Passage } from './tenant-rows.ts';

/** A condition for the rows whose column `context` has a tenant. The first half only saves time. */
export function hasOrigin(tenant: string, dialect: Dialect): string {
	const member = literal(`"tenant":${JSON.stringify(tenant)}`, dialect);
	const found = `${dialect === 'sqlite' ? 'instr' : 'strpos'}(context, ${member}) > 0`;
	return `case when ${found} then ${tenantInSql(dialect, 'context')} = ${literal(tenant, dialect)} else false end`;
}

function isSagaOf(tenant: string, dialect: Dialect): string {
	const suffix = storedId(tenant, '');
	const value = literal(suffix, dialect);
	const hasSuffix = `substr(id, length(id) - length(${value}) + 1) = ${value}`;
	if (dialect === 'sqlite') return hasSuffix;
	return `split_part(id, '${tenantMark}', -1) = ${literal(suffix.slice(tenantMark.length), dialect)} and ${hasSuffix}`;
}

/** @param tables Those of the platform. */
export async function pack(
	session: ScriptSession,
	{ tenant, version }: Move,
	{ tables, dialect }: { readonly tables: readonly Table[]; readonly dialect: Dialect },
): Promise<void> {
	const sagas = `flotilla_sagas where ${isSagaOf(tenant, dialect)}`;
	// Each write for a saga changes its row first.
	if (dialect === 'postgres')
		await session.script(`select count(*) from (select from ${sagas} for update) as locked`);
	const packed = [
		{ name: 'flotilla_saga_steps', where: `saga in (select id from ${sagas})`, order: 'saga' },
		{ name: 'flotilla_saga_signals', where: `saga in (select id from ${sagas})`, order: 'saga' },
		{ name: 'flotilla_saga_pieces', where: `saga in (select id from ${sagas})`, order: 'saga' },
		{ name: 'flotilla_sagas', where: isSagaOf(tenant, dialect), order: 'id' },
		{ name: 'flotilla_jobs', where: hasOrigin(tenant, dialect), order: 'entry' },
	];
	for (const { name, where, order } of packed) {
		// A job gets a new entry. Only their order matters.
		const columns = (tables.find((one) => one.name === name) as Table).columns.filter(
			(one) => one !== 'entry',
		);
		const insert = `
			insert into flotilla_parcels (version, table_name, number, column_list, tuple)
			select ${version}, '${name}', row_number() over (order by ${order}), ${literal(columnList(columns), dialect)}, ${tupleOf(columns, dialect)}`;
		const remove = `delete from ${name} where ${where}`;
		await session.script(
			dialect === 'sqlite'
				? `${insert} from ${name} where ${where}; ${remove}`
				: `with removed as (${remove} returning *) ${insert} from removed`,
		);
	}
}

/** Puts the packed work into the queues of the target, which may be the source itself. */
export async function unpack(
	{ source, target, copied }: Passage,
	{ version }: Move,
	dialect: Dialect,
): Promise<void> {
	const { rows } = await source.query(
		text(
			`select table_name, column_list from flotilla_parcels where version = ${version} and number = 1 order by table_name`,
		),
	);
	for (const { table_name: table, column_list: columns } of rows) {
		const query = `select tuple as item from flotilla_parcels where version = ${version} and table_name = '${table}' order by number`;
		for await (const page of pagesOf(source, query, dialect)) {
			await target.script(`insert into ${table} (${columns}) values ${page.join(',')}`);
			copied(page.length);
		}
	}
}

export async function countParcels(session: SqlSession, { version }: Move): Promise<number> {
	const query = `select count(*) as count from flotilla_parcels where version = ${version}`;
	return Number((await session.query(text(query))).rows[0]?.count);
}

export function deleteParcels(session: ScriptSession, { version }: Move): Promise<void> {
	return session.script(`delete from flotilla_parcels where version = ${version}`);
}
