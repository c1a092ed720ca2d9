import type { Dialect, SqlResult, SqlSession, SqlStatement } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import { RawStatements } from '../statements/raw-statements.ts';
import { type SqlParameter, sqlOf } from '../statements/sql.ts';
import { pagesOf } from './pages.ts';
import { PostgresSession } from './postgres-session.ts';
import { rawQuery } from './raw-query.ts';
import { readingTags, runTag } from './reading.ts';
import { type Nesting, type SavepointParticipant, Savepoints } from './savepoints.ts';
import type { Reader, Writer } from './session.ts';

/** The handle of one run of a transaction. */
export interface OpenWriter {
	readonly t: Writer;
	readonly nesting: Nesting;
	/**
	 * Called when the handler has returned, before the platform writes.
	 *
	 * @throws {FlotillaError} `FLOTILLA_TX_NESTED`: a nested transaction is still open, or has undone work beside it.
	 */
	end(): void;
}

/** The session of a handler, whose statements count as work for its savepoints. */
class WriterSession implements SqlSession, Nesting {
	/** Most transactions have none. */
	savepoints: Savepoints | undefined;
	hasWork = false;
	readonly #session: SqlSession;

	constructor(session: SqlSession) {
		this.#session = session;
	}

	noteWork(): void {
		this.hasWork = true;
		this.savepoints?.noteWork();
	}

	query(statement: SqlStatement): Promise<SqlResult> {
		this.noteWork();
		return this.#session.query(statement);
	}
}

/** Makes the handles `t` of one database, without the members of features. */
export class Handles {
	readonly #dialect: Dialect;
	readonly #limits: Limits;
	readonly #statements: RawStatements;

	constructor(dialect: Dialect, limits: Limits) {
		this.#dialect = dialect;
		this.#limits = limits;
		this.#statements = new RawStatements(dialect);
	}

	reader(given: SqlSession): Reader {
		// A snapshot of SQLite has neither changes nor settings to undo.
		if (this.#dialect === 'sqlite') return this.#reader(given, undefined);
		let opened: Savepoints | undefined;
		return this.#reader(
			new PostgresSession(given, false),
			() => (opened ??= new Savepoints(given, [])),
		);
	}

	/** @param participants May still grow until the handler starts. */
	writer(given: SqlSession, participants: readonly SavepointParticipant[] = []): OpenWriter {
		const postgres = this.#dialect === 'postgres' ? new PostgresSession(given, true) : undefined;
		const session = new WriterSession(postgres ?? given);
		const savepoints = (): Savepoints =>
			(session.savepoints ??= new Savepoints(given, participants));
		const t: Writer = Object.assign(this.#reader(session, savepoints), {
			run: runTag(session),
			savepoint: <T>(work: () => Promise<T> | T) => savepoints().run(work),
		});
		const end = (): void => {
			session.savepoints?.checkEnded();
			postgres?.restore();
		};
		return { t, nesting: session, end };
	}

	#reader(session: SqlSession, savepoints: (() => Savepoints) | undefined): Reader {
		const [dialect, limits] = [this.#dialect, this.#limits];
		const { one, first, all } = readingTags(session, limits);
		let cursors = 0;
		return {
			dialect,
			one,
			first,
			all,
			pages:
				(schema, size) =>
				(strings, ...parameters) => {
					const parts = { session, dialect, limits, cursor: `pages_${++cursors}` };
					return pagesOf(
						parts,
						sqlOf(strings, parameters as SqlParameter[]),
						schema,
						size,
					) as never;
				},
			query: (text, values = []) =>
				rawQuery({ session, dialect, limits, savepoints }, this.#statements.of(text), values),
		};
	}
}
