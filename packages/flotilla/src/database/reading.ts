import type { OutputOf, Schema } from '../contract/schema.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { SqlResult, SqlRow, SqlSession } from '../host/database.ts';
import type { Limits } from '../limits.ts';
import { reported } from './reported.ts';
import { decodeRow } from './row-decoding.ts';
import type { Reader, SqlTag, Writer } from './session.ts';
import { type SqlParameter, sqlOf } from './sql.ts';

/** Reads the response to a statement. */
type Read<R> = (result: SqlResult, strings: TemplateStringsArray) => R;

/**
 * Makes a function that issues statements. The transaction reports a statement that fails, so nobody has to await it.
 * Rows that nobody awaits are not checked.
 */
function tag<R>(session: SqlSession, read: Read<R>, hasSchema = true): SqlTag<R> {
	return (strings, ...parameters) => {
		const whole = sqlOf(strings, parameters as SqlParameter[]);
		const issued = session.query({
			strings: whole.strings,
			values: whole.values,
			hasSchema,
			isWrite: !hasSchema,
			batch: whole.batch,
		});
		const response: Promise<R> = issued.then(
			(result) => {
				try {
					return read(result, strings);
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
	};
}

/** Makes the handle of a snapshot: the reading half of a transaction's handle. */
export function reader(session: SqlSession, { rowsPerQuery }: Limits): Reader {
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
				if (rows.length > rowsPerQuery) {
					throw new FlotillaError(
						'FLOTILLA_ROW_COUNT',
						`The query returned ${rows.length} rows, more than ${rowsPerQuery} (limit 'rowsPerQuery'). Add a LIMIT clause, or raise the limit.`,
					);
				}
				return rows.map((row) => decode(schema, row));
			}),
	};
}

/** Makes the handle of a transaction. */
export function writer(session: SqlSession, limits: Limits): Writer {
	const { one, first, all } = reader(session, limits);
	return { one, first, all, run: tag(session, changesOf, false) };
}

function changesOf(result: SqlResult): { readonly changes: number } {
	if (result.isLazy !== true) return { changes: result.changes };
	return {
		get changes() {
			return result.changes;
		},
	};
}

/** Formats a statement on one line. Omits the values, which may be secret. */
function shown(strings: TemplateStringsArray): string {
	return `\`${strings.join('?').replaceAll(/\s+/g, ' ').trim()}\``;
}
