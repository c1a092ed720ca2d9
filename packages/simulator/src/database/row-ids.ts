import type { SqlStatement } from 'flotilla/engine';
import type { SqliteConnection, SqliteStatement } from 'flotilla/internal';
import { codeOf, hasPhrase } from 'flotilla/internal/sql';
import { memoizedBySql, parsedSql } from './parsed-sql.ts';

const hasAutoincrement = memoizedBySql((definition) =>
	hasPhrase(codeOf(definition, 'sqlite'), 'autoincrement'),
);

/** The last id that a statement took, and the last id of the table before. */
export interface TakenIds {
	readonly table: string;
	readonly before: number;
	readonly last: number;
}

/**
 * Assigns the ids of tables with `autoincrement` like PostgreSQL's sequences: a transaction takes
 * them at the insert and they are never reused, so a lower id may be committed after a higher one.
 */
export class RowIds {
	readonly #connection: SqliteConnection;
	/** The last taken id of each table, committed or not. */
	readonly #taken: Map<string, number>;
	/** The table of an insert, if it has such ids. */
	readonly #tables: WeakMap<readonly string[], { readonly table: string | undefined }> =
		new WeakMap();
	readonly #prepared: Map<string, SqliteStatement> = new Map();

	/** @param taken Must outlive the connection. */
	constructor(connection: SqliteConnection, taken: Map<string, number>) {
		this.#connection = connection;
		this.#taken = taken;
	}

	/** Call it before the first run of a statement in a transaction. Returns `undefined` if that takes no ids. */
	prepare({ strings }: SqlStatement): Omit<TakenIds, 'last'> | undefined {
		const table = this.#tableOf(strings);
		if (table === undefined) return undefined;
		return { table, before: this.#skipTo(table, this.#taken.get(table) ?? 0) };
	}

	/** Call it after that run. */
	taken({ table, before }: Omit<TakenIds, 'last'>): TakenIds {
		const last = this.#lastOf(table);
		this.#taken.set(table, last);
		return { table, before, last };
	}

	/** Repeats an insert with the same ids as before. */
	takeAgain<R>({ table, before, last }: TakenIds, insert: () => R): R {
		const from = this.#skipTo(table, before);
		const result = insert();
		const by = this.#lastOf(table) - last;
		if (by > 0) {
			const sql = `update "${table}" set rowid = rowid - ? where rowid > ?`;
			this.#compiled(sql).run([BigInt(by), BigInt(from)]);
		}
		return result;
	}

	/** Makes the next id of a table higher than `taken`, and returns the one before it. */
	#skipTo(table: string, taken: number): number {
		const last = this.#lastOf(table);
		if (last < taken) this.#continueFrom(table, taken);
		return Math.max(last, taken);
	}

	#lastOf(table: string): number {
		const [row] = this.#compiled('select seq from sqlite_sequence where name = ?').all([table]);
		return Number(row?.seq ?? 0);
	}

	#continueFrom(table: string, last: number): void {
		const values = [BigInt(last), table];
		if (this.#compiled('update sqlite_sequence set seq = ? where name = ?').run(values) > 0) return;
		this.#compiled('insert into sqlite_sequence (seq, name) values (?, ?)').run(values);
	}

	#tableOf(strings: readonly string[]): string | undefined {
		const known = this.#tables.get(strings);
		if (known !== undefined) return known.table;
		const { verb, target = '' } = parsedSql(strings);
		const table = verb === 'insert' ? this.#withTakenIds(target) : undefined;
		this.#tables.set(strings, { table });
		return table;
	}

	#withTakenIds(table: string): string | undefined {
		const sql = `select name, sql from sqlite_schema where type = 'table' and name = ? collate nocase`;
		const [row] = this.#compiled(sql).all([table]);
		return row !== undefined && hasAutoincrement(String(row.sql)) ? String(row.name) : undefined;
	}

	#compiled(sql: string): SqliteStatement {
		return this.#prepared.getOrInsertComputed(sql, () => this.#connection.prepare(sql));
	}
}
