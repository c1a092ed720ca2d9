import { list, type Sql, sql } from '../database/sql.ts';
import type { Database } from '../host/database.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import { sagaMarker } from './idempotency-store.ts';
import { workLimits } from './limits.ts';

/** The handler that says which sagas of a service have not ended. */
export const livingSagasHandler = 'living-sagas';

/**
 * Deletes expired records of commands that sagas have called, once these have ended: a failed saga may send its
 * commands again after months. Keeps the records of sagas that live, and of those whose service cannot be asked.
 * Returns the number of the records that it has looked at.
 */
export async function sweepSagaRecords(
	database: Database,
	nowMs: number,
	peers: Pick<Peers, 'request'>,
): Promise<number> {
	const { rows } = await database.snapshot((session) =>
		session.query(sql`
			select key from flotilla_once where expires_at_ms < ${nowMs} and key like ${`%${sagaMarker}%`}
			limit ${workLimits.sweepBatchSize}`),
	);
	if (rows.length === 0) return 0;
	const keys = rows.map(({ key }) => String(key));
	const living = await livingOf(new Set(keys.map(sagaOfRecord)), peers);
	const keysOf = (isLiving: boolean): Sql =>
		list(['', ...keys.filter((key) => living.has(sagaOfRecord(key)) === isLiving)]);
	await database.transaction(async (session) => {
		await session.query(sql`
			delete from flotilla_once where expires_at_ms < ${nowMs} and key in (${keysOf(false)})`);
		await session.query(sql`
			update flotilla_once set expires_at_ms = ${nowMs + workLimits.recordExtensionMs}
			where expires_at_ms < ${nowMs} and key in (${keysOf(true)})`);
	});
	return rows.length;
}

function sagaOfRecord(key: string): string {
	return key.slice(key.indexOf(sagaMarker) + sagaMarker.length);
}

/** Asks the services of sagas which of these have not ended. */
async function livingOf(
	sagas: ReadonlySet<string>,
	peers: Pick<Peers, 'request'>,
): Promise<ReadonlySet<string>> {
	const byService = Map.groupBy(sagas, (saga) => saga.slice(0, saga.indexOf('/')));
	const living = [...byService].map(async ([service, ofService]) => {
		try {
			const body = JSON.stringify({ service, sagas: ofService });
			const response = await peers.request({ service }, livingSagasHandler, body);
			return JSON.parse(new TextDecoder().decode(response)) as readonly string[];
		} catch {
			return ofService;
		}
	});
	return new Set((await Promise.all(living)).flat());
}
