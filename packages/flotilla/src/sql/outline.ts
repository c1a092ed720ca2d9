// Finds the clauses of a statement. Unlike `describe`, it does not check the grammar, so it also reads SQLite's own syntax.

import { nameAt } from './ddl.ts';
import type { Token } from './lexer.ts';
import { afterPhrase, indexOfPhrase, isSyntax, itemsAt, nameOf } from './tokens.ts';

/** An expression, or another part of a statement. */
export type Term = readonly Token[];

export interface Assignment {
	readonly column: string;
	/** Columns that get the row of one subquery each have all of it. */
	readonly value: Term;
}

/** The clauses of a query, or of the first write in a statement. */
export interface Outline {
	readonly verb: 'select' | 'insert' | 'update' | 'delete' | 'other';
	/** The table that a write names. */
	readonly target: string | undefined;
	/** The columns of an insert, if it names them. */
	readonly columns: readonly string[] | undefined;
	/** The rows after `values`. */
	readonly rows: readonly (readonly Term[])[];
	/** The action of an insert if its row exists. */
	readonly onConflict: 'fail' | 'ignore' | 'replace' | 'update';
	/** The content of the parentheses after `on conflict`. */
	readonly conflictKey: Term;
	/** Those of an update or an upsert. */
	readonly assignments: readonly Assignment[];
	/** All from the first `where` up to `returning`, without the assignments and their subqueries. */
	readonly condition: Term;
	/** The list after the outermost `select`. */
	readonly results: readonly Term[];
	/** The list after the first `group by`. */
	readonly grouping: readonly Term[];
}

/** @param tokens One statement, without comments. */
export function outlineOf(tokens: Term): Outline {
	const write = firstWrite(tokens);
	const from = write?.next ?? tokens.length;
	const insert = insertAt(tokens, write?.verb === 'insert' ? from : tokens.length);
	const conflict = indexOnLevel(tokens, from, 'on conflict');
	const set = indexOnLevel(tokens, from, 'set');
	const hasSet = isSyntax(tokens[set], 'set');
	const setEnd = hasSet ? indexOnLevel(tokens, set, 'from|where|returning|on|order|limit|;') : set;
	const others = [...tokens.slice(0, set), ...tokens.slice(setEnd)];
	const isQuery = afterPhrase(tokens, tokens.findIndex(isNoParenthesis), 'select|with') !== -1;
	const upsert = hasSet ? 'update' : 'ignore';
	return {
		verb: write?.verb ?? (isQuery ? 'select' : 'other'),
		target: write?.target,
		...insert,
		onConflict: isSyntax(tokens[conflict], 'on') ? upsert : (write?.onConflict ?? 'fail'),
		conflictKey: isSyntax(tokens[conflict + 2], '(') ? contentAt(tokens, conflict + 2) : [],
		assignments: itemsAt(tokens.slice(set + 1, setEnd), 0).flatMap(assignmentsIn),
		condition: conditionIn(others),
		results: listAfter(tokens, indexOnLevel(tokens, 0, 'select') + 1),
		grouping: listAfter(tokens, afterFirst(tokens, 'group by')),
	};
}

/** Returns the index of a phrase outside of brackets that open from `from` on; else where that level ends. See `afterPhrase`. */
export function indexOnLevel(tokens: Term, from: number, phrase: string): number {
	let depth = 0;
	for (let at = from; at < tokens.length; at++) {
		const token = tokens[at];
		// These words are a column, or part of `is distinct from`.
		const isClause = !isSyntax(tokens[at - 1], '.') && !isSyntax(tokens[at - 1], 'distinct');
		if (depth === 0 && isClause && afterPhrase(tokens, at, phrase) !== -1) return at;
		if (isSyntax(token, '(') || isSyntax(token, '[')) depth++;
		else if ((isSyntax(token, ')') || isSyntax(token, ']')) && --depth < 0) return at;
	}
	return tokens.length;
}

/** Returns the content of the parentheses that open at an index. */
export function contentAt(tokens: Term, open: number): Term {
	return tokens.slice(open + 1, indexOnLevel(tokens, open + 1, ')'));
}

/** Removes the parentheses around a whole term. */
export function unwrapped(term: Term): Term {
	if (!isSyntax(term[0], '(')) return term;
	const content = contentAt(term, 0);
	return content.length === term.length - 2 ? unwrapped(content) : term;
}

