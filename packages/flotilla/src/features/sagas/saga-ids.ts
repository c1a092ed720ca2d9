import { sql } from '../../database/sql.ts';
import type { IdKind } from '../../database/tenant-ids.ts';
import type { SqlSession } from '../../host/database.ts';

export const sagaIds: IdKind = { name: 'saga', table: sql`flotilla_sagas`, column: sql`id` };

/** Gives a tenant the id under which an earlier release has kept signals for the saga that it has just started. */
export async function claimEarlierId(
	session: SqlSession,
	id: string,
	tenant: string,
): Promise<void> {
	await session.query(sql`
		update flotilla_earlier_ids set tenant = ${tenant} where kind = 'saga' and id = ${id}`);
}
