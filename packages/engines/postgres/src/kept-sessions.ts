// Tells a proxy that keeps a session for each client from a pooler. Both invent the process id that they announce.

import type { Client } from 'pg';
import { type ClientOptions, openClient } from './client.ts';

/**
 * An expression: whether the session has the client's `application_name` from its startup message. A pooler opens its sessions
 * for no client in particular, and sets the name later.
 */
export const IS_OWN_STARTUP =
	"(select source = 'client' and setting = reset_val from pg_settings where name = 'application_name')";

/**
 * Whether the peer leaves the idle session of a client unused, and starts a new one for the next client. No pooler does: it
 * exists to share idle sessions. Any other outcome is `false`, because treating a peer as a pooler is always safe.
 */
export async function keepsSessions(options: ClientOptions): Promise<boolean> {
	await using opened = new AsyncDisposableStack();
	const connect = async (): Promise<Client> =>
		opened.adopt((await openClient(options)).client, (client) => {
			client.connection.end();
			client.connection.stream.destroy();
		});
	const mark = `select pg_backend_pid() as pid, clock_timestamp()::text as at, '${crypto.randomUUID()}'`;
	try {
		const first = await connect();
		const [idle] = (await first.query(mark)).rows;
		const second = await connect();
		const { rows } = await second.query(
			`select from pg_stat_activity own, pg_stat_activity idle
			where own.pid = pg_backend_pid() and own.backend_start > cast($1 as timestamptz)
				and idle.pid = $2 and idle.state = 'idle' and idle.query = $3`,
			[idle.at, idle.pid, mark],
		);
		const [again] = (await first.query(mark)).rows;
		return rows.length === 1 && again.pid === idle.pid;
	} catch {
		return false;
	}
}
