import { FlotillaError } from 'flotilla';
import type { SqlResult, SqlRow, SqlStatement } from 'flotilla/engine';
import { decodeRows, type ResultColumn, type ResultFields } from './decoding.ts';
import type { PostgresStatement } from './statement-texts.ts';

/** The response of the server to one statement. */
export interface StatementResponse {
	readonly statement: Pick<PostgresStatement, 'quotients'>;
	readonly description: { readonly columns: readonly ResultColumn[] };
	readonly rows: readonly ResultFields[];
	/** The command tag, such as `INSERT 0 1`. Empty for an empty statement. */
	readonly tag: string;
}

/** The command tag of a statement that changes rows, with their number. */
const CHANGES = /^(?:INSERT \d+|UPDATE|DELETE|MERGE) \d+$/;

/** @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: the statement was empty, or a value cannot be decoded. */
export function resultOf(
	{ tag, rows, description: { columns }, statement: { quotients } }: StatementResponse,
	{ hasSchema = false, isRaw }: Pick<SqlStatement, 'hasSchema' | 'isRaw'> = {},
): SqlResult {
	if (tag === '') throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', 'A statement was empty.');
	const changes = CHANGES.test(tag) ? Number(tag.slice(tag.lastIndexOf(' ') + 1)) : 0;
	if (isRaw) {
		return {
			rows: rows as unknown as readonly SqlRow[],
			changes,
			columns: columns.map(({ name, dataTypeID }) => ({ name, type: dataTypeID })),
		};
	}
	if (rows.length === 0) return { rows: [], changes };
	return { rows: decodeRows(rows, { columns, quotients, hasSchema }), changes };
}
