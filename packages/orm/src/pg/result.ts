import type { QueryResult } from 'flotilla';
import { describe } from 'flotilla/internal';
import pg from 'pg';
import { lazyMember } from '../lazy-member.ts';
import { parseRows, rowsByName } from '../rows.ts';

/** A statement, as `pg` takes it. */
export interface PgQueryConfig {
	readonly text: string;
	readonly values?: readonly unknown[] | undefined;
	/** With `array`, each row is an array. Default: an object. */
	readonly rowMode?: 'array' | undefined;
	/** The parsers of the columns. Default: `pg.types`. */
	readonly types?: pg.CustomTypesConfig | undefined;
}

/** The result of a statement, as `pg` returns it. */
export interface PgResult<Row = Record<string, unknown>> {
	/** The verb of the statement in capitals, such as `SELECT`. */
	readonly command: string;
	/** The number of returned or changed rows. A write waits for the server only if its caller reads this. */
	readonly rowCount: number;
	readonly rows: Row[];
	readonly fields: { name: string; dataTypeID: number; format: 'text' }[];
}

const withCommand = lazyMember('command');
const withRowCount = lazyMember('rowCount');

export function pgResult<Row>(config: PgQueryConfig, result: QueryResult): PgResult<Row> {
	const { columns } = result;
	const { types = pg.types, rowMode, text } = config;
	const fields = columns.map(({ name, type }) => ({
		name,
		dataTypeID: Number(type),
		format: 'text' as const,
	}));
	const parsers = fields.map(({ dataTypeID }) => types.getTypeParser(dataTypeID, 'text'));
	const count = result.rows.length;
	const rows =
		rowMode === 'array'
			? parseRows(result.rows, parsers)
			: rowsByName(columns, result.rows, parsers);
	const named = withCommand({ rows: rows as Row[], fields }, () => commandOf(text, result));
	return withRowCount(named, () => (columns.length > 0 ? count : result.changes));
}

function commandOf(text: string, { columns }: QueryResult): string {
	const description = describe(text, 'postgres');
	if (description.isUnderstood || !['with', ''].includes(description.verb))
		return description.verb.toUpperCase();
	// The verb is somewhere behind rare syntax. Only a write has no columns.
	const write = ['merge', 'insert', 'update', 'delete'].find((verb) => description.names.has(verb));
	return columns.length === 0 && write !== undefined ? write.toUpperCase() : 'SELECT';
}
