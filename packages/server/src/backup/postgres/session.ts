import { setTimeout as sleep } from 'node:timers/promises';
import type { Database, SqlRow, SqlSession } from 'flotilla/engine';
import { listenerLocks, toolPrefix } from 'flotilla/internal';
import { fail } from '../options.ts';
import { literal } from '../tables.ts';

/** Runs a statement without parameters. */
export type Run = (statement: string) => Promise<readonly SqlRow[]>;

export function runnerOf(session: SqlSession): Run {
	return async (statement) => (await session.query({ strings: [statement], values: [] })).rows;
}

/** Gives a transaction the search path of one of the services that share it. Call it before each statement. */
export type SearchPathSwitch = (member: { readonly searchPath: string }) => Promise<void>;

export function searchPathSwitch(run: Run): SearchPathSwitch {
	let entered: unknown;
	return async (member) => {
		if (entered !== member)
			await run(`select set_config('search_path', ${literal(member.searchPath)}, true)`);
		entered = member;
	};
}

/** A connection to a server that the caller has for itself, with no transaction yet. */
export async function openSession(
	{ name, openSession: open }: Database,
	opened: AsyncDisposableStack,
): Promise<Run> {
	const run = open && opened.adopt(await open(), (one) => one.close()).runUncommitted;
	if (run === undefined) fail(`The engine of '${name}' has no sessions, which a backup needs.`);
	return async (statement) => (await run(statement)).rows;
}

/** The only connection of PGlite, in a transaction. */
export function holdTransaction(database: Database, opened: AsyncDisposableStack): Promise<Run> {
	const released = Promise.withResolvers<void>();
	opened.defer(released.resolve);
	return new Promise((resolve, reject) => {
		const hold = (session: SqlSession): Promise<void> => {
			resolve(runnerOf(session));
			return released.promise;
		};
		database.exclusive(hold).catch(reject);
	});
}

/**
 * Rejects a database to which a process of the app, or an earlier tool, is connected. Only a look after a mark is certain,
 * because a process may start at any time before it.
 *
 * @param sinceMs When this tool began to connect, by `performance.now()`.
 */
export async function rejectIfInUse(database: Database, sinceMs: number): Promise<void> {
	// The start of another role's session is null. The server cuts a name after 63 bytes.
	const find = () =>
		database.exclusive((session) =>
			runnerOf(session)(`
			select pid from pg_stat_activity, current_setting('application_name') as own,
				lateral (select pid in (select pid from pg_locks where locktype = 'advisory' and objsubid = 2
					and classid = ${listenerLocks} and objid = hashtext(own)::oid) as listens) as marked
			where datname = current_database() and pid <> pg_backend_pid() and case
				when application_name <> own and not listens then left(${literal(toolPrefix)} || application_name, 63) = own
				when not starts_with(application_name, ${literal(toolPrefix)}) then true
				else coalesce(backend_start < transaction_timestamp() - interval '${Math.ceil(performance.now() - sinceMs)} milliseconds', usename <> session_user)
			end`),
		);
	if ((await find()).length === 0) return;
	// The sessions of a process that has just stopped end a moment later.
	const [other] = await sleep(1_000).then(find);
	if (other === undefined) return;
	fail(
		`The database of '${database.name}' is in use by the session ${other.pid}. Stop all processes of the app first, and close the connections of any pooler.`,
	);
}
