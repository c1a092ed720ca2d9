import { type Cursor, notUnderstood, type QualifiedName } from './cursor.ts';
import type { Access, References } from './description.ts';
import {
	beginsQuery,
	ExpressionReader,
	lengthOfParentheses,
	type Origin,
} from './expression-reader.ts';
import { isSyntax } from './tokens.ts';

/** The verb and the result of a statement. */
export interface Shape {
	readonly verb: string;
	/** The origins of its columns, up to the first `*`; `undefined` if it returns no rows. */
	readonly results: readonly Origin[] | undefined;
}

/** The words that may follow the columns of a query. */
const AFTER_RESULTS =
	') ; from into where group having window order limit offset fetch for union intersect except on returning'.split(
		' ',
	);

/** Reads queries and changes of rows in PostgreSQL's grammar, and notes what they name. */
export class StatementReader {
	readonly expressions: ExpressionReader;
	readonly #cursor: Cursor;
	readonly #found: References;
	readonly #isInRoutine: boolean;

	/** @param isInRoutine Whether `into` names variables of PL/pgSQL. Elsewhere it creates a table. */
	constructor(cursor: Cursor, found: References, isInRoutine = false) {
		this.#cursor = cursor;
		this.#found = found;
		this.#isInRoutine = isInRoutine;
		this.expressions = new ExpressionReader(
			cursor,
			found,
			() => this.read().results?.[0] ?? 'other',
		);
	}

	/** Whether a statement that `read` knows comes next. */
	get seesStatement(): boolean {
		const cursor = this.#cursor;
		return (
			beginsQuery(cursor.peek(), cursor.peek(1)) ||
			cursor.seesAny('(', 'insert', 'update', 'delete', 'merge')
		);
	}

	read(): Shape {
		const cursor = this.#cursor;
		const queries = cursor.take('with') ? this.#namedQueries() : [];
		const shape = this.#change() ?? { verb: 'select', results: this.query() };
		const { tables } = this.#found;
		for (const { name, visibleFrom } of queries) {
			const others = tables
				.splice(visibleFrom)
				.filter((one) => one.name !== name || one.schema !== undefined || one.access !== 'read');
			for (const table of others) tables.push(table);
		}
		return shape;
	}

	/** @param isBegun Whether the cursor is past the first word, which PL/pgSQL spells `perform`. */
	query(isBegun = false): readonly Origin[] {
		const cursor = this.#cursor;
		let results = isBegun ? this.#select() : this.#term();
		while (cursor.takeAny('union', 'intersect', 'except')) {
			cursor.takeAny('all', 'distinct');
			this.#term();
			results = [];
		}
		if (cursor.take('order', 'by')) this.expressions.ordering();
		while (this.#limit() || this.#locking() || this.#variables());
		return results;
	}

	/** Returns the names, the last first, each with the index of the first table that may be it instead. */
	#namedQueries(): readonly { readonly name: string; readonly visibleFrom: number }[] {
		const cursor = this.#cursor;
		const { tables } = this.#found;
		const first = tables.length;
		const isRecursive = cursor.take('recursive');
		const queries = cursor.list(() => {
			const name = cursor.name();
			if (cursor.sees('(')) this.#names();
			cursor.expect('as');
			if (!cursor.take('not', 'materialized')) cursor.take('materialized');
			cursor.enclosed(() => this.read());
			return { name, visibleFrom: isRecursive ? first : tables.length };
		});
		return queries.reverse();
	}

