// Reads the parts of scripts that change a schema, which `describe` does not parse.

import type { Dialect } from '../host/database.ts';
import type { QualifiedName } from './cursor.ts';
import { type Token, tokenize } from './lexer.ts';
import { replaced, type ScriptStatement, splitScript } from './script.ts';
import { afterPhrase, hasPhrase, isSyntax, nameOf } from './tokens.ts';

/** The name of a table or an index in a statement. */
export interface PlacedName extends QualifiedName {
	/** The index of its first token. */
	readonly at: number;
	/** The index of the token after it. */
	readonly next: number;
}

/** Like `splitScript`, without empty statements. */
export function statementsIn(script: string, dialect: Dialect): ScriptStatement[] {
	return splitScript(script, dialect).filter(({ tokens }) => tokens.length > 0);
}

/** Returns the index after those of the phrases that follow `at` in this order; -1 stays. */
export function skipping(
	tokens: readonly Token[],
	at: number,
	...phrases: readonly string[]
): number {
	if (at === -1) return at;
	return phrases.reduce((next, phrase) => Math.max(next, afterPhrase(tokens, next, phrase)), at);
}

/** Reads `name` or `schema.name`. SQLite takes a string for a name there. */
export function nameAt(tokens: readonly Token[], at: number): PlacedName | undefined {
	const partAt = (index: number): string | undefined =>
		tokens[index]?.kind === 'string' ? tokens[index].value : nameOf(tokens[index]);
	const first = partAt(at);
	if (first === undefined) return undefined;
	const second = isSyntax(tokens[at + 1], '.') ? partAt(at + 2) : undefined;
	if (second === undefined) return { schema: undefined, name: first, at, next: at + 1 };
	return { schema: first, name: second, at, next: at + 3 };
}

/** Reads the name after the first words of a statement, and after `if exists`, `if not exists` and `only`. */
export function nameAfter(tokens: readonly Token[], phrase: string): PlacedName | undefined {
	return nameAt(tokens, skipping(tokens, afterPhrase(tokens, 0, phrase), 'if not? exists', 'only'));
}

/** Reads `create index`. `index` is absent if the server chooses the name. */
export function createdIndex(
	tokens: readonly Token[],
): { readonly index: PlacedName | undefined; readonly table: PlacedName } | undefined {
	const head = afterPhrase(tokens, 0, 'create unique? index concurrently?');
	const at = skipping(tokens, head, 'if not exists');
	const index = isSyntax(tokens[at], 'on') ? undefined : nameAt(tokens, at);
	const table = nameAt(tokens, afterPhrase(tokens, index?.next ?? at, 'on only?'));
	return table && { index, table };
}

/** Returns the table that each foreign key of a statement refers to. */
export function referencedTables(tokens: readonly Token[]): PlacedName[] {
	return tokens.flatMap((token, at) =>
		isSyntax(token, 'references') ? (nameAt(tokens, at + 1) ?? []) : [],
	);
}

/** Like `hasPhrase`, but also reads strings and comments as PostgreSQL's SQL: the body of `do` is a string. */
export function containsPhrase(tokens: readonly Token[], phrase: string): boolean {
	const code = tokens.filter(({ kind }) => kind !== 'comment');
	return (
		hasPhrase(code, phrase) ||
		tokens.some(({ kind, value }) => {
			if (kind !== 'string' && kind !== 'comment') return false;
			const inner = kind === 'string' ? value : value.slice(2);
			return containsPhrase(tokenize(inner, 'postgres'), phrase);
		})
	);
}

/** Replaces each comment by a space, and trims the text. */
export function uncommented(text: string, dialect: Dialect): string {
	const comments = tokenize(text, dialect).filter(({ kind }) => kind === 'comment');
	return replaced(
		text,
		comments.map(({ start, end }) => ({ start, end, text: ' ' })),
	).trim();
}

/** Returns a statement for a message: on one line, without comments and its semicolon. */
export function shown({ text, start, tokens }: ScriptStatement): string {
	return tokens
		.map((token, at) => {
			const gap = at > 0 && tokens[at - 1]?.end !== token.start ? ' ' : '';
			return gap + text.slice(token.start - start, token.end - start);
		})
		.join('');
}
