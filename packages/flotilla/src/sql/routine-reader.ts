import { type Cursor, notUnderstood } from './cursor.ts';
import type { References } from './description.ts';
import { StatementReader } from './statement-reader.ts';
import { isSyntax } from './tokens.ts';

const ENDS_STATEMENTS = ['end', 'else', 'elsif', 'elseif', 'when', 'exception'];

/**
 * Reads the body of a function in PL/pgSQL, and notes what it names. It knows only statements whose whole effect those names
 * show: no `execute`, cursors, settings, locks, notifications or changes of the schema.
 */
export class RoutineReader {
	readonly #cursor: Cursor;
	readonly #found: References;
	readonly #sql: StatementReader;

	constructor(cursor: Cursor, found: References) {
		this.#cursor = cursor;
		this.#found = found;
		this.#sql = new StatementReader(cursor, found, true);
	}

	read(): void {
		if (this.#cursor.take('#', 'variable_conflict')) this.#cursor.next();
		this.#label();
		this.#block();
		this.#cursor.take(';');
	}

	#label(): void {
		if (!this.#cursor.take('<<')) return;
		this.#cursor.name();
		this.#cursor.expect('>>');
	}

	#block(): void {
		const cursor = this.#cursor;
		while (!cursor.take('begin')) if (!cursor.take('declare')) this.#declaration();
		this.#statements();
		if (cursor.take('exception')) {
			while (cursor.take('when')) {
				while (!cursor.take('then')) cursor.next();
				this.#statements();
			}
		}
		this.#end();
	}

	#declaration(): void {
		const cursor = this.#cursor;
		cursor.name();
		cursor.take('constant');
		if (cursor.seesAny('cursor', 'refcursor', 'scroll', 'no')) throw notUnderstood;
		if (cursor.take('alias', 'for')) cursor.next();
		else if (!this.#copiedType()) this.#sql.expressions.type();
		cursor.take('not', 'null');
		if (cursor.takeAny(':=', '=', 'default')) this.#value();
		cursor.expect(';');
	}

	/** Reads `table%rowtype` or `table.column%type`. A table has a type of its own name, with those of its columns. */
	#copiedType(): boolean {
		const cursor = this.#cursor;
		let length = 1;
		while (isSyntax(cursor.peek(length), '.')) length += 2;
		if (!isSyntax(cursor.peek(length), '%')) return false;
		const parts = [cursor.name()];
		while (cursor.take('.')) parts.push(cursor.label());
		cursor.expect('%');
		if (cursor.expectAny('type', 'rowtype') === 'type') parts.pop();
		const name = parts.at(-1);
		if (name !== undefined) this.#found.types.push({ schema: parts.at(-2), name });
		return true;
	}

	#statements(): void {
		const cursor = this.#cursor;
		while (!cursor.seesAny(...ENDS_STATEMENTS)) {
			cursor.nested(() => this.#statement());
			cursor.expect(';');
		}
	}

	#statement(): void {
		const cursor = this.#cursor;
		const { expressions } = this.#sql;
		this.#label();
		if (cursor.seesAny('declare', 'begin')) this.#block();
		else if (cursor.seesAny('if', 'case')) this.#branches();
		else if (cursor.seesAny('loop', 'while', 'for', 'foreach')) this.#loop();
		else if (cursor.take('return')) this.#return();
		else if (cursor.take('raise')) this.#raise();
		else if (cursor.take('perform')) this.#sql.query(true);
		else if (cursor.take('assert')) expressions.list();
		else if (cursor.takeAny('exit', 'continue')) {
			if (cursor.seesName()) cursor.name();
			if (cursor.take('when')) expressions.read();
		} else if (cursor.take('get')) while (!cursor.sees(';')) cursor.next();
		else if (this.#sql.seesStatement) this.#sql.read();
		else if (!cursor.take('null')) {
			cursor.name();
			expressions.indirection();
			cursor.expectAny(':=', '=');
			this.#value();
		}
	}

	/** An expression of PL/pgSQL is a query without its first word. */
	#value(): void {
		this.#sql.query(true);
	}

	#branches(): void {
		const cursor = this.#cursor;
		const kind = cursor.next().value;
		if (kind === 'case') {
			if (!cursor.sees('when')) this.#sql.expressions.read();
			this.#found.operators.push({ schema: undefined, name: '=' });
			cursor.expect('when');
		}
		do {
			this.#sql.expressions.list();
			cursor.expect('then');
			this.#statements();
		} while (cursor.takeAny('elsif', 'elseif', 'when'));
		if (cursor.take('else')) this.#statements();
		cursor.expect('end', kind);
	}

	#loop(): void {
		const cursor = this.#cursor;
		const { expressions } = this.#sql;
		if (cursor.take('while')) expressions.read();
		else if (cursor.takeAny('for', 'foreach')) {
			cursor.list(() => cursor.name());
			if (cursor.take('slice')) cursor.next();
			cursor.expect('in');
			if (cursor.take('array')) expressions.read();
			else if (this.#sql.seesStatement) this.#sql.read();
			else {
				cursor.take('reverse');
				expressions.read();
				cursor.expect('..');
				expressions.read();
				if (cursor.take('by')) expressions.read();
			}
		}
		cursor.expect('loop');
		this.#statements();
		this.#end('loop');
	}

	#return(): void {
		const cursor = this.#cursor;
		if (cursor.take('query')) this.#sql.read();
		else {
			cursor.take('next');
			this.#value();
		}
	}

	#raise(): void {
		const cursor = this.#cursor;
		const { expressions } = this.#sql;
		cursor.takeAny('debug', 'log', 'info', 'notice', 'warning', 'exception');
		cursor.take('sqlstate');
		// The message, or the name of a condition.
		if (!cursor.seesAny(';', 'using')) cursor.next();
		if (cursor.take(',')) expressions.list();
		if (!cursor.take('using')) return;
		cursor.list(() => {
			cursor.label();
			cursor.expectAny('=', ':=');
			expressions.read();
		});
	}

	#end(...words: readonly string[]): void {
		this.#cursor.expect('end', ...words);
		if (this.#cursor.seesName()) this.#cursor.name();
	}
}
