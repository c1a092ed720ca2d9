import type { SqlResult, SqlSession, SqlStatement } from '../../host/database.ts';
import { postgresParameters } from '../statements/postgres-parameters.ts';
import { sql } from '../statements/sql.ts';
import { issue } from './issue.ts';
import { mayChangeSettings, rejectSessionState } from './session-state.ts';

/** A setting that was only ever set in a transaction is empty after it. */
const saved = (name: string) =>
	sql`coalesce(nullif(current_setting(${`flotilla.${name}`}, true), ''), current_setting(${name}))`;

const save = sql`
	select set_config('flotilla.role', ${saved('role')}, true),
		set_config('flotilla.search_path', ${saved('search_path')}, true)`;

const restore = sql`
	select set_config('role', ${saved('role')}, true), set_config('search_path', ${saved('search_path')}, true)`;

/** The session of a handler on PostgreSQL. It takes further kinds of parameters, and may change its role and search path. */
export class PostgresSession implements SqlSession {
	readonly #session: SqlSession;
	readonly #writes: boolean;
	#hasSaved = false;

	/** @param writes Whether the platform writes after the handler. */
	constructor(session: SqlSession, writes: boolean) {
		this.#session = session;
		this.#writes = writes;
	}

	/** @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`, at once: the statement would leave state in its connection. */
	query(statement: SqlStatement): Promise<SqlResult> {
		rejectSessionState(statement);
		if (this.#writes && mayChangeSettings(statement.strings)) {
			// Each time, because a rollback to a savepoint may have undone it.
			issue(this.#session, save);
			this.#hasSaved = true;
		}
		const values = postgresParameters(statement.values);
		return this.#session.query(values === statement.values ? statement : { ...statement, values });
	}

	/** Gives the platform its role and its search path back. */
	restore(): void {
		if (this.#hasSaved) issue(this.#session, restore);
		this.#hasSaved = false;
	}
}
