import type { Dialect, RawRow, SqlResult, SqlSession, SqlValue } from '../../host/database.ts';
import { isTypedText } from '../../host/typed-text.ts';
import type { Limits } from '../../limits.ts';
import type { RawStatement } from '../statements/raw-statements.ts';
import { checkRowCount, reading, withLazyChanges } from './reading.ts';
import type { Savepoints } from './savepoints.ts';
import type { QueryResult } from './session.ts';

export interface RawQueryParts {
	readonly session: SqlSession;
	readonly dialect: Dialect;
	readonly limits: Limits;
	/** `undefined` if there is nothing to undo. */
	readonly savepoints: (() => Savepoints) | undefined;
}

/** See `Reader.query`. */
export function rawQuery(
	{ session, dialect, limits, savepoints }: RawQueryParts,
	statement: RawStatement,
	given: readonly unknown[],
): Promise<QueryResult> {
	if (statement.type !== 'statement') return control(savepoints?.(), statement);
	const { strings, isWrite } = statement;
	const values = given.map((value) =>
		typeof value === 'bigint' ? bigintValue(value, dialect) : (value ?? null),
	);
	const issued = session.query({ strings, values: values as SqlValue[], isRaw: true, isWrite });
	return reading(issued, (result) => {
		if (isWrite) return writeResult(result);
		checkRowCount(result.rows.length, limits);
		const rows = result.rows as unknown as readonly RawRow[];
		return {
			columns: result.columns ?? [],
			rows: rows.map((row) => (dialect === 'sqlite' ? row.map(sqliteValue) : row.slice())),
			changes: result.changes,
		};
	});
}

function bigintValue(value: bigint, dialect: Dialect): SqlValue {
	return dialect === 'sqlite' ? { integer: String(value) } : String(value);
}

async function control(
	savepoints: Savepoints | undefined,
	statement: Exclude<RawStatement, { type: 'statement' }>,
): Promise<QueryResult> {
	if (statement.type === 'create') await savepoints?.create(statement.name);
	else if (statement.type === 'release') savepoints?.release(statement.name);
	else if (statement.type === 'rollback') {
		await (statement.name === undefined
			? savepoints?.abort()
			: savepoints?.rollBack(statement.name));
	}
	return { columns: [], rows: [], changes: 0 };
}

function writeResult(result: SqlResult): QueryResult {
	return withLazyChanges({ columns: [], rows: [] }, result);
}

function sqliteValue(value: unknown): unknown {
	return isTypedText(value) ? BigInt(value.text) : value;
}
