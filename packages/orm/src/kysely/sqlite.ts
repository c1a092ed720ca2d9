import {
	type CompiledQuery,
	type Dialect,
	type QueryResult,
	SqliteAdapter,
	SqliteIntrospector,
	SqliteQueryCompiler,
} from 'kysely';
import type { Connection } from '../connection.ts';
import { rowsByName } from '../rows.ts';
import { HandleDriver } from './driver.ts';

/** Kysely would let a statement wait for the end of a nested transaction, even inside it. The connection rejects it. */
class Adapter extends SqliteAdapter {
	override get supportsMultipleConnections(): boolean {
		return true;
	}
}

export function sqliteDialect(connection: Connection): Dialect {
	return {
		createDriver: () => new HandleDriver(connection, execute),
		createQueryCompiler: () => new SqliteQueryCompiler(),
		createAdapter: () => new Adapter(),
		createIntrospector: (db) => new SqliteIntrospector(db),
	};
}

async function execute<Row>(
	connection: Connection,
	{ sql, parameters, query }: CompiledQuery,
): Promise<QueryResult<Row>> {
	// An upsert that updates a row would get the id of an earlier insert.
	const needsId =
		query.kind === 'InsertQueryNode' &&
		query.returning === undefined &&
		query.onConflict?.updates === undefined;
	// Both are sent at once, so that no other insert comes between them.
	const [{ columns, rows, changes }, ids] = await Promise.all([
		connection.query(sql, parameters),
		needsId ? connection.query('select last_insert_rowid()', []) : undefined,
	]);
	if (columns.length > 0) return { rows: rowsByName(columns, rows) as Row[] };
	const result = { rows: [], numAffectedRows: BigInt(changes) };
	// Without a new row, the id may be that of another transaction.
	const id = changes > 0 ? ids?.rows[0]?.[0] : undefined;
	return id === undefined ? result : { ...result, insertId: BigInt(id as number | bigint) };
}
