import type { OutputOf, Schema } from '../../contract/schema.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlResult, SqlRow, SqlSession } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import { decodeRow, decodeRows } from '../rows/row-decoding.ts';
import { type SqlParameter, sqlOf } from '../statements/sql.ts';
import { reported } from './reported.ts';
import type { Reader, SqlTag, Writer } from './session.ts';

/** Reads the response to a statement. */
type Read<R> = (result: SqlResult, strings: TemplateStringsArray) => R;

/**
 * Reads the response to a statement. The transaction reports a statement that fails, so nobody has to await it. Rows that
 * nobody awaits are not checked.
 */
export function reading<R>(issued: Promise<SqlResult>, read: (result: SqlResult) => R): Promise<R> {
	const response: Promise<R> = issued.then(
		(result) => {
			try {
				return read(result);
			} catch (error) {
				void reported(response);
				throw error;
			}
		},
		(error: unknown) => {
			// Its transaction has ended, and cannot report it any more.
			if (!isFlotillaError(error, 'FLOTILLA_TX_CLOSED')) void reported(response);
			throw error;
		},
	);
	return response;
}

/** Makes a function that issues statements. */
function tag<R>(session: SqlSession, read: Read<R>, hasSchema = true): SqlTag<R> {
	return (strings, ...parameters) => {
		const whole = sqlOf(strings, parameters as SqlParameter[]);
		const issued = session.query({
			strings: whole.strings,
			values: whole.values,
			hasSchema,
			isWrite: !hasSchema,
			batch: whole.batch,
			batchKey: whole.batchKey,
		});
		return reading(issued, (result) => read(result, strings));
	};
}

/** Makes the members of a handle that decode rows by a schema. */
export function readingTags(
	session: SqlSession,
	limits: Limits,
): Pick<Reader, 'one' | 'first' | 'all'> {
	const decode = <S extends Schema>(schema: S, row: SqlRow): OutputOf<S> =>
		decodeRow(schema, row) as OutputOf<S>;
	return {
		one: <S extends Schema>(schema: S): SqlTag<OutputOf<S>> =>
			tag(session, ({ rows }, strings) => {
				if (rows.length !== 1) {
					throw new FlotillaError(
						'FLOTILLA_ROW_COUNT',
						`A single row was wanted and ${rows.length} came: ${shown(strings)}.`,
					);
				}
				return decode(schema, rows[0] as SqlRow);
			}),
		first: <S extends Schema>(schema: S): SqlTag<OutputOf<S> | undefined> =>
			tag(session, ({ rows: [row] }) => (row === undefined ? undefined : decode(schema, row))),
		all: <S extends Schema>(schema: S): SqlTag<OutputOf<S>[]> =>
			tag(session, ({ rows }) => {
				checkRowCount(rows.length, limits);
				return decodeRows(schema, rows, true) as OutputOf<S>[];
			}),
	};
}

/** Makes `t.run`. */
export function runTag(session: SqlSession): Writer['run'] {
	return tag(session, changesOf, false);
}

/** @throws {FlotillaError} `FLOTILLA_ROW_COUNT` */
export function checkRowCount(count: number, { rowsPerQuery }: Limits): void {
	if (count <= rowsPerQuery) return;
	throw new FlotillaError(
		'FLOTILLA_ROW_COUNT',
		`The query returned ${count} rows, more than ${rowsPerQuery} (limit 'rowsPerQuery'). Add a LIMIT clause, or raise the limit.`,
	);
}

function changesOf(result: SqlResult): { readonly changes: number } {
	return result.isLazy === true ? withLazyChanges({}, result) : { changes: result.changes };
}

const source = Symbol('result');

/**
 * All results share this getter. V8 keeps the getter of an object literal in the old generation, so one for each result
 * would promote its whole group of transactions.
 */
const lazyChanges: PropertyDescriptor = {
	enumerable: true,
	get(this: { readonly [source]: SqlResult }): number {
		return this[source].changes;
	},
};

/** Adds `changes` to a plain object. It asks `result` only when it is read. */
export function withLazyChanges<T extends object>(
	target: T,
	result: SqlResult,
): T & { readonly changes: number } {
	Object.defineProperty(target, source, { value: result });
	return Object.defineProperty(target, 'changes', lazyChanges) as T & { readonly changes: number };
}

/** Formats a statement on one line. Omits the values, which may be secret. */
function shown(strings: TemplateStringsArray): string {
	return `\`${strings.join('?').replaceAll(/\s+/g, ' ').trim()}\``;
}
