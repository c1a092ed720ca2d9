import type { Schema } from '../../contract/schema.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Dialect, SqlSession, SqlStatement } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import { decodeRows } from '../rows/row-decoding.ts';
import { issue } from './issue.ts';

export interface PagesParts {
	readonly session: SqlSession;
	readonly dialect: Dialect;
	readonly limits: Limits;
	/** Unique within the transaction. */
	readonly cursor: string;
}

const DEFAULT_SIZE = 1_000;

/** See `Reader.pages`. */
export async function* pagesOf(
	{ session, dialect, limits: { rowsPerQuery }, cursor }: PagesParts,
	{ strings: [first, ...rest], values }: SqlStatement,
	schema: Schema,
	size: number = Math.min(DEFAULT_SIZE, rowsPerQuery),
): AsyncGenerator<unknown[]> {
	if (dialect !== 'postgres') {
		throw rejection(
			"It needs PostgreSQL. Declare `database: { dialect: 'postgres' }`, or select rows after the last key, with a LIMIT",
		);
	}
	if (!Number.isInteger(size) || size < 1 || size > rowsPerQuery) {
		throw rejection(`The size is ${size}, but must be 1 to ${rowsPerQuery} (limit 'rowsPerQuery')`);
	}
	await session.query({
		strings: [`declare ${cursor} no scroll cursor for ${first}`, ...rest],
		values,
	});
	try {
		for (let count = size; count === size;) {
			// A new template each time: a prepared FETCH would keep the columns of an earlier cursor.
			const strings = [`fetch ${size} from ${cursor}`];
			const { rows } = await session.query({ strings, values: [], hasSchema: true });
			count = rows.length;
			if (count > 0) yield decodeRows(schema, rows);
		}
	} finally {
		issue(session, { strings: [`close ${cursor}`], values: [] });
	}
}

function rejection(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_DATABASE_STATEMENT', `\`t.pages\` read nothing. ${reason}.`);
}
