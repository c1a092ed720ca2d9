import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import type { Database, Statements, Value } from './database.ts';

/** A file with WAL, synced before each response. All transactions share one connection. */
export class SqliteDatabase implements Database {
	readonly #db: DatabaseSync;
	readonly #prepared = new Map<string, StatementSync>();
	readonly #statements: Statements = {
		run: async (sql, ...values) => Number(this.#prepare(sql).run(...values).changes),
		all: async <Row>(sql: string, ...values: Value[]) => this.#prepare(sql).all(...values) as Row[],
	};
	/** Resolves after the last requested work. */
	#last: Promise<unknown> = Promise.resolve();

	constructor(name: string) {
		const directory = process.env.STORE_DATA ?? '.';
		mkdirSync(directory, { recursive: true });
		this.#db = new DatabaseSync(join(directory, `${name}.sqlite`));
		this.#db.exec('pragma journal_mode = wal; pragma synchronous = full; pragma foreign_keys = on');
	}

	run(sql: string, ...values: Value[]): Promise<number> {
		return this.#inTurn(() => this.#statements.run(sql, ...values));
	}

	all<Row>(sql: string, ...values: Value[]): Promise<readonly Row[]> {
		return this.#inTurn(() => this.#statements.all<Row>(sql, ...values));
	}

	transaction<Result>(work: (t: Statements) => Promise<Result>): Promise<Result> {
		return this.#inTurn(async () => {
			this.#db.exec('begin immediate');
			try {
				const result = await work(this.#statements);
				this.#db.exec('commit');
				return result;
			} catch (error) {
				if (this.#db.isTransaction) this.#db.exec('rollback');
				throw error;
			}
		});
	}

	#inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
		const result = this.#last.then(work);
		this.#last = result.catch(() => {});
		return result;
	}

	#prepare(sql: string): StatementSync {
		let statement = this.#prepared.get(sql);
		if (statement === undefined) {
			statement = this.#db.prepare(sql);
			this.#prepared.set(sql, statement);
		}
		return statement;
	}
}
