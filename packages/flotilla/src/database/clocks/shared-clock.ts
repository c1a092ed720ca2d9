import type { Clock } from '../../host/clock.ts';
import type { Database, Dialect } from '../../host/database.ts';
import { type Sql, sql } from '../statements/sql.ts';

const postgresNow = sql`cast(floor(extract(epoch from statement_timestamp()) * 1000) as bigint)`;
const sqliteNow = sql`cast(round(unixepoch('now', 'subsec') * 1000) as integer)`;

/**
 * The current time in milliseconds since 1970, as a piece of SQL. Processes that share a database have different
 * clocks, so they all use that of its server, or of its members.
 */
export function sharedNow(
	database: Pick<Database, 'kind' | 'dialect' | 'nowMs'>,
	clock: Clock,
): Sql {
	if (database.kind === 'server') return serverNow(database.dialect);
	return sql`${database.nowMs?.() ?? clock.wallMs()}`;
}

/** The current time by the clock of a database server. */
export function serverNow(dialect: Dialect): Sql {
	return dialect === 'postgres' ? postgresNow : sqliteNow;
}
