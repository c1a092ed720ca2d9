import type { Dialect } from '../host/database.ts';
import { codeOf, type Token } from './lexer.ts';
import { afterPhrase, beginsWith, isSyntax } from './tokens.ts';

/** One statement of a script. */
export interface ScriptStatement {
	/** From the end of the statement before to its own semicolon. The texts of all statements together are the script. */
	readonly text: string;
	/** Where `text` begins in the script. */
	readonly start: number;
	/** Without comments and the last semicolon, with their positions in the script. Empty for an empty statement. */
	readonly tokens: readonly Token[];
}

/** Splits a script at the semicolons that end statements: not those in the body of a trigger, a rule or a function. */
export function splitScript(script: string, dialect: Dialect): ScriptStatement[] {
	const statements: ScriptStatement[] = [];
	const all = codeOf(script, dialect);
	let start = 0;
	for (let from = 0; start < script.length;) {
		const to = endOfStatement(all, from);
		const end = all[to]?.end ?? script.length;
		statements.push({ text: script.slice(start, end), start, tokens: all.slice(from, to) });
		[start, from] = [end, to + 1];
	}
	return statements;
}

/** Returns the index of the semicolon, or the number of tokens. */
function endOfStatement(tokens: readonly Token[], from: number): number {
	const head = tokens.slice(from, from + 5);
	const isTrigger = beginsWith(head, 'create temp|temporary? trigger');
	const isRule = beginsWith(head, 'create or? replace? rule');
	let [isInBody, depth] = [false, 0];
	for (let at = from; at < tokens.length; at++) {
		const token = tokens[at];
		if (isSyntax(token, '(')) depth++;
		else if (isSyntax(token, ')')) depth--;
		else if (isSyntax(token, 'begin') && at > from && depth === 0) {
			isInBody ||= isTrigger ? beginsTriggerBody(tokens, at) : beginsAtomicBody(tokens, at);
		} else if (isSyntax(token, ';') && !(isRule && depth > 0)) {
			if (!isInBody) return at;
			// Unlike that of `case`, the `end` of a body follows a semicolon.
			if (isSyntax(tokens[at + 1], 'end')) isInBody = false;
		}
	}
	return tokens.length;
}

/** SQLite's syntax. A trigger of PostgreSQL has no body, but may name a column `begin`. */
function beginsTriggerBody(tokens: readonly Token[], at: number): boolean {
	return afterPhrase(tokens, at, 'begin select|insert|replace|update|delete|with|values') !== -1;
}

function beginsAtomicBody(tokens: readonly Token[], at: number): boolean {
	return isSyntax(tokens[at + 1], 'atomic') && !isSyntax(tokens[at + 2], 'end');
}

/** A new text for a part of a script, such as a token. */
export interface Replacement {
	readonly start: number;
	readonly end: number;
	readonly text: string;
}

/** @param replacements In the order of their positions, without overlaps. */
export function replaced(script: string, replacements: readonly Replacement[]): string {
	let [result, from] = ['', 0];
	for (const { start, end, text } of replacements) {
		result += script.slice(from, start) + text;
		from = end;
	}
	return result + script.slice(from);
}
