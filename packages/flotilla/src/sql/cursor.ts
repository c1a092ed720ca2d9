import { isReserved } from './keywords.ts';
import type { Token } from './lexer.ts';
import { isSyntax } from './tokens.ts';

/** Ends a parse. Only `describe` catches it. Shared, because a stack trace costs more than most statements. */
export const notUnderstood: Error = new Error('The statement is not understood.');

/** Deeper statements are not understood, instead of overflowing the stack. */
const DEPTH_MAX = 200;

/** The name of a table, a function, a type or an operator. */
export interface QualifiedName {
	readonly schema: string | undefined;
	readonly name: string;
}

/** A position in tokens without comments. Its methods throw `notUnderstood` if they do not find what they must. */
export class Cursor {
	readonly tokens: readonly Token[];
	at = 0;
	#depth = 0;

	constructor(tokens: readonly Token[]) {
		this.tokens = tokens;
	}

	get isAtEnd(): boolean {
		return this.at >= this.tokens.length;
	}

	peek(offset = 0): Token | undefined {
		return this.tokens[this.at + offset];
	}

	next(): Token {
		const token = this.tokens[this.at++];
		if (token === undefined) throw notUnderstood;
		return token;
	}

	/** Whether these keywords or signs come next. */
	sees(...values: readonly string[]): boolean {
		return values.every((value, offset) => isSyntax(this.peek(offset), value));
	}

	/** Whether one of these keywords or signs comes next. */
	seesAny(...values: readonly string[]): boolean {
		return values.some((value) => isSyntax(this.peek(), value));
	}

	/** Passes these keywords or signs if all of them come next. */
	take(...values: readonly string[]): boolean {
		if (!this.sees(...values)) return false;
		this.at += values.length;
		return true;
	}

	/** Passes one of these keywords or signs, and returns it. */
	takeAny(...values: readonly string[]): string | undefined {
		return this.seesAny(...values) ? this.next().value : undefined;
	}

	expect(...values: readonly string[]): void {
		if (!this.take(...values)) throw notUnderstood;
	}

	expectAny(...values: readonly string[]): string {
		if (!this.seesAny(...values)) throw notUnderstood;
		return this.next().value;
	}

	/** Whether a name comes next that is no reserved word. */
	seesName(): boolean {
		const token = this.peek();
		return token?.kind === 'quoted' || (token?.kind === 'word' && !isReserved(token.value));
	}

	name(): string {
		if (!this.seesName()) throw notUnderstood;
		return this.label();
	}

	/** Reads a name in a place where reserved words are names too: after `as` or a dot. */
	label(): string {
		const { kind, value, hasEscapes } = this.next();
		if ((kind !== 'word' && kind !== 'quoted') || hasEscapes) throw notUnderstood;
		return value;
	}

	qualifiedName(): QualifiedName {
		const first = this.name();
		if (!this.take('.')) return { schema: undefined, name: first };
		return { schema: first, name: this.label() };
	}

	/** Reads items between commas. */
	list<T>(read: () => T): T[] {
		const items = [read()];
		while (this.take(',')) items.push(read());
		return items;
	}

	/** Reads a part in parentheses. */
	enclosed<T>(read: () => T): T {
		this.expect('(');
		const result = this.nested(read);
		this.expect(')');
		return result;
	}

	/** Reads a part that may contain itself. */
	nested<T>(read: () => T): T {
		if (++this.#depth > DEPTH_MAX) throw notUnderstood;
		const result = read();
		this.#depth--;
		return result;
	}
}
