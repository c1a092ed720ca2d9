import type { SqlStatement } from 'flotilla/engine';
import type { SqliteConnection, SqliteStatement } from 'flotilla/internal';
import { hasPhrase } from 'flotilla/internal/sql';
import { memoized } from '../kernel/collections.ts';
import { parsedSql } from './parsed-sql.ts';

/** The comments before the parameters that stand for the log's functions of PostgreSQL. */
const marks = [
	'/* take positions */ ',
	'/* take pending positions */ ',
	'/* settled position */ ',
] as const;

const markedParameter = memoized((strings: readonly string[]) => {
	const index = strings.findIndex((text) => marks.some((mark) => text.endsWith(mark)));
	return { index, mark: marks.find((mark) => strings[index]?.endsWith(mark)) };
});

const STATE = `
	select max((select coalesce(max(position), 0) from flotilla_log), coalesce(settled, 0)) as used,
		(select count(*) from flotilla_log where position is null) as pending, settled
	from (select (select settled from flotilla_log_settled) as settled)`;

/** An open transaction. */
export interface Writer {
	/** Its statements that have changed rows. */
	readonly writes: readonly SqlStatement[];
	hasPositions: boolean;
	/** Set if a server would have made another transaction wait for it. This one rejects it instead. */
	hasLost: boolean;
}

/**
 * The sequence of the positions of a log. A transaction takes them before its COMMIT, so a lower one may commit later, and
 * one that fails leaves a gap.
 */
export class LogPositions {
	#last = 0;
	/** The first position of each transaction that has taken some, and has not ended. */
	readonly #writers = new Map<Writer, number>();
	readonly #states = new WeakMap<SqliteConnection, SqliteStatement>();

	/** Gives the marked parameter of a statement its value, which stays when the statement is repeated. */
	resolve(statement: SqlStatement, writer: Writer, connection: SqliteConnection): SqlStatement {
		const { index, mark } = markedParameter(statement.strings);
		if (mark === undefined) return statement;
		const [state] = this.#states
			.getOrInsertComputed(connection, () => connection.prepare(STATE))
			.all([]);
		const last = Math.max(this.#last, Number(state?.used));
		const given = Number(statement.values[index]);
		const count = mark === '/* take pending positions */ ' ? Number(state?.pending) : given;
		this.#last = last + count;
		// Settling waits for the writers, and they take turns until the first time.
		if (mark === '/* settled position */ ' || state?.settled === null) {
			for (const other of this.#writers.keys()) if (other !== writer) this.#reject(other);
		}
		if (count > 0) {
			writer.hasPositions = true;
			this.#writers.getOrInsert(writer, last);
		}
		return { ...statement, values: statement.values.with(index, last) };
	}

	/**
	 * Rejects the writers with lower positions that may change a row of this one. On a server it would have waited for
	 * their locks, and taken its positions afterwards.
	 */
	committed(writer: Writer): void {
		const first = this.#writers.get(writer);
		if (first === undefined) return;
		this.#writers.delete(writer);
		for (const [other, position] of this.#writers) {
			if (position < first && mayShareRow(other, writer)) this.#reject(other);
		}
	}

	/** Called when a transaction has ended without a commit, or a statement of it has failed, which releases its lock. */
	forget(writer: Writer): void {
		if (this.#writers.has(writer)) this.#reject(writer);
	}

	/** Called when the machine stops. The sequence continues after the stored positions, as on a copy. */
	reset(): void {
		this.#writers.clear();
		this.#last = 0;
	}

	#reject(writer: Writer): void {
		writer.hasLost = true;
		this.#writers.delete(writer);
	}
}

/** A plain insert that meets a row of the earlier commit fails when it is repeated. */
function mayShareRow(later: Writer, earlier: Writer): boolean {
	const written = earlier.writes.map(({ strings }) => parsedSql(strings).target);
	return later.writes.some(({ strings }) => {
		const { verb, target, tokens } = parsedSql(strings);
		const mayReplace =
			verb !== 'insert' || hasPhrase(tokens, 'do update') || hasPhrase(tokens, 'or replace');
		return mayReplace && (target === undefined || written.includes(target));
	});
}
