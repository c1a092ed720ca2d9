import {
	codeOf,
	nameOf,
	type Outline,
	outlineOf,
	type Term,
	textOf,
	withoutCasts,
} from 'flotilla/internal/sql';
import { memoized, memoizedByText } from '../kernel/collections.ts';
import { limits } from '../limits.ts';

/** A statement as the platform's SQL reader sees it. The parameters of a template are `$1`, `$2` and so on. */
export interface ParsedSql extends Outline {
	/** Has a space after each parameter of a template. */
	readonly text: string;
	readonly tokens: Term;
	/** The tokens without casts, of which the clauses consist. */
	readonly plain: Term;
}

/** Caches a function of SQL for all runs of a thread, because each run of an app sends the same statements. */
export function memoizedBySql<V>(compute: (sql: string) => V): (sql: string) => V {
	return memoizedByText(compute, limits.cachedSqlLength);
}

const parse = memoizedBySql((text): ParsedSql => {
	const tokens = tokensOf(text);
	const plain = withoutCasts(tokens);
	return { text, tokens, plain, ...outlineOf(plain) };
});

/** Takes the strings of a statement in either dialect. Equal texts usually get the same object. */
export const parsedSql: (strings: readonly string[]) => ParsedSql = memoized((strings) =>
	parse(textOf(strings, 'postgres')),
);

/** The words and the quoted names of a term, in lower case. */
export function namesIn(term: Term): readonly string[] {
	return term.flatMap((token) => nameOf(token)?.toLowerCase() ?? []);
}

/** To PostgreSQL, the backtick of a name in SQLite is an operator. */
function tokensOf(text: string): Term {
	const tokens = codeOf(text, 'postgres');
	const isOfSqlite = tokens.some(
		({ kind, value }) => kind === 'invalid' || (kind === 'operator' && value.includes('`')),
	);
	return isOfSqlite ? codeOf(text, 'sqlite') : tokens;
}
