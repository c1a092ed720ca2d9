import type { Dialect, SqlStatement } from '../host/database.ts';
import { Cursor, notUnderstood } from './cursor.ts';
import { type Description, noReferences, type References } from './description.ts';
import { codeOf, type Token } from './lexer.ts';
import { type Shape, StatementReader } from './statement-reader.ts';
import { isSyntax, nameOf } from './tokens.ts';

/**
 * Says what one statement does. It knows PostgreSQL's grammar for queries, changes of rows, cursors and `call`, and so also
 * portable SQL. It never guesses: any other statement is not understood.
 */
export function describe(text: string, dialect: Dialect): Description {
	const tokens = codeOf(text, dialect);
	const found = noReferences();
	const shape = parsed(tokens, (cursor) => {
		while (cursor.take(';'));
		const read = readStatement(cursor, found);
		while (cursor.take(';'));
		return read;
	});
	if (shape === undefined) {
		const names = new Set(tokens.flatMap((token) => nameOf(token) ?? []));
		return { isUnderstood: false, verb: firstWordOf(tokens), names };
	}
	const { verb, results } = shape;
	const quotients = new Set(
		results?.flatMap((origin, index) => (origin === 'quotient' ? index : [])),
	);
	return { isUnderstood: true, verb, returnsRows: results !== undefined, quotients, ...found };
}

type Template = SqlStatement['strings'];

const descriptions: Readonly<Record<Dialect, WeakMap<Template, Description>>> = {
	postgres: new WeakMap(),
	sqlite: new WeakMap(),
};

/** Like `describe`, for the strings of a statement. A template is read once, and then carries its description. */
export function descriptionOf(template: Template, dialect: Dialect): Description {
	let description = descriptions[dialect].get(template);
	if (description === undefined) {
		description = describe(textOf(template, dialect), dialect);
		descriptions[dialect].set(template, description);
	}
	return description;
}

/** Joins the strings of a template with numbered parameters. The space separates a number from a following digit. */
export function textOf(template: Template, dialect: Dialect): string {
	const mark = dialect === 'postgres' ? '$' : '?';
	return template.reduce((text, part, index) => `${text}${mark}${index} ${part}`);
}

/** Whether a statement names a table, or may do so. */
export function mayUseTable(description: Description, table: string): boolean {
	if (!description.isUnderstood) return description.names.has(table);
	return description.tables.some(({ name }) => name === table);
}

/** Whether a statement calls a function, or may do so. */
export function mayCall(description: Description, called: string): boolean {
	if (!description.isUnderstood) return description.names.has(called);
	return description.functions.some(({ name }) => name === called);
}

/** The word by which an engine recognises a statement; `''` if it begins otherwise. */
export function firstWordOf(tokens: readonly Token[]): string {
	const first = tokens.find((token) => !isSyntax(token, ';'));
	return first?.kind === 'word' ? first.value : '';
}

/** Returns the result of `read`; `undefined` if it does not understand all tokens. */
export function parsed<T>(tokens: readonly Token[], read: (cursor: Cursor) => T): T | undefined {
	const cursor = new Cursor(tokens);
	try {
		const result = read(cursor);
		return cursor.isAtEnd ? result : undefined;
	} catch (error) {
		if (error === notUnderstood) return undefined;
		throw error;
	}
}

/** These statements have no expressions, so they run no code of the schema. */
const PLAIN_VERBS = [
	'set',
	'show',
	'lock',
	'notify',
	'fetch',
	'move',
	'close',
	'savepoint',
	'release',
	'rollback',
];

function readStatement(cursor: Cursor, found: References): Shape {
	const reader = new StatementReader(cursor, found);
	if (reader.seesStatement) return reader.read();
	const verb = cursor.expectAny('declare', 'call', ...PLAIN_VERBS);
	if (verb === 'call') reader.expressions.primary();
	else if (verb === 'declare') {
		cursor.name();
		while (cursor.takeAny('no', 'scroll', 'binary', 'insensitive', 'asensitive'));
		cursor.expect('cursor');
		cursor.take('without', 'hold');
		cursor.expect('for');
		return { verb, results: reader.read().results };
	} else while (!cursor.isAtEnd && !cursor.sees(';')) cursor.next();
	return { verb, results: undefined };
}
