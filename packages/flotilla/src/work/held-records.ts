import { list, type Sql, sql } from '../database/statements/sql.ts';
import type { Database } from '../host/database.ts';
import { workLimits } from './limits.ts';

/** Returns those of some holders, such as `trips/ID`, that have not ended or cannot be asked. */
export type LivingHolders = (holders: readonly string[]) => Promise<ReadonlySet<string>>;

/**
 * Deletes expired records whose holder has ended, and extends the others: failed work may send its commands again after
 * months. Returns the number of the records that it has looked at.
 */
export async function sweepHeldRecords(
	database: Database,
	nowMs: number,
	livingOf: LivingHolders,
): Promise<number> {
	const { rows } = await database.snapshot((session) =>
		session.query(sql`
			select key, holder from flotilla_once where expires_at_ms < ${nowMs} and holder is not null
			limit ${workLimits.sweepBatchSize}`),
	);
	if (rows.length === 0) return 0;
	const living = await livingOf([...new Set(rows.map(({ holder }) => String(holder)))]);
	const keysOf = (isLiving: boolean): Sql => {
		const chosen = rows.filter(({ holder }) => living.has(String(holder)) === isLiving);
		return list(['', ...chosen.map(({ key }) => String(key))]);
	};
	await database.transaction(async (session) => {
		await session.query(sql`
			delete from flotilla_once where expires_at_ms < ${nowMs} and key in (${keysOf(false)})`);
		await session.query(sql`
			update flotilla_once set expires_at_ms = ${nowMs + workLimits.recordExtensionMs}
			where expires_at_ms < ${nowMs} and key in (${keysOf(true)})`);
	});
	return rows.length;
}
