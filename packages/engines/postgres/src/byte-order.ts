// A portable service sorts text by its bytes, and only ASCII has case, as in SQLite. A database that Flotilla has not created may
// have another locale, and no setting of a session replaces it. There the service's SQL names the collation "C": on each column,
// from which expressions inherit it, and on the expressions that have no column to inherit it from.

import {
	afterPhrase,
	beginsWith,
	hasPhrase,
	isSyntax,
	itemsAt,
	splitScript,
	type Token,
} from 'flotilla/internal';
import { textTypes } from './type-ids.ts';

const COLLATE = ' collate "C"';
const TEXT = 'text|varchar|char|character';

/** After these words, `lower (` begins the columns of a table or the parameters of a function. */
const BEFORE_NAME = 'into|table|exists|references|view|with|function|.';

/** Booleans, numbers and JSON accept these words, or their beginnings. */
const WORDS = ['true', 'false', 'yes', 'no', 'on', 'off', 'null', 'nan', 'infinity'];

interface Insertion {
	readonly at: number;
	readonly text: string;
}

/**
 * Returns a statement or a script whose text has the collation "C". Keeps any collation that it names itself.
 *
 * @param parameterTypes The type of each parameter, or 0 while it is unknown.
 */
export function inByteOrder(sql: string, parameterTypes: readonly number[] = []): string {
	const insertions = splitScript(sql, 'postgres').flatMap(({ tokens }) => [
		...(hasPhrase(tokens, 'collate') ? [] : inExpressions(tokens, parameterTypes)),
		...inColumns(tokens),
	]);
	let [result, from] = ['', 0];
	for (const { at, text } of insertions.sort((one, other) => one.at - other.at)) {
		result += sql.slice(from, at) + text;
		from = at;
	}
	return result + sql.slice(from);
}

function* inColumns(tokens: readonly Token[]): Iterable<Insertion> {
	for (const item of columnDefinitions(tokens)) {
		if (hasPhrase(item, 'collate')) continue;
		const using = beginsWith(item, 'alter') ? item.findIndex((one) => isSyntax(one, 'using')) : -1;
		yield { at: (item.at(using === -1 ? -1 : using - 1) as Token).end, text: COLLATE };
	}
}

/** The parts of CREATE TABLE and ALTER TABLE that give a column a type of text. */
function columnDefinitions(tokens: readonly Token[]): readonly (readonly Token[])[] {
	const afterName = (phrase: string): number => {
		const at = afterPhrase(tokens, 0, `${phrase} _`);
		return at !== -1 && isSyntax(tokens[at], '.') ? at + 2 : at;
	};
	const created = afterName('create temp|temporary|unlogged? table if? not? exists?');
	if (isSyntax(tokens[created], '(')) {
		return itemsAt(tokens, created + 1).filter(
			(item) => beginsWith(item, `_ ${TEXT}`) && !beginsWith(item, 'constraint|like'),
		);
	}
	const altered = afterName('alter table if? exists? only?');
	if (altered === -1) return [];
	return itemsAt(tokens, altered).filter(
		(item) =>
			beginsWith(item, `alter column? _ set? data? type ${TEXT}`) ||
			(beginsWith(item, `add column? if? not? exists? _ ${TEXT}`) &&
				!beginsWith(item, 'add constraint')),
	);
}

