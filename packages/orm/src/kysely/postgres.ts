import {
	type CompiledQuery,
	type Dialect,
	PostgresAdapter,
	PostgresIntrospector,
	type QueryResult,
} from 'kysely';
import type { Connection } from '../connection.ts';
import { PgPool } from '../pg/pool.ts';
import { HandleDriver } from './driver.ts';
import { LazyCountCompiler, lazyResult, withAffectedRows } from './lazy-counts.ts';

const writes = new Set(['INSERT', 'UPDATE', 'DELETE', 'MERGE']);
const writeNodes = new Set([
	'InsertQueryNode',
	'UpdateQueryNode',
	'DeleteQueryNode',
	'MergeQueryNode',
]);

export function postgresDialect(connection: Connection): Dialect {
	return {
		createDriver: () => new HandleDriver(connection, execute),
		createQueryCompiler: () => new LazyCountCompiler(),
		createAdapter: () => new PostgresAdapter(),
		createIntrospector: (db) => new PostgresIntrospector(db),
	};
}

async function execute<Row>(
	connection: Connection,
	{ sql, parameters, query }: CompiledQuery,
): Promise<QueryResult<Row>> {
	const result = await new PgPool(connection).query<Row>(sql, parameters);
	const count = (): bigint => BigInt(result.rowCount);
	const lazy = lazyResult<Row>(query, count);
	if (lazy !== undefined) return lazy;
	// Only plain SQL has to be read.
	const isWrite =
		query.kind === 'RawNode' ? writes.has(result.command) : writeNodes.has(query.kind);
	return isWrite ? withAffectedRows({ rows: result.rows }, count) : { rows: result.rows };
}
