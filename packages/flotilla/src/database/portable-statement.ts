import { textProblem } from '../contract/json-value.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { SqlStatement, SqlValue } from '../host/database.ts';

/**
 * Rejects values that one of the engines would change silently or cannot store, so that a service
 * behaves the same on all of them: NaN and infinities, text with U+0000 or a lone surrogate.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`.
 */
export function rejectUnportableValues(statement: SqlStatement): void {
	const { strings, values } = statement;
	if (strings.length !== values.length + 1) {
		reject(`It has ${strings.length - 1} parameters but ${values.length} values.`);
	}
	for (let index = 0; index < values.length; index += 1) {
		const problem = problemOf(values[index] as SqlValue);
		if (problem !== undefined) reject(`Parameter ${index + 1} is ${problem}.`);
	}
}

/**
 * Rejects statements that would end their transaction or change the connection.
 *
 * @returns The first word of the statement, in lower case.
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`.
 */
export function rejectReservedVerb(sql: string): string {
	// The word may follow whitespace, semicolons and comments.
	const match = /^(?:\s|;|--[^\n]*(?:\n|$)|\/\*[\s\S]*?\*\/)*([a-z]+)/i.exec(sql);
	const verb = match?.[1]?.toLowerCase() ?? '';
	if (reserved.has(verb)) reject(`\`${verb}\` belongs to the platform.`);
	return verb;
}

/** The verbs of both dialects, so that the result does not depend on the engine. */
const reserved: ReadonlySet<string> = new Set([
	'begin',
	'start',
	'commit',
	'end',
	'rollback',
	'abort',
	'savepoint',
	'release',
	'prepare',
	'attach',
	'detach',
	'pragma',
	'vacuum',
	'set',
	'reset',
	'discard',
	'deallocate',
	'listen',
	'unlisten',
	'copy',
]);

function problemOf(value: SqlValue): string | undefined {
	switch (typeof value) {
		case 'boolean':
			return undefined;
		case 'number':
			return Number.isFinite(value) ? undefined : 'no finite number';
		case 'string':
			return textProblem(value);
		case 'object':
			if (value === null || value instanceof Uint8Array) return undefined;
			if (typeof value.json === 'string') return problemOfJson(value.json);
			if (Array.isArray(value)) return 'an array; pass list(values) after `in`, or json(value)';
			if ('getTime' in value) return 'a Date; pass its getTime(), for a `bigint` column';
			return 'an object; pass json(value)';
		default:
			return `of type ${typeof value}`;
	}
}

/** `JSON.stringify` writes U+0000 and half a surrogate pair as escapes, which PostgreSQL rejects in `jsonb`. */
function problemOfJson(json: string): string | undefined {
	if (!json.includes('\\u')) return undefined;
	for (const [escaped] of json.matchAll(/\\(?:u0000|ud[89a-f]..|.)/g)) {
		if (escaped.length > 2) return textProblem(JSON.parse(`"${escaped}"`));
	}
	return undefined;
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', `A statement was not sent. ${reason}`);
}
