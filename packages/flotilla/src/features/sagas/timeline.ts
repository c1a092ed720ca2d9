import { sql } from '../../database/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import type { SagaTimeline } from '../../service/saga.ts';
import { sagaStateOf, stepStateOf } from './stored-names.ts';

/** Implements `timelineOf`. It leaves the values of the steps in the database, because they may be large. */
export async function readTimeline(
	session: SqlSession,
	id: string,
): Promise<SagaTimeline | undefined> {
	const [saga] = (await session.query(sql`select state from flotilla_sagas where id = ${id}`)).rows;
	if (saga === undefined) return undefined;
	const { rows } = await session.query(sql`
		select step, state, at_ms from flotilla_saga_steps where saga = ${id} order by number`);
	return {
		state: sagaStateOf(saga.state),
		steps: rows.map((row) => ({
			name: String(row.step),
			state: stepStateOf(row.state),
			atMs: Number(row.at_ms),
		})),
	};
}
