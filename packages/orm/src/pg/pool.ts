import pg from 'pg';
import type { Connection } from '../connection.ts';
import { type PgQueryConfig, type PgResult, pgResult } from './result.ts';

/** The types of `pg` omit its conversion of parameters. */
const { prepareValue } = (pg as unknown as { utils: { prepareValue(value: unknown): unknown } })
	.utils;

/**
 * The part of `Pool` and `Client` of `pg` that query libraries use. Parameters and rows are converted by `pg` itself.
 * It has no cursors, `copy` or `listen`.
 */
// Drizzle recognizes a pool by the name of its class.
export class PgPool {
	readonly #connection: Connection;

	constructor(connection: Connection) {
		this.#connection = connection;
	}

	/** Runs one statement. Rejects with a `DriverError`. */
	query<Row = Record<string, unknown>>(
		statement: string | PgQueryConfig,
		values?: readonly unknown[],
	): Promise<PgResult<Row>>;
	query(statement: string | PgQueryConfig, callback: PgCallback): void;
	query(statement: string | PgQueryConfig, values: readonly unknown[], callback: PgCallback): void;
	query(
		statement: string | PgQueryConfig,
		second?: readonly unknown[] | PgCallback,
		third?: PgCallback,
	): Promise<PgResult> | undefined {
		const [values, callback] = typeof second === 'function' ? [undefined, second] : [second, third];
		const config = typeof statement === 'string' ? { text: statement } : statement;
		const result = this.#run(config, values ?? config.values ?? []);
		if (callback === undefined) return result;
		result.then((value) => callback(null, value), callback);
		return undefined;
	}

	/** Returns a client for a nested transaction, from `begin` to `commit`. This one rejects all work until its `release`. */
	async connect(): Promise<PgPool> {
		return new PgPool(this.#connection.reserve());
	}

	/** Ends a client of `connect`. */
	release(): void {
		this.#connection.release();
	}

	/** Does nothing: the platform handles the events of connections. */
	on(): this {
		return this;
	}

	/** Does nothing, like `on`. */
	removeListener(): this {
		return this;
	}

	/** Does nothing, like `on`. */
	off(): this {
		return this;
	}

	async #run(config: PgQueryConfig, values: readonly unknown[]): Promise<PgResult> {
		if ('submit' in config) {
			throw new TypeError('Cursors and streams of pg cannot run in a transaction. Use t.pages.');
		}
		const prepared = values.map((value) => prepareValue(value));
		return pgResult(config, await this.#connection.query(config.text, prepared));
	}
}

/** Gets the error or the result of a statement. */
export type PgCallback = (error: Error | null, result?: PgResult) => void;
