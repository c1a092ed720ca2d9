// A copy is no change, so the service's triggers must not run for it. Switching them off also switches off the checks of foreign
// keys and of deferrable keys. The source has checked those within a tenant, and this file deals with the others.

import { sql } from '../../../database/statements/sql.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { ScriptSession } from '../../../host/database.ts';
import { quoted, text } from '../store/sql-text.ts';
import { rowsIn, type TenantRows } from './tenant-rows.ts';

function triggersOf({ tables }: TenantRows, kind: 'triggers' | 'replicaTriggers'): string[] {
	return tables.flatMap((table) => table[kind].map((one) => `${one} on ${table.name}`));
}

/** Makes sure that a transaction sees all rows, and that the service's triggers do not take a copy for a change. */
export async function handleAsCopies(session: ScriptSession, rows: TenantRows): Promise<void> {
	const [trigger] = triggersOf(rows, 'triggers');
	const runs = (name: string): string => `The trigger ${name} would run for each row that moves.`;
	// A policy then fails a statement instead of hiding rows from it.
	if (rows.dialect === 'postgres')
		await session.script('set local row_security = off; set constraints all deferred');
	if (trigger === undefined) return;
	if (rows.dialect === 'sqlite')
		reject(`${runs(trigger)} SQLite cannot switch it off, so simulate moves on PostgreSQL.`);
	const [forced] = triggersOf(rows, 'replicaTriggers');
	if (forced !== undefined) reject(`${runs(forced)} Enable it without \`always\` or \`replica\`.`);
	for (const { name, column, keys } of rows.tables)
		for (const key of keys)
			if (key.isDeferrable && !key.columns.includes(column))
				reject(`A move cannot check the key ${key.name} of ${name}. Make it \`not deferrable\`.`);
	await session.script('set local session_replication_role = replica').catch((cause: unknown) => {
		const remedy = 'the role needs a right: GRANT SET ON PARAMETER session_replication_role.';
		reject(`${runs(trigger)} To switch it off, ${remedy}`, cause);
	});
}

/** Rejects copies that refer to a row which an unsharded table lacks on this shard. */
export async function checkReferences(session: ScriptSession, rows: TenantRows): Promise<void> {
	if (triggersOf(rows, 'triggers').length === 0) return;
	for (const table of rows.tables) {
		for (const { table: other, id, pairs } of table.references) {
			if (rows.tables.some(({ name }) => name === other)) continue;
			const columns = pairs.map(([own]) => quoted(own)).join(', ');
			const matches = pairs.map(([own, theirs]) => `other.${quoted(theirs)} = own.${quoted(own)}`);
			const orphans = await session.query(
				text(`
				select 1 as found from (select distinct ${columns} from ${rowsIn(table, rows)}) as own
				where own.* is not null and not exists (select from ${id} as other where ${matches.join(' and ')} for key share) limit 1`),
			);
			if (orphans.rows.length > 0)
				reject(`A row of ${table.name} refers to a row of ${other} that the new shard lacks.`);
		}
	}
}

/** Connections keep the numbers that they have cached, so they could repeat those that a tenant brings along. */
export async function rejectCachedSequences(
	session: ScriptSession,
	{ tables: [table], dialect }: TenantRows,
): Promise<void> {
	if (dialect !== 'postgres' || table === undefined) return;
	const { rows } = await session.query(sql`
		select relname::text as name from pg_sequence join pg_class on oid = seqrelid
		where seqcache > 1 and relnamespace = (select relnamespace from pg_class where oid = cast(${table.id} as text)::regclass)`);
	if (rows[0] !== undefined)
		reject(
			`The sequence ${rows[0].name} could repeat the numbers of rows that move. Give it \`cache 1\`.`,
		);
}

function reject(message: string, cause?: unknown): never {
	throw new FlotillaError('FLOTILLA_MOVE_REJECTED', message, { cause });
}
