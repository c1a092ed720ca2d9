import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { PreparedTransaction, SqlStatement, SqlValue } from '../../host/database.ts';
import type { SqliteConnection } from './sqlite-connection.ts';

/** The record of a prepared transaction: its statements, which run again when it commits. */
export interface PreparedRecord extends PreparedTransaction {
	readonly statements: readonly SqlStatement[];
}

// Made by the first prepared transaction: most databases never have one.
const table = `
create table if not exists flotilla_prepared (
	id text not null primary key, statements text not null, at_ms integer not null
)`;
const wallMs = `cast(round(unixepoch('now', 'subsec') * 1000) as integer)`;

/** Reads the record; `undefined` when the database has none. */
export function findPrepared(
	connection: SqliteConnection,
	nowMs?: number,
): PreparedRecord | undefined {
	const named = `select 1 from sqlite_schema where name = 'flotilla_prepared'`;
	if (connection.prepare(named).all([]).length === 0) return undefined;
	const select = `select id, statements, ${nowMs ?? wallMs} - at_ms as age_ms from flotilla_prepared`;
	const [row] = connection.prepare(select).all([]);
	if (row === undefined) return undefined;
	const statements = JSON.parse(String(row.statements)) as readonly SqlStatement[];
	return {
		id: String(row.id),
		ageMs: Number(row.age_ms),
		statements: statements.map((one) => ({ ...one, values: one.values.map(decode) })),
	};
}

export function insertPrepared(
	connection: SqliteConnection,
	{ id, statements }: Omit<PreparedRecord, 'ageMs'>,
	nowMs?: number,
): void {
	const record = statements.map(({ strings, values, hasSchema, isRaw, savepoint }) => ({
		strings,
		values: values.map(encode),
		hasSchema,
		isRaw,
		savepoint,
	}));
	connection.exec(table);
	const insert = `insert into flotilla_prepared (id, statements, at_ms) values (?1, ?2, ${nowMs ?? wallMs})`;
	connection.prepare(insert).run([id, JSON.stringify(record)]);
}

export function deletePrepared(connection: SqliteConnection): void {
	connection.prepare('delete from flotilla_prepared').run([]);
}

const impure =
	/\b(?:random|randomblob)\s*\(|\bcurrent_(?:timestamp|date|time)\b|'now'|\b(?:date|time|datetime|julianday|unixepoch)\s*\(\s*\)/i;

/**
 * Rejects a statement that would do something else when it runs again.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`
 */
export function rejectImpure({ strings }: SqlStatement): void {
	const found = impure.exec(strings.join('?'))?.[0];
	if (found === undefined) return;
	throw new FlotillaError(
		'FLOTILLA_DATABASE_STATEMENT',
		`A transaction with other databases cannot use ${found} on SQLite, which runs its statements again at the end. Put the value itself into the statement.`,
	);
}

interface EncodedBytes {
	readonly bytes: readonly number[];
}

function encode(value: SqlValue): SqlValue | EncodedBytes {
	return value instanceof Uint8Array ? { bytes: [...value] } : value;
}

function decode(value: SqlValue | EncodedBytes): SqlValue {
	const isBytes = typeof value === 'object' && value !== null && 'bytes' in value;
	return isBytes ? Uint8Array.from(value.bytes) : value;
}
