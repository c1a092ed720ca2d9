import type { SqlRow } from 'flotilla/engine';
import { statementInWords } from '../database/statement-text.ts';
import type { RecordedStatement } from '../recording/records.ts';

/** The additions of Prisma to most statements; or a value, whose content must stay. */
const FILLER = /("(?:\\.|[^"\\])*")| AND 1=1\b| OFFSET 0\b/g;

/**
 * Shortens the statement of a query library to what a person would write. Its quotes, prefixes and lists of all columns
 * would leave a line no room for the values.
 */
export function abridged({
	statement,
	shape,
}: Pick<RecordedStatement, 'statement' | 'shape'>): string {
	const hasOneSource =
		shape.tables.length === 1 && !/ join |.\bselect | from [\w. ]+,/.test(shape.text);
	const prefix = hasOneSource ? /"(?!excluded")\w+"\.(?=")/g : /"public"\./g;
	const strings = statement.strings.map((text) =>
		text
			.replaceAll(prefix, '')
			.replaceAll(/'[^']*'|"(\w+)"/g, (found, name) => name ?? found)
			.replace(/^(select) (?:[\w.:]+, ){3,}[\w.:]+(?= from )/i, '$1 …')
			.replace(/ returning [\w.:, *]+$/i, ''),
	);
	return statementInWords({ strings, values: statement.values }, Infinity).replaceAll(FILLER, '$1');
}

/** Moves some columns to the front of a row, where a short line keeps them. @param columns In lower case. */
export function withColumnsFirst(row: SqlRow, columns: readonly string[]): SqlRow {
	const first = columns.flatMap((column) =>
		Object.entries(row).filter(([name]) => name.toLowerCase() === column),
	);
	return { ...Object.fromEntries(first), ...row };
}
