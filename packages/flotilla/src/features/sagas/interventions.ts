import { list, sql } from '../../database/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import type { Rejection } from './saga.ts';
import type { BegunSaga } from './saga-store.ts';
import { completedOutcome } from './stored-names.ts';
import type { Suspension } from './waits.ts';

/** Compensates sagas that have not ended, whatever they do now: their owners can write no more. Returns their ids. */
export async function compensateSagas(
	session: SqlSession,
	ids: readonly string[],
	reason: string,
): Promise<readonly string[]> {
	const rejection: Rejection = { reason };
	const { rows } = await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 0, bugs = 0, owner = '', epoch = epoch + 1,
			state = 'undoing', outcome = case when outcome = '' then ${JSON.stringify(rejection)} else outcome end
		where id in (${list(ids)}) and state in ('running', 'sleeping', 'blocked')
		returning id`);
	return rows.map(({ id }) => String(id));
}

/**
 * Has the steps of a child saga compensated, also if it has completed. Returns how long its parent must wait for that;
 * `undefined` when nothing is left to compensate.
 */
export async function compensateChild(
	session: SqlSession,
	id: string,
	parent: Pick<BegunSaga, 'id'>,
): Promise<Suspension | undefined> {
	// Read first: a child that ends later then wakes its parent.
	const signals = await session.query(sql`
		select signals from flotilla_sagas where id = ${parent.id}`);
	const rejection: Rejection = { reason: `its parent ${parent.id} was compensated.` };
	await session.query(sql`
		update flotilla_sagas set wake_at_ms = 0, attempts = 0, bugs = 0, owner = '', epoch = epoch + 1,
			state = 'undoing', outcome = ${JSON.stringify(rejection)}, response = null
		where id = ${id} and outcome in ('', ${completedOutcome})`);
	const { rows } = await session.query(sql`
		select 1 as found from flotilla_sagas where id = ${id} and state <> 'ended'`);
	if (rows.length === 0) return undefined;
	return { untilMs: Infinity, signalled: Number(signals.rows[0]?.signals) };
}
