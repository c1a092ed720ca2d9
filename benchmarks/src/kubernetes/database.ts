import { globSync, writeFileSync } from 'node:fs';
import { HOST } from './sandbox.ts';
import { eventually, type Site, sh, startServer } from './shell.ts';

const POOLER = `
[databases]
* = host=127.0.0.1 user=postgres
[pgbouncer]
listen_addr = ${HOST}
unix_socket_dir =
auth_type = any
pool_mode = transaction
max_client_conn = 1000
`;

/** Starts PostgreSQL in the sandbox. Containers reach only PgBouncer. @returns The URL of PgBouncer. */
export async function startDatabase(site: Site): Promise<string> {
	const bin = globSync('/usr/lib/postgresql/*/bin').sort().at(-1);
	const settings = '-h 127.0.0.1 -k /run -c max_connections=200 -c max_prepared_transactions=200';
	await sh(`
		install -d -o postgres postgres; mount --mkdir --bind postgres /run/postgres; cd /run/postgres
		runuser -u postgres -- ${bin}/initdb -D data -A trust --no-sync --encoding UTF8 --locale C
		runuser -u postgres -- ${bin}/pg_ctl start -D data -l log -o '${settings}'`);
	writeFileSync('/run/pgbouncer.ini', POOLER);
	startServer(site, 'pgbouncer --user postgres /run/pgbouncer.ini');
	const url = `postgres://postgres@${HOST}:6432/postgres`;
	await eventually(() => sh(`psql ${url} -c 'select 1'`));
	return url;
}

/** Returns the ids of the orders that payments has charged, once for each charge. */
export async function chargedOrders(): Promise<readonly string[]> {
	const query = "select order_id from payments where state = 'captured'";
	return (await sh(`psql postgres://postgres@127.0.0.1/shop_payments -Atc "${query}"`)).split('\n');
}
