import { serverNow } from '../../../database/clocks/shared-clock.ts';
import { tenantInSql } from '../../../database/migrations/tenant-ids.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { Database } from '../../../host/database.ts';
import { text } from '../store/sql-text.ts';

/**
 * Finds work for a whole shard that has begun or is due on one of some shards. A schedule that ran before a move on one shard and
 * after it on the other would serve the tenant twice, or not at all.
 */
export async function findDueSchedule(databases: readonly Database[]): Promise<string | undefined> {
	const times = await Promise.all(
		databases.map((database) =>
			database.snapshot((session) =>
				session.query(sql`select ${serverNow(database.dialect)} as now`),
			),
		),
	);
	const latestMs = Math.max(...times.map(({ rows }) => Number(rows[0]?.now)));
	for (const database of databases) {
		const { rows } = await database.exclusive((session) =>
			session.query(sql`
				select operation from flotilla_jobs
				where service = ${database.name} and state <> 'rejected' and (state <> 'delayed' or due_ms <= ${latestMs})
					and ${text(tenantInSql(database.dialect, 'context'))} is null
				limit 1`),
		);
		if (rows[0] !== undefined) return String(rows[0].operation);
	}
	return undefined;
}
