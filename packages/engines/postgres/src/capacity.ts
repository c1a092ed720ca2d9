import { sql } from 'flotilla';
import type { ServerCapacity, ServerConnection, SqlStatement } from 'flotilla/engine';
import { listenerLocks } from 'flotilla/internal';

/** The first key of the advisory locks that announce pool sizes: "flot" in ASCII. */
const CLAIMS = 0x66_6c_6f_74;

/**
 * Announces the size of a pool for as long as the session lasts, as the second key of a shared advisory lock. Every role
 * can read those locks, in all databases of the server.
 */
export function claim(connections: number): SqlStatement {
	return sql`select pg_advisory_lock_shared(${CLAIMS}::int, ${connections}::int)`;
}

/** Announces that a session listens for a service. See `listenerLocks`. */
export function presence(toolName: string): SqlStatement {
	return sql`select pg_advisory_lock_shared(${listenerLocks}::int, hashtext(left(${toolName}::text, 63)))`;
}

export async function capacityOf(
	connection: ServerConnection,
): Promise<Pick<ServerCapacity, 'allowed' | 'claimed'>> {
	// PostgreSQL 16 has added `reserved_connections`.
	const { rows } = await connection.execute(sql`
		select current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
				- coalesce(current_setting('reserved_connections', true)::int, 0) as allowed,
			(select coalesce(sum(objid::bigint), 0) from pg_locks
				where locktype = 'advisory' and classid = ${CLAIMS} and objsubid = 2) as claimed`);
	return { allowed: Number(rows[0]?.allowed), claimed: Number(rows[0]?.claimed) };
}
