import { issue } from '../database/session/issue.ts';
import { list, type Sql, sql } from '../database/statements/sql.ts';
import type { Database, SqlRow } from '../host/database.ts';
import { workLimits } from './limits.ts';

/** Returns those of some holders, such as `trips/ID`, that have not ended or cannot be asked. */
export type LivingHolders = (holders: readonly string[]) => Promise<ReadonlySet<string>>;

/**
 * Deletes the next records that have expired between two times. It extends those whose holder has not ended: failed work
 * may send its commands again after months.
 *
 * @returns The time from which on more may follow; `undefined` at the end.
 */
export async function sweepRecords(
	database: Database,
	{ fromMs, nowMs }: { readonly fromMs: number; readonly nowMs: number },
	livingOf: LivingHolders,
): Promise<number | undefined> {
	const { rows } = await database.snapshot(
		(session) =>
			session.query(sql`
			select scope, key, holder, expires_at_ms from flotilla_once
			where expires_at_ms >= ${fromMs} and expires_at_ms < ${nowMs}
			order by expires_at_ms limit ${workLimits.sweepBatchSize}`),
		'read-committed',
	);
	if (rows.length === 0) return undefined;
	const holders = new Set(rows.flatMap(({ holder }) => (holder === null ? [] : String(holder))));
	const living = holders.size === 0 ? holders : await livingOf([...holders]);
	const { kept = [], ended = [] } = Object.groupBy(rows, ({ holder }) =>
		holder !== null && living.has(String(holder)) ? 'kept' : 'ended',
	);
	const extendedMs = nowMs + workLimits.recordExtensionMs;
	await database.transaction(async (session) => {
		for (const chosen of conditionsFor(ended, nowMs))
			issue(session, sql`delete from flotilla_once where ${chosen}`);
		for (const chosen of conditionsFor(kept, nowMs))
			issue(session, sql`update flotilla_once set expires_at_ms = ${extendedMs} where ${chosen}`);
	});
	return rows.length < workLimits.sweepBatchSize ? undefined : Number(rows.at(-1)?.expires_at_ms);
}

/**
 * Selects records by their primary keys, unless a command has replaced them by now. With a join, or without the sum,
 * PostgreSQL may read the whole table for each batch.
 */
function conditionsFor(rows: readonly SqlRow[], nowMs: number): readonly Sql[] {
	return [...Map.groupBy(rows, ({ scope }) => String(scope))].map(([scope, ofScope]) => {
		const keys = list(ofScope.map(({ key }) => String(key)));
		return sql`scope = ${scope} and key in (${keys}) and expires_at_ms + 0 < ${nowMs}`;
	});
}
