// Looks for words in tokens without comments. For statements that `describe` does not parse, such as those of migrations.

import type { Token } from './lexer.ts';

/** Whether a token is this keyword, operator or punctuation. A string or a quoted name never is. */
export function isSyntax(token: Token | undefined, value: string): boolean {
	return token?.value === value && token.kind !== 'string' && token.kind !== 'quoted';
}

/** Returns the name that a token spells, with or without quotes. */
export function nameOf(token: Token | undefined): string | undefined {
	return token?.kind === 'word' || token?.kind === 'quoted' ? token.value : undefined;
}

/**
 * Returns the index after a phrase that begins at `at`; -1 if it does not stand there.
 *
 * @param phrase Keywords and punctuation between spaces. `a|b` is either, `a?` is optional, and `_` is any name.
 * @example afterPhrase(tokens, 0, 'create unique? index')
 */
export function afterPhrase(tokens: readonly Token[], at: number, phrase: string): number {
	let next = at;
	for (const { values, isOptional } of partsOf(phrase)) {
		const token = tokens[next];
		const isThere =
			token !== undefined &&
			((values.has(token.value) && isSyntax(token, token.value)) ||
				(values.has('_') && nameOf(token) !== undefined));
		if (isThere) next++;
		else if (!isOptional) return -1;
	}
	return next;
}

interface PhrasePart {
	readonly values: ReadonlySet<string>;
	readonly isOptional: boolean;
}

/** Phrases are constants of the code, so this stays small. */
const phrases = new Map<string, readonly PhrasePart[]>();

function partsOf(phrase: string): readonly PhrasePart[] {
	let parts = phrases.get(phrase);
	if (parts === undefined) {
		parts = phrase.split(' ').map((part) => ({
			values: new Set(part.replace(/\?$/, '').split('|')),
			isOptional: part.endsWith('?'),
		}));
		phrases.set(phrase, parts);
	}
	return parts;
}

/** See `afterPhrase`. */
export function beginsWith(tokens: readonly Token[], phrase: string): boolean {
	return afterPhrase(tokens, 0, phrase) !== -1;
}

/** Returns the index of the first occurrence of a phrase; -1 if there is none. See `afterPhrase`. */
export function indexOfPhrase(tokens: readonly Token[], phrase: string, from = 0): number {
	for (let at = from; at < tokens.length; at++) {
		if (afterPhrase(tokens, at, phrase) !== -1) return at;
	}
	return -1;
}

/** See `afterPhrase`. */
export function hasPhrase(tokens: readonly Token[], phrase: string): boolean {
	return indexOfPhrase(tokens, phrase) !== -1;
}

/** Splits a list that begins at `from` at its own commas. It ends at an unmatched closing bracket, or with the tokens. */
export function itemsAt(tokens: readonly Token[], from: number): Token[][] {
	const items: Token[][] = [[]];
	let depth = 0;
	for (let at = from; at < tokens.length; at++) {
		const token = tokens[at] as Token;
		if (isSyntax(token, '(') || isSyntax(token, '[')) depth++;
		else if (isSyntax(token, ')') || isSyntax(token, ']')) depth--;
		if (depth < 0) break;
		if (depth === 0 && isSyntax(token, ',')) items.push([]);
		else items.at(-1)?.push(token);
	}
	return items.length === 1 && items[0]?.length === 0 ? [] : items;
}
