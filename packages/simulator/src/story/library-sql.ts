import type { SqlRow, SqlValue } from 'flotilla/engine';
import {
	afterPhrase,
	hasPhrase,
	indexOnLevel,
	isSyntax,
	itemsAt,
	nameOf,
	type Term,
	type Token,
} from 'flotilla/internal/sql';
import { type ParsedSql, parsedSql } from '../database/parsed-sql.ts';
import { valueInWords } from '../database/statement-text.ts';
import type { RecordedStatement } from '../recording/records.ts';
import { constantOf } from '../recording/statements/bindings.ts';

/** The additions of Prisma to most statements. */
const FILLERS = [
	[' AND', ' 1', '=', '1'],
	[' OFFSET', ' 0'],
];

/** A list of at least this many columns is left out. */
const COLUMNS_MIN = 4;

/**
 * Shortens the statement of a query library to what a person would write. Its quotes, prefixes and lists of all columns
 * would leave a line no room for the values.
 */
export function abridged({
	statement,
	shape,
}: Pick<RecordedStatement, 'statement' | 'shape'>): string {
	const parsed = parsedSql(statement.strings);
	const { tokens, text } = parsed;
	const from = indexOnLevel(tokens, 0, 'from');
	const sources = tokens.slice(from, indexOnLevel(tokens, from, 'where|group|order|returning'));
	const hasOneSource =
		shape.tables.length === 1 &&
		!hasPhrase(tokens.slice(1), 'join|select') &&
		!hasPhrase(sources, ',');
	const isPrefix = (at: number): boolean => {
		const { kind, value } = tokens[at] ?? {};
		if (kind !== 'quoted' || !isSyntax(tokens[at + 1], '.')) return false;
		return hasOneSource
			? value !== 'excluded' && tokens[at + 2]?.kind === 'quoted'
			: value === 'public';
	};
	const wordOf = (token: Token): string => {
		if (token.kind === 'parameter' && statement.strings.length > 1)
			return valueInWords(constantOf([token], statement.values) as SqlValue);
		const isPlain = token.kind === 'quoted' && /^\w+$/.test(token.value);
		return isPlain ? token.value : text.slice(token.start, token.end);
	};
	const words = tokens.map((token, at) => {
		const before = tokens[at - 1];
		// The text has an added space after each parameter.
		const hasGap = before && token.start > before.end + Number(before.kind === 'parameter');
		return (hasGap ? ' ' : '') + (isPrefix(at) || isPrefix(at - 1) ? '' : wordOf(token));
	});
	for (const [start, end, replacement] of omissionsIn(parsed, words))
		words.fill('', start, end)[start] = replacement;
	return words.join('');
}

type Omission = readonly [start: number, end: number, replacement: string];

/** Finds long lists of columns, `returning`, and what Prisma adds to most statements. */
function omissionsIn({ tokens }: ParsedSql, words: readonly string[]): readonly Omission[] {
	const found = tokens.flatMap((_, at): Omission[] => {
		const filler = FILLERS.find((one) => one.every((word, index) => words[at + index] === word));
		return filler === undefined ? [] : [[at, at + filler.length, '']];
	});
	const [from, returning] = [indexOnLevel(tokens, 0, 'from'), indexOnLevel(tokens, 0, 'returning')];
	const results = tokens.slice(1, from);
	const isLong =
		itemsAt(results, 0).length >= COLUMNS_MIN &&
		onlyNamesColumns(results) &&
		!hasPhrase(results, 'as|distinct');
	if (isSyntax(tokens[0], 'select') && from < tokens.length && isLong) found.push([1, from, ' …']);
	if (returning < tokens.length && onlyNamesColumns(tokens.slice(returning)))
		found.push([returning, tokens.length, '']);
	return found;
}

function onlyNamesColumns(list: Term): boolean {
	return list.every(
		(token, at) => nameOf(token) !== undefined || afterPhrase(list, at, ',|.|::|*') !== -1,
	);
}

/** Moves some columns to the front of a row, where a short line keeps them. @param columns In lower case. */
export function withColumnsFirst(row: SqlRow, columns: readonly string[]): SqlRow {
	const first = columns.flatMap((column) =>
		Object.entries(row).filter(([name]) => name.toLowerCase() === column),
	);
	return { ...Object.fromEntries(first), ...row };
}