	#term(): readonly Origin[] {
		const cursor = this.#cursor;
		if (cursor.take('select')) return this.#select();
		if (cursor.take('values')) cursor.list(() => cursor.enclosed(() => this.expressions.list()));
		else if (cursor.take('table')) this.#use(this.#relation(), 'read');
		else return cursor.enclosed(() => this.read()).results ?? [];
		return [];
	}

	#select(): readonly Origin[] {
		const cursor = this.#cursor;
		const { expressions } = this;
		if (cursor.take('distinct', 'on')) cursor.enclosed(() => expressions.list());
		else cursor.takeAny('distinct', 'all');
		this.#variables();
		const results = cursor.isAtEnd || cursor.seesAny(...AFTER_RESULTS) ? [] : this.#results();
		this.#variables();
		if (cursor.take('from')) this.#sources();
		this.#where();
		if (cursor.take('group', 'by')) {
			cursor.takeAny('all', 'distinct');
			this.#grouping();
		}
		if (cursor.take('having')) expressions.read();
		if (!cursor.take('window')) return results;
		cursor.list(() => {
			cursor.name();
			cursor.expect('as');
			expressions.window();
		});
		return results;
	}

	#results(): readonly Origin[] {
		const cursor = this.#cursor;
		const origins = cursor.list(() => {
			if (cursor.take('*')) return undefined;
			const from = cursor.at;
			const origin = this.expressions.read();
			// Even in parentheses, `t.*` stands for all its columns.
			let last = cursor.at - 1;
			while (last > from && isSyntax(cursor.tokens[last], ')')) last--;
			const isStar = isSyntax(cursor.tokens[last], '*') && isSyntax(cursor.tokens[last - 1], '.');
			if (cursor.take('as')) cursor.label();
			else if (cursor.seesName() && !this.#seesLoop) cursor.name();
			return isStar ? undefined : origin;
		});
		const star = origins.indexOf(undefined);
		return (star === -1 ? origins : origins.slice(0, star)) as Origin[];
	}

	get #seesLoop(): boolean {
		return this.#isInRoutine && this.#cursor.sees('loop');
	}

	#variables(): boolean {
		const cursor = this.#cursor;
		if (!this.#isInRoutine || !cursor.take('into')) return false;
		cursor.take('strict');
		cursor.list(() => cursor.qualifiedName());
		return true;
	}

	#where(): void {
		if (this.#cursor.take('where')) this.expressions.read();
	}

	#grouping(): void {
		const cursor = this.#cursor;
		cursor.list(() => {
			if (cursor.take('(', ')')) return;
			if (cursor.take('grouping', 'sets')) return cursor.enclosed(() => this.#grouping());
			if (cursor.sees('rollup', '(') || cursor.sees('cube', '(')) cursor.next();
			this.expressions.read();
		});
	}

	#limit(): boolean {
		const cursor = this.#cursor;
		const word = cursor.takeAny('limit', 'offset', 'fetch');
		if (word === undefined) return false;
		if (word === 'fetch') cursor.expectAny('first', 'next');
		const hasCount = word === 'fetch' ? !cursor.seesAny('row', 'rows') : !cursor.take('all');
		if (hasCount) this.expressions.read();
		if (word !== 'limit') cursor.takeAny('row', 'rows');
		if (word === 'fetch' && !cursor.take('only')) cursor.expect('with', 'ties');
		return true;
	}

	#locking(): boolean {
		const cursor = this.#cursor;
		if (!cursor.take('for')) return false;
		if (!cursor.take('no', 'key')) cursor.take('key');
		cursor.expectAny('update', 'share');
		if (cursor.take('of')) cursor.list(() => cursor.name());
		if (!cursor.take('skip', 'locked')) cursor.take('nowait');
		return true;
	}

	#sources(): void {
		this.#cursor.list(() => this.#joined());
	}

	#joined(): void {
		const cursor = this.#cursor;
		this.#source();
		for (;;) {
			if (cursor.seesAny('natural', 'cross', 'inner', 'left', 'right', 'full', 'join')) {
				if (cursor.take('natural')) this.#found.operators.push({ schema: undefined, name: '=' });
				cursor.takeAny('cross', 'inner', 'left', 'right', 'full');
				cursor.take('outer');
				cursor.expect('join');
				this.#source();
			} else return;
			if (cursor.sees('on', 'conflict')) return;
			if (cursor.take('on')) this.expressions.read();
			else if (cursor.take('using')) {
				for (const name of this.#names()) this.#found.columns.push(name);
				this.#found.operators.push({ schema: undefined, name: '=' });
				if (cursor.take('as')) cursor.name();
			}
		}
	}

	#source(): void {
		const cursor = this.#cursor;
		cursor.take('lateral');
		if (cursor.sees('('))
			cursor.enclosed(() => (this.#seesSubquery() ? this.read() : this.#joined()));
		else if (this.#seesCall()) {
			this.expressions.primary();
			cursor.take('with', 'ordinality');
		} else this.#use(this.#relation(), 'read');
		const hasAs = cursor.take('as');
		if (cursor.seesName() && !this.#seesLoop) cursor.name();
		else if (!hasAs) return;
		if (!cursor.sees('(')) return;
		cursor.enclosed(() =>
			cursor.list(() => {
				cursor.name();
				if (!cursor.seesAny(',', ')')) this.expressions.type();
			}),
		);
	}

	/** In parentheses, `(select …) a join b` is a join, and `(select …) union …` is a query. */
	#seesSubquery(): boolean {
		const cursor = this.#cursor;
		if (!cursor.sees('(')) return beginsQuery(cursor.peek(), cursor.peek(1));
		const after = cursor.peek(lengthOfParentheses(cursor));
		return ['union', 'intersect', 'except', 'order', 'limit'].some((word) => isSyntax(after, word));
	}

	#seesCall(): boolean {
		const cursor = this.#cursor;
		return isSyntax(cursor.peek(isSyntax(cursor.peek(1), '.') ? 3 : 1), '(');
	}

	#relation(): QualifiedName {
		this.#cursor.take('only');
		return this.#cursor.qualifiedName();
	}

	#names(): string[] {
		return this.#cursor.enclosed(() => this.#cursor.list(() => this.#cursor.name()));
	}

	#use(
		{ schema, name }: QualifiedName,
		access: Access,
		usesDefaults = false,
		givenColumns: readonly string[] = [],
	): void {
		this.#found.tables.push({ schema, name, access, usesDefaults, givenColumns });
	}

	/** Reads an insert, an update, a delete or a merge, if one comes next. */
	#change(): Shape | undefined {
		const cursor = this.#cursor;
		const verb = cursor.takeAny('insert', 'update', 'delete', 'merge');
		if (verb === undefined) return undefined;
		if (verb !== 'update') cursor.expect(verb === 'delete' ? 'from' : 'into');
		const table = this.#relation();
		if (cursor.take('as') || (verb !== 'insert' && cursor.seesName() && !cursor.sees('set')))
			cursor.name();
		if (verb === 'insert') this.#insert(table);
		else if (verb === 'merge') this.#merge(table);
		else {
			if (verb === 'update') this.#assignments(table);
			else this.#use(table, 'delete');
			if (cursor.take(verb === 'update' ? 'from' : 'using')) this.#sources();
			this.#where();
		}
		const results = cursor.take('returning') ? this.#results() : undefined;
		this.#variables();
		return { verb, results };
	}

	#insert(table: QualifiedName): void {
		const cursor = this.#cursor;
		this.#rows(table);
		if (!cursor.take('on', 'conflict')) return;
		if (cursor.take('on', 'constraint')) cursor.name();
		else if (cursor.sees('(')) {
			cursor.enclosed(() => this.expressions.list());
			this.#where();
		}
		if (cursor.take('do', 'nothing')) return;
		cursor.expect('do', 'update');
		this.#assignments(table);
		this.#where();
	}

	/** Reads the columns and the rows of an insert. */
	#rows(table: QualifiedName): void {
		const cursor = this.#cursor;
		const hasColumns =
			cursor.sees('(') &&
			!isSyntax(cursor.peek(1), '(') &&
			!beginsQuery(cursor.peek(1), cursor.peek(2));
		const columns = hasColumns ? this.#names() : [];
		for (const name of columns) this.#found.columns.push(name);
		const defaulted = new Set<number>();
		cursor.take('overriding', 'system', 'value');
		if (cursor.take('values')) {
			cursor.list(() => {
				const row = cursor.enclosed(() => cursor.list(() => this.#isDefault()));
				for (const [index, isDefault] of row.entries()) if (isDefault) defaulted.add(index);
			});
		} else if (!cursor.take('default', 'values')) this.read();
		const given = columns.filter((_, index) => !defaulted.has(index));
		this.#use(table, 'insert', true, given);
	}

	/** Reads a new value of a column. */
	#isDefault(): boolean {
		if (this.#cursor.take('default')) return true;
		this.expressions.read();
		return false;
	}

	#assignments(table: QualifiedName): void {
		const cursor = this.#cursor;
		cursor.expect('set');
		const defaults = cursor.list(() => {
			for (const name of cursor.sees('(') ? this.#names() : [cursor.name()])
				this.#found.columns.push(name);
			this.expressions.indirection();
			cursor.expect('=');
			return this.#isDefault();
		});
		this.#use(table, 'update', defaults.includes(true));
	}

	#merge(table: QualifiedName): void {
		const cursor = this.#cursor;
		cursor.expect('using');
		this.#source();
		cursor.expect('on');
		this.expressions.read();
		const { tables } = this.#found;
		const before = tables.length;
		while (cursor.take('when')) {
			cursor.take('not');
			cursor.expect('matched');
			if (cursor.take('by')) cursor.expectAny('source', 'target');
			if (cursor.take('and')) this.expressions.read();
			cursor.expect('then');
			if (cursor.take('update')) this.#assignments(table);
			else if (cursor.take('delete')) this.#use(table, 'delete');
			else if (cursor.take('insert')) this.#rows(table);
			else cursor.expect('do', 'nothing');
		}
		if (tables.slice(before).every(({ access }) => access === 'read')) throw notUnderstood;
	}
}
