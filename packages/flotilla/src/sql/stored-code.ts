import type { Cursor } from './cursor.ts';
import { parsed } from './describe.ts';
import { noReferences, type References } from './description.ts';
import { codeOf } from './lexer.ts';
import { RoutineReader } from './routine-reader.ts';
import { StatementReader } from './statement-reader.ts';

/** The forms in which PostgreSQL prints the code of a schema. */
export type CodeForm =
	/** Expressions between commas: a default, a check, a policy, or the keys of an index. */
	| 'expressions'
	/** Statements between semicolons: a view, or the body of a function in SQL. */
	| 'sql'
	| 'plpgsql'
	/** A whole `create rule`. */
	| 'rule'
	/** A whole `create trigger`, of which only the condition and the arguments count. */
	| 'trigger';

/** Returns all that stored code names; `undefined` if it is not understood, so that it may do anything. */
export function referencesOf(text: string, form: CodeForm): References | undefined {
	const found = noReferences();
	return parsed(codeOf(text, 'postgres'), (cursor) => {
		const reader = new StatementReader(cursor, found);
		if (form === 'plpgsql') new RoutineReader(cursor, found).read();
		else if (form === 'expressions') reader.expressions.list();
		else if (form === 'sql') readBody(cursor, reader);
		else if (form === 'rule') readRule(cursor, reader);
		else readTrigger(cursor, reader, found);
		return found;
	});
}

function readBody(cursor: Cursor, reader: StatementReader): void {
	const isAtomic = cursor.take('begin', 'atomic');
	readStatements(cursor, reader);
	if (isAtomic) cursor.expect('end');
}

function readStatements(cursor: Cursor, reader: StatementReader): void {
	do {
		if (cursor.take('return')) reader.expressions.read();
		else if (reader.seesStatement) reader.read();
	} while (cursor.take(';'));
}

function readRule(cursor: Cursor, reader: StatementReader): void {
	while (!cursor.seesAny('where', 'do')) cursor.next();
	if (cursor.take('where')) reader.expressions.read();
	cursor.expect('do');
	cursor.takeAny('instead', 'also');
	if (cursor.sees('(')) cursor.enclosed(() => readStatements(cursor, reader));
	else if (!cursor.take('nothing')) reader.read();
	cursor.take(';');
}

function readTrigger(cursor: Cursor, reader: StatementReader, found: References): void {
	while (!cursor.isAtEnd) {
		if (cursor.take('when')) reader.expressions.primary();
		else if (cursor.peek()?.kind === 'string') found.strings.push(cursor.next().value);
		else cursor.next();
	}
}
