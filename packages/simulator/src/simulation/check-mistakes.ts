import type { Service } from 'flotilla';
import type { Dialect, SqlRow, SqlStatement } from 'flotilla/engine';
import {
	afterPhrase,
	beginsWith,
	codeOf,
	hasPhrase,
	indexOnLevel,
	itemsAt,
} from 'flotilla/internal/sql';
import type { Projection } from 'flotilla/projections';
import { memoizedBySql, type ParsedSql, parsedSql } from '../database/parsed-sql.ts';
import { messageOf } from '../kernel/assertions.ts';
import { type CallSite, captureCallSite } from '../recording/call-site.ts';
import type { CheckRead } from '../story/evidence.ts';

/** The reason why a check says nothing about the app, whatever its data. */
export interface CheckMistake {
	readonly problem: string;
	readonly remedy: string;
	/** Absent if only the declaration of the check locates it. */
	readonly site?: CallSite;
}

/** SQLite and PostgreSQL use these words for mistakes in the text of a query. Other errors may come from the data. */
const INVALID_SQL =
	/no such (?:table|column|function)|does not exist|syntax error|incomplete input|only one statement|multiple commands|unrecognized token|unterminated quoted|ambiguous|misuse of|wrong number of arguments|missing FROM-clause|GROUP BY clause|not allowed in|bind message supplies|read-?only (?:database|transaction)/;
const MISSING_TABLE = /(?:no such table: |relation ")(?:\w+\.)?(\w+)/;

const firstParameterOf = memoizedBySql(
	(text) => codeOf(text, 'sqlite').find(({ kind }) => kind === 'parameter')?.value,
);

/** By error. The errors stay as they are, because a scenario may catch them. */
const mistakes = new WeakMap<object, CheckMistake>();

/** @throws {TypeError} The first argument of `rows` is not a template. */
export function requireTemplate(template: unknown): void {
	if (Array.isArray(template)) return;
	const problem = "'rows' was called as a function.";
	const remedy = 'Use it as a tagged template, without parentheses: rows`select …`.';
	rejectCheck(problem, remedy);
}

/** @throws {TypeError} The query is empty, or SQLite would silently bind `null` to one of its parameters. */
export function requireComplete({ strings }: SqlStatement, dialect: Dialect): void {
	if (parsedSql(strings).tokens.length === 0)
		rejectCheck('The query is empty.', 'Select the offending rows.');
	const parameter = dialect === 'sqlite' ? firstParameterOf(strings.join(' 0 ')) : undefined;
	if (parameter === undefined) return;
	const remedy = 'Write the value into the query, or into the placeholder of a template of `rows`.';
	rejectCheck(`The parameter ${parameter} has no value.`, remedy);
}

/**
 * Makes rows throw when a check reads a column by its name in a handler's schema. A comparison with `undefined` would hold
 * or fail whatever the data. The accessors are not enumerable, so copies and comparisons do not see them.
 */
export function rejectingCamelCase(rows: readonly SqlRow[]): readonly SqlRow[] {
	const columns = Object.keys(rows[0] ?? {});
	for (const column of columns) {
		const name = column.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
		if (columns.includes(name)) continue;
		const accessor: PropertyDescriptor = {
			configurable: true,
			get: () =>
				rejectCheck(
					`The row has no column '${name}'.`,
					`A check gets the names of the database: write '${column}'.`,
				),
			set(value) {
				Object.defineProperty(this, name, { value, enumerable: true, writable: true });
			},
		};
		for (const row of rows) Object.defineProperty(row, name, accessor);
	}
	return rows;
}

/** Throws an error that counts as a mistake of the check. */
export function rejectCheck(problem: string, remedy: string): never {
	const error = new TypeError(`${problem} ${remedy}`);
	mistakes.set(error, { problem, remedy, site: captureCallSite() });
	throw error;
}

/** Runs a query of the scenario, and notes an error that its text has caused. */
export function notingInvalidSql<T>(service: Service | undefined, query: () => T): T {
	try {
		return query();
	} catch (error) {
		const problem = messageOf(error);
		if (service !== undefined && INVALID_SQL.test(problem))
			mistakes.set(error as object, {
				problem,
				remedy: remedyFor(problem, service),
				site: captureCallSite(),
			});
		throw error;
	}
}

function remedyFor(problem: string, { contract, projections = [] }: Service): string {
	const [, table = ''] = MISSING_TABLE.exec(problem) ?? [];
	const owner = (projections as readonly Projection[]).find(({ tables }) =>
		Object.hasOwn(tables, table),
	);
	return owner === undefined
		? `Fix the query of the check. It runs on the database of '${contract.name}', as its migrations have left it by then.`
		: `'${table}' belongs to the projection ${owner.name}. Write "projection:${owner.name}:${table}", with the double quotes.`;
}

export function mistakeBehind(error: unknown): CheckMistake | undefined {
	return mistakes.get(error as object);
}

/** Recognises a check that returns the row of an aggregate, and so can never hold. */
export function mistakeIn(result: unknown, reads: readonly CheckRead[]): CheckMistake | undefined {
	const read = reads.find(({ rows }) => rows === result);
	if (read?.rows.length !== 1) return undefined;
	const query = parsedSql(read.statement.strings);
	const aggregate = aggregateOf(query) ?? plainExistsOf(query);
	if (aggregate === undefined) return undefined;
	return {
		problem: `\`select ${aggregate}(…)\` always returns a row, and each row counts as a violation.`,
		remedy: 'Select the offending rows themselves, or add a `having` condition.',
	};
}

function aggregateOf({ plain, results: [first = []] }: ParsedSql): string | undefined {
	const mayHaveNoRow = hasPhrase(plain, 'group|having|over|except|intersect|offset');
	if (!beginsWith(plain, 'select') || mayHaveNoRow) return undefined;
	// With several arguments, `min` and `max` of SQLite are no aggregates.
	const isAggregate = beginsWith(first, 'count|sum|avg|min|max (') && itemsAt(first, 2).length <= 1;
	return isAggregate ? first[0]?.value : undefined;
}

/** Recognises a query that consists of `select exists (…)`. */
function plainExistsOf({ plain }: ParsedSql): string | undefined {
	const content = afterPhrase(plain, 0, 'select not? exists (');
	if (content === -1) return undefined;
	const rest = plain.slice(indexOnLevel(plain, content, ')') + 1);
	const end = afterPhrase(rest, Math.max(0, afterPhrase(rest, 0, 'as _')), ';?');
	if (end !== rest.length) return undefined;
	return beginsWith(plain, 'select not') ? 'not exists' : 'exists';
}
