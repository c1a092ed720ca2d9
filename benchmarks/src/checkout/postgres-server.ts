import { randomBytes } from 'node:crypto';
import connect from 'postgres';
import { childrenOf, type ProcessTree, parentOf, titleOf } from '../harness/process-tree.ts';

/** The title of a process that serves a connection: `postgres: USER DATABASE HOST(PORT) STATE`. */
const CLIENT_TITLE = /^postgres: \S+ (?<database>\S+) \S+\(\d+\)/;

/**
 * Connects to the PostgreSQL server at this URL.
 *
 * @throws {Error} The server does not run on this machine, so it cannot be measured.
 */
export async function postgresServer(url: string) {
	const sql = connect(url, { max: 1 });
	const [row] = await sql`select pg_backend_pid() as id`;
	// The server starts a child for each connection.
	const server = parentOf(row?.id);
	if (server === undefined) {
		await sql.end();
		throw new Error('PostgreSQL does not run on this machine');
	}
	const databaseOf = (id: number) => CLIENT_TITLE.exec(titleOf(id))?.groups?.database;
	return {
		id: server,
		sql,
		/** Returns the processes of the server, except those that serve other databases. */
		processes: ({ database }: { readonly database: string }): ProcessTree => ({
			roots: [server],
			without: childrenOf(server).filter((id) => (databaseOf(id) ?? database) !== database),
		}),
		close: () => sql.end(),
	};
}

/** Creates a database on the server at `FLOTILLA_POSTGRES_URL`, and drops it when `opened` closes. */
export async function newDatabase(opened: AsyncDisposableStack) {
	const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
	const { sql, processes, close } = await postgresServer(url);
	opened.defer(close);
	const database = `bench_${randomBytes(4).toString('hex')}`;
	await sql.unsafe(`create database ${database}`);
	opened.defer(async () => void (await sql.unsafe(`drop database ${database} with (force)`)));
	return {
		url: Object.assign(new URL(url), { pathname: database }).href,
		processes: () => processes({ database }),
	};
}

/** Runs one statement in a schema, on a separate connection. */
export async function rowsAt(url: string, schema: string, text: string): Promise<connect.Row[]> {
	const sql = connect(url, { max: 1, connection: { search_path: schema } });
	return sql.unsafe(text).finally(() => sql.end());
}

export async function postgresVersion(url: string): Promise<string> {
	return (await rowsAt(url, 'public', 'show server_version'))[0]?.server_version;
}
