import type { Logger } from '../../../call/logger.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { runTag } from '../../../database/session/reading.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Limits } from '../../../limits.ts';
import { sagaLimits } from '../limits.ts';
import { deleteSagas } from './rows.ts';
import { isUnfinishedById } from './states.ts';

export interface SagaSweepParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly log: Logger;
	readonly limits: Limits;
}

/**
 * Deletes some of the sagas that ended long ago, and the signals of some that never started. A child stays while its parent
 * may compensate it.
 *
 * @param fromMs The result of the previous batch. Beside an open snapshot, the index keeps the entries before it.
 * @returns `undefined` if none is left.
 */
export async function sweepSagas(
	{ database, clock, log, limits }: SagaSweepParts,
	fromMs = 0,
): Promise<number | undefined> {
	const now = sharedNow(database, clock);
	const isOld = sql`wake_at_ms < ${now} - ${limits.sagaRetentionMs}`;
	const firstBatch = sql`order by wake_at_ms limit ${sagaLimits.sweepBatchSize}`;
	const oldest = (state: Sql) => sql`
		select * from (select id, wake_at_ms from flotilla_sagas
			where state = ${state} and wake_at_ms >= ${fromMs} and ${isOld} ${firstBatch}) as oldest`;
	let nextMs: number | undefined;
	const swept = await database.transaction(async (session) => {
		const found = await session.query(
			sql`${oldest(sql`'ended'`)} union all ${oldest(sql`'expected'`)} ${firstBatch}`,
		);
		nextMs = Number(found.rows.at(-1)?.wake_at_ms);
		if (found.rows.length === 0) return [];
		// Locks the rows against a start, and gives those that stay another period.
		const { rows } = await session.query(sql`
			update flotilla_sagas set wake_at_ms = ${now}
			where id in (${list(found.rows.map(({ id }) => String(id)))}) and not (${isUnfinishedById}) and ${isOld}
			returning id, state, (
				select count(*) from flotilla_sagas as above
				where above.id = flotilla_sagas.parent and above.run = flotilla_sagas.parent_run) as parents`);
		const ids = rows.filter(({ parents }) => Number(parents) === 0).map(({ id }) => String(id));
		await deleteSagas({ run: runTag(session) }, list(['', ...ids]));
		await session.query(sql`
			delete from flotilla_earlier_ids where kind = 'saga' and id in (${list(['', ...ids])})`);
		return rows;
	}, 'read-committed');
	const expected = swept.filter(({ state }) => state === 'expected');
	if (expected.length > 0) {
		const fields = { sagas: expected.length, example: expected[0]?.id };
		log.warn('signals were dropped, because their sagas never started', fields);
	}
	return swept.length === sagaLimits.sweepBatchSize ? nextMs : undefined;
}
