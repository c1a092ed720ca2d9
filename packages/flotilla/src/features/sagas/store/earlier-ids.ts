import type { IdKind } from '../../../database/migrations/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { Writes } from './rows.ts';

export const sagaIds: IdKind = {
	name: 'saga',
	table: sql`flotilla_sagas`,
	column: sql`id`,
	isUnclaimed: sql`state = 'expected'`,
};

/** Gives a tenant the id under which an earlier release has kept signals for the command that it has just called. */
export async function claimEarlierId(
	t: Writes,
	id: string,
	tenant: string | undefined,
): Promise<void> {
	await t.run`update flotilla_earlier_ids set tenant = ${tenant} where kind = 'saga' and id = ${id}`;
}

/** The error of a saga whose id is contested: see `ResolvedId`. */
export const contestedSignals: string =
	"An earlier release has kept signals for the id of this saga without their tenant, so it does not get them. If they are this tenant's, send them again. Then retry the saga.";

/** Makes a new saga failed work before its first step. It would otherwise wait for a signal that may have come already. */
export async function failContested(session: SqlSession, id: string): Promise<void> {
	await session.query(sql`
		update flotilla_sagas set state = 'failed', error = ${contestedSignals} where id = ${id}`);
}
