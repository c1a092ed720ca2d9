import type { Connection } from '../connection.ts';
import { rowsByName } from '../rows.ts';
import type { Session } from './client.ts';

/** The result of a write without `returning`. */
export interface SqliteRunResult {
	/** The number of inserted, updated or deleted rows. */
	readonly changes: number;
}

type RowMode = 'array' | 'object';

/** The `client` of a remote session in Drizzle 1.0. */
interface Executors {
	all(text: string, values: readonly unknown[], mode: RowMode): Promise<unknown[]>;
	get(text: string, values: readonly unknown[], mode: RowMode): Promise<unknown>;
	run(text: string, values: readonly unknown[]): Promise<SqliteRunResult>;
}

/** The `client` of a remote session in Drizzle 0.45. */
type Callback = (text: string, values: readonly unknown[], method: string) => Promise<object>;

/** Gives Drizzle's session for a remote SQLite the behaviour of its local drivers. */
export function sqliteDriver(connection: Connection, shared: Session): object {
	const executors = executorsOf(connection);
	if (shared.relations !== undefined) return { client: executors };
	return {
		// Drizzle 0.45 maps rows by position, but passes those of plain SQL to its caller.
		prepareQuery(...statement: unknown[]): unknown {
			const [, fields, , , mapper] = statement;
			const mode = fields === undefined && mapper === undefined ? 'object' : 'array';
			const session = Object.assign(Object.create(shared), { client: callbackOf(executors, mode) });
			return session.prepareQuery(...statement);
		},
	};
}

function executorsOf(connection: Connection): Executors {
	const all: Executors['all'] = async (text, values, mode) => {
		const { columns, rows } = await connection.query(text, values);
		return mode === 'object' ? rowsByName(columns, rows) : rows;
	};
	return {
		all,
		get: async (text, values, mode) => (await all(text, values, mode))[0],
		run: async (text, values) => ({ changes: (await connection.query(text, values)).changes }),
	};
}

function callbackOf({ all, get, run }: Executors, mode: RowMode): Callback {
	return async (text, values, method) => {
		if (method === 'run') return await run(text, values);
		// For `get`, Drizzle expects the only row in the place of the list.
		if (method === 'get') return { rows: await get(text, values, mode) };
		return { rows: await all(text, values, method === 'values' ? 'array' : mode) };
	};
}
