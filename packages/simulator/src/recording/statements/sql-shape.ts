import { describe, isSyntax, nameOf, type Term, type Token } from 'flotilla/internal/sql';
import { namesIn, type ParsedSql, parsedSql } from '../../database/parsed-sql.ts';
import { memoized } from '../../kernel/collections.ts';
import type { KnownTable } from './known-table.ts';

/** The structure of a statement. Names are in lower case, and a table of a projection is `PROJECTION_TABLE`. */
export interface SqlShape {
	/** Equal for statements that differ only in their values: it has `?` for each parameter and string. */
	readonly text: string;
	readonly verb: ParsedSql['verb'];
	/** The tables that it reads or writes, beginning with its target, and then in the order of its text. */
	readonly tables: readonly string[];
	/** The same tables as their database describes them. Empty if it was not asked, as for a statement of the platform. */
	readonly known: readonly KnownTable[];
	/** The table that it writes. */
	readonly target: string | undefined;
	/** The columns after `set`. */
	readonly assigned: readonly string[];
	/** Those of them that get a value computed from their old one, as in `n = n + 1`. */
	readonly incremented: readonly string[];
	/** `Outline.condition` in the form of `text`, after a space. Empty if it has none. */
	readonly condition: string;
	/** The names and the keywords in that condition. */
	readonly compared: ReadonlySet<string>;
	readonly isPlatform: boolean;
	/** Whether `tables` has one that its text does not name, such as that behind a view. */
	readonly hasView?: boolean;
}

/** Returns what the text of a statement shows. `TableTraits` adds what its database says. */
export function shapeOf(strings: readonly string[]): SqlShape {
	return strings.length > 1 ? ofTemplate(parsedSql(strings)) : ofText(parsedSql(strings));
}

const ofTemplate = memoized((parsed: ParsedSql) => read(parsed, 1));
const ofText = memoized((parsed: ParsedSql) => read(parsed, 0));

/** Returns the same name for a table of a projection in all its generations, and in all the ways to refer to it. */
export function plainName(name: string): string {
	return name
		.replace(/^(?:only in read\(\): |projection:)(\w+)[.:](\w+)$/, '$1_$2')
		.replace(/_v\d+_g\d+_/, '_')
		.toLowerCase();
}

/** Returns the index at which a value refers to the old value of its column; -1 if it does not, or only in a subquery. */
export function indexOfOldValue(value: Term, column: string): number {
	const at = value.findIndex(
		(token, index) =>
			isSyntax(token, 'select') ||
			(nameOf(token)?.toLowerCase() === column &&
				!['(', '.'].some((mark) => isSyntax(value[index + 1], mark)) &&
				!(isSyntax(value[index - 1], '.') && nameOf(value[index - 2]) === 'excluded')),
	);
	return isSyntax(value[at], 'select') ? -1 : at;
}

/** @param padding The number of spaces that `parsed.text` has added after each parameter. */
function read(parsed: ParsedSql, padding: number): SqlShape {
	const { verb, tokens, assignments, condition } = parsed;
	const target = parsed.target === undefined ? undefined : plainName(parsed.target);
	const isPlatform = namesIn(tokens).some(isOfPlatform);
	const set = assignments.map(({ column, value }) => ({ column: column.toLowerCase(), value }));
	const named = tablesIn(parsed, isPlatform);
	return {
		text: spelled(tokens, padding),
		verb,
		tables: [...new Set(target === undefined ? named : [target, ...named])],
		known: [],
		target,
		assigned: set.map(({ column }) => column),
		incremented: set
			.filter(({ column, value }) => indexOfOldValue(value, column) !== -1)
			.map(({ column }) => column),
		condition: condition.length === 0 ? '' : ` ${spelled(condition, padding)}`,
		compared: new Set(namesIn(condition)),
		isPlatform,
	};
}

function isOfPlatform(name: string): boolean {
	return name.startsWith('flotilla_');
}

/** In a query with SQLite's own syntax, any name may be that of a table. */
function tablesIn({ text, verb, tokens }: ParsedSql, isPlatform: boolean): readonly string[] {
	if (isPlatform) return namesIn(tokens).filter(isOfPlatform);
	const description = describe(text, 'postgres');
	if (description.isUnderstood) return description.tables.map(({ name }) => plainName(name));
	return verb === 'select' ? namesIn(tokens).map(plainName) : [];
}

function spelled(tokens: Term, padding: number): string {
	return tokens
		.map((token, at) => {
			const before = tokens[at - 1];
			const end = before?.kind === 'parameter' ? before.end + padding : before?.end;
			return (end !== undefined && token.start > end ? ' ' : '') + wordOf(token);
		})
		.join('');
}

function wordOf({ kind, value }: Token): string {
	if (kind === 'string' || kind === 'parameter') return '?';
	return kind === 'word' || kind === 'quoted' ? plainName(value) : value;
}
