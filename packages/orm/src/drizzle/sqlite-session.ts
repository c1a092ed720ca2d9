import type { TablesRelationalConfig } from 'drizzle-orm';
import type { SQLiteAsyncDialect } from 'drizzle-orm/sqlite-core';
import { type RemoteCallback, SQLiteRemoteSession } from 'drizzle-orm/sqlite-proxy';
import type { Connection } from '../connection.ts';
import { rowsByName } from '../rows.ts';
import type { SharedParts } from './options.ts';

/** The result of a write without `returning`. */
export interface SqliteRunResult {
	/** The number of inserted, updated or deleted rows. */
	readonly changes: number;
}

export interface SqliteParts extends SharedParts {
	readonly dialect: SQLiteAsyncDialect;
}

type RemoteSession = SQLiteRemoteSession<Record<string, unknown>, TablesRelationalConfig>;

/** Drizzle's session for a remote SQLite, with the behaviour of its local drivers. */
export class SqliteSession extends SQLiteRemoteSession<
	Record<string, unknown>,
	TablesRelationalConfig
> {
	readonly #connection: Connection;
	readonly #parts: SqliteParts;

	constructor(connection: Connection, parts: SqliteParts) {
		const { dialect, relations, logger } = parts;
		super(callbackOf(connection, 'by position'), dialect, relations, undefined, { logger });
		this.#connection = connection;
		this.#parts = parts;
	}

	/** Drizzle maps rows by position, but passes those of plain SQL to its caller. */
	override prepareQuery: RemoteSession['prepareQuery'] = (...statement) => {
		const [, fields, , , mapper] = statement;
		if (fields !== undefined || mapper !== undefined) return super.prepareQuery(...statement);
		const { dialect, relations, logger } = this.#parts;
		const callback = callbackOf(this.#connection, 'by name');
		const session = new SQLiteRemoteSession(callback, dialect, relations, undefined, { logger });
		return session.prepareQuery(...statement);
	};

	override transaction: RemoteSession['transaction'] = async (work) => {
		const reserved = this.#connection.reserve();
		try {
			const inner = new SqliteSession(reserved, this.#parts);
			return (await SQLiteRemoteSession.prototype.transaction.call(inner, work)) as never;
		} finally {
			reserved.release();
		}
	};
}

function callbackOf(connection: Connection, form: 'by position' | 'by name'): RemoteCallback {
	return async (text, values, method) => {
		const { columns, rows, changes } = await connection.query(text, values);
		if (method === 'run') return { changes } satisfies SqliteRunResult as never;
		const all = form === 'by name' && method !== 'values' ? rowsByName(columns, rows) : rows;
		// For `get`, Drizzle expects the only row in the place of the list.
		return { rows: (method === 'get' ? all[0] : all) as never };
	};
}