function* inExpressions(
	tokens: readonly Token[],
	parameterTypes: readonly number[],
): Iterable<Insertion> {
	const typeOf = ({ kind, value }: Token): number | undefined =>
		kind === 'parameter' ? parameterTypes[Number(value.slice(1)) - 1] : undefined;
	// The server drops the collation of a string that turns out to be no text. It does that for a parameter too, but rejects the
	// same statement when it analyses it again, as it does after each change of the statistics.
	const takesCollation = (token: Token | undefined): token is Token =>
		token !== undefined && (token.kind === 'string' || textTypes.has(typeOf(token)));
	for (const column of startsOfRecursions(tokens)) {
		const [first, second] = column;
		const isText =
			second === undefined
				? first !== undefined && (typeOf(first) === 0 || takesCollation(first))
				: beginsWith(column.slice(1), ':: text') && column.length === 3;
		if (isText || outermost(column).some((token) => isSyntax(token, '||')))
			yield* around(first, column.at(-1), `)::text${COLLATE}`);
	}
	for (const [at, token] of tokens.entries()) {
		const isAfter = (phrase: string): boolean => afterPhrase(tokens, at - 1, phrase) !== -1;
		if (afterPhrase(tokens, at, 'lower|upper (') !== -1 && !isAfter(BEFORE_NAME)) {
			const [argument = []] = itemsAt(tokens, at + 2);
			yield* around(argument[0], argument.at(-1), `)${COLLATE}`);
		} else if (afterPhrase(tokens, at, 'cast (') !== -1) {
			const [inside = []] = itemsAt(tokens, at + 2);
			if (beginsWith(inside.slice(-2), 'as text|varchar'))
				yield* around(token, tokens[at + 2 + inside.length]);
		} else if (isSyntax(token, 'values') && isAfter('(')) {
			const values = itemsAt(tokens, at + 1).flatMap((row) => itemsAt(row, 1));
			for (const [only, more] of values)
				if (!more && takesCollation(only)) yield* around(only, only);
		} else if (isAfter('->>|then|else') || comparesConstants(tokens, at)) {
			if (takesCollation(token)) yield* around(token, token);
		} else if (isSelected(tokens, at) && isOnlyText(token)) {
			// In a union, the server infers no type for a constant with a collation.
			yield* around(token, token, `::text${COLLATE})`);
		}
	}
}

/**
 * Returns the columns of the first term of each recursive query, without their names. The server takes their collation for the
 * whole query, and their constants for text.
 */
function* startsOfRecursions(tokens: readonly Token[]): Iterable<readonly Token[]> {
	if (!hasPhrase(tokens, 'with recursive')) return;
	for (const at of tokens.keys()) {
		const from = afterPhrase(tokens, at, 'as not? materialized? ( select distinct?');
		if (from === -1) continue;
		const items = itemsAt(tokens, from);
		if (!items.some((item) => hasPhrase(outermost(item), 'union'))) continue;
		for (const item of items) {
			const own = outermost(item);
			const stop = own.find((token) => beginsWith([token], 'from|where|union'));
			const column = stop === undefined ? item : item.slice(0, item.indexOf(stop));
			const value = isSyntax(column.at(-2), 'as') ? column.slice(0, -2) : column;
			// The server prints the expressions of a view in parentheses.
			yield beginsWith(value, '(') &&
			!beginsWith(value, '( select') &&
			outermost(value).length === 0
				? value.slice(1, -1)
				: value;
			if (stop !== undefined) break;
		}
	}
}

/** The tokens outside of parentheses and of `case`. */
function outermost(tokens: readonly Token[]): readonly Token[] {
	let depth = 0;
	return tokens.filter((token) => {
		depth += Number(isSyntax(token, '(') || isSyntax(token, 'case'));
		const isOutside = depth === 0;
		depth -= Number(isSyntax(token, ')') || isSyntax(token, 'end'));
		return isOutside;
	});
}

/** Whether the token at an index is compared with a constant. */
function comparesConstants(tokens: readonly Token[], at: number): boolean {
	const isUpperBound = isSyntax(tokens[at - 1], 'and') && isSyntax(tokens[at - 3], 'between');
	const operator = isUpperBound ? at - 3 : at - 1;
	const left = operator - (isSyntax(tokens[operator - 1], 'not') ? 2 : 1);
	return afterPhrase(tokens, operator, '<|>|<=|>=|between') !== -1 && isConstant(tokens[left]);
}

/** Whether the token at an index is a whole column of a result. */
function isSelected(tokens: readonly Token[], at: number): boolean {
	const isEnd = afterPhrase(tokens, at + 1, 'as|from|union|except|intersect|order') !== -1;
	if (isSyntax(tokens[at - 1], ',')) return isEnd;
	return isSyntax(tokens[at - 1], 'select') && (isEnd || afterPhrase(tokens, at + 1, ',|)') !== -1);
}

/** Whether a token is a string that no other portable type accepts. */
function isOnlyText({ kind, value }: Token): boolean {
	const start = value.toLowerCase();
	return kind === 'string' && /^\p{L}/u.test(value) && !WORDS.some((one) => one.startsWith(start));
}

function isConstant(token: Token | undefined): boolean {
	return token?.kind === 'string' || token?.kind === 'parameter';
}

/** Encloses tokens in parentheses. Leaves a syntax error as it is. */
function around(
	first: Token | undefined,
	last: Token | undefined,
	end = `${COLLATE})`,
): Insertion[] {
	if (first === undefined || last === undefined) return [];
	return [
		{ at: first.start, text: '(' },
		{ at: last.end, text: end },
	];
}