/** Leaves only the operand of each `cast(…)` and `::`. */
export function withoutCasts(tokens: Term): Term {
	const kept: Token[] = [];
	for (let at = 0; at < tokens.length;) {
		if (afterPhrase(tokens, at, 'cast (') !== -1) {
			const content = contentAt(tokens, at + 1);
			kept.push(...withoutCasts(content.slice(0, indexOnLevel(content, 0, 'as'))));
			at += content.length + 3;
		} else if (isSyntax(tokens[at], '::')) at = afterType(tokens, at + 1);
		else kept.push(tokens[at++] as Token);
	}
	return kept;
}

function afterType(tokens: Term, at: number): number {
	let next = afterPhrase(tokens, nameAt(tokens, at)?.next ?? at, 'precision|varying?');
	if (isSyntax(tokens[next], '(')) next += contentAt(tokens, next).length + 2;
	next = Math.max(next, afterPhrase(tokens, next, 'with|without time zone'));
	return Math.max(next, afterPhrase(tokens, next, '[ ]'));
}

interface Write extends Pick<Outline, 'verb' | 'target' | 'onConflict'> {
	/** The index after the name of its table. */
	readonly next: number;
}

const WRITES = [
	['insert', 'replace', 'insert or replace into'],
	['insert', 'replace', 'replace into'],
	['insert', 'ignore', 'insert or ignore into'],
	['insert', 'fail', 'insert or? abort|fail|rollback? into'],
	['update', 'fail', 'update or _'],
	['update', 'fail', 'update only?'],
	['delete', 'fail', 'delete from only?'],
] as const;

/** A write begins a statement, follows the queries of `with`, or is one of them. */
function firstWrite(tokens: Term): Write | undefined {
	for (const [at, token] of tokens.entries()) {
		const before = tokens[at - 1];
		const mayBegin = before === undefined || ['(', ')', ';'].some((one) => isSyntax(before, one));
		if (token.kind !== 'word' || !mayBegin) continue;
		for (const [verb, onConflict, phrase] of WRITES) {
			const table = nameAt(tokens, afterPhrase(tokens, at, phrase));
			if (table !== undefined) return { verb, onConflict, target: table.name, next: table.next };
		}
	}
	return undefined;
}

/** @param from The index after the name of the table. */
function insertAt(tokens: Term, from: number): Pick<Outline, 'columns' | 'rows'> {
	const open = Math.max(from, afterPhrase(tokens, from, 'as _'));
	const isNamed = isSyntax(tokens[open], '(') && afterPhrase(tokens, open, '( select|with') === -1;
	const rows: Term[][] = [];
	let at = indexOnLevel(tokens, open, 'values|select');
	for (let mark = 'values'; afterPhrase(tokens, at, `${mark} (`) !== -1; mark = ',') {
		rows.push(itemsAt(tokens, at + 2));
		at = indexOnLevel(tokens, at + 2, ')') + 1;
	}
	return { columns: isNamed ? itemsAt(tokens, open + 1).map(columnOf) : undefined, rows };
}

function assignmentsIn(item: Term): readonly Assignment[] {
	const equals = indexOnLevel(item, 0, '=');
	const value = item.slice(equals + 1);
	if (!isSyntax(item[0], '(')) return [{ column: columnOf(item), value: unwrapped(value) }];
	const first = afterPhrase(value, 0, 'row? (');
	const isList = first !== -1 && afterPhrase(value, first, 'select|with') === -1;
	const values = isList ? itemsAt(value, first) : [];
	return itemsAt(item, 1).map((column, index) => ({
		column: columnOf(column),
		value: unwrapped(values[index] ?? value),
	}));
}

function conditionIn(tokens: Term): Term {
	const where = indexOfPhrase(tokens, 'where');
	if (where === -1) return [];
	const end = indexOfPhrase(tokens, 'returning', where);
	return tokens.slice(where, end === -1 ? undefined : end);
}

function listAfter(tokens: Term, from: number): readonly Term[] {
	const ends = 'from|where|group|having|window|order|limit|offset|union|except|intersect|;';
	return itemsAt(tokens.slice(from, indexOnLevel(tokens, from, ends)), 0);
}

function afterFirst(tokens: Term, phrase: string): number {
	const at = indexOfPhrase(tokens, phrase);
	return at === -1 ? tokens.length : afterPhrase(tokens, at, phrase);
}

function columnOf([first]: Term): string {
	return nameOf(first) ?? '';
}

function isNoParenthesis(token: Token): boolean {
	return !isSyntax(token, '(');
}
