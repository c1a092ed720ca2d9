import { textProblem } from '../../contract/json-value.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type {
	Dialect,
	SqlArray,
	SqlInteger,
	SqlJson,
	SqlStatement,
	SqlValue,
} from '../../host/database.ts';
import { descriptionOf, textOf } from '../../sql/describe.ts';
import { codeOf, type Token } from '../../sql/lexer.ts';
import { afterPhrase, hasPhrase, indexOfPhrase, isSyntax, nameOf } from '../../sql/tokens.ts';
import { isSqlArray } from './postgres-parameters.ts';

/**
 * Rejects values that one of the engines would change silently or cannot store, so that a service
 * behaves the same on all of them: NaN and infinities, text with U+0000 or a lone surrogate.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`.
 */
export function rejectUnportableValues(statement: SqlStatement): void {
	const { strings, values } = statement;
	if (strings.length !== values.length + 1 && !statement.isRaw) {
		rejectStatement(`It has ${strings.length - 1} parameters but ${values.length} values.`);
	}
	for (let index = 0; index < values.length; index += 1) {
		const problem = problemOf(values[index] as SqlValue);
		if (problem !== undefined) rejectStatement(`Parameter ${index + 1} is ${problem}.`);
	}
}

/**
 * Rejects statements that would end their transaction or change the connection.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`.
 */
export function rejectReservedVerb(template: SqlStatement['strings'], dialect: Dialect): void {
	const { verb } = descriptionOf(template, dialect);
	if (verb === 'set') checkSetting(codeOf(textOf(template, dialect), dialect));
	if (reserved.has(verb)) rejectStatement(`\`${verb}\` belongs to the platform.`);
}

/** Isolation, durability and the text form of values depend on these. */
const RESERVED_SETTING =
	/^(?:transaction\w*|session|synchronous_commit|datestyle|intervalstyle|bytea_output|extra_float_digits|client_encoding|names|standard_conforming_strings)$/;

function checkSetting(tokens: readonly Token[]): void {
	if (hasPhrase(tokens, 'set constraints')) return;
	const at = afterPhrase(tokens, indexOfPhrase(tokens, 'set'), 'set local');
	const name = nameOf(tokens[at]);
	if (name === undefined) {
		rejectStatement(
			'`set` belongs to the platform, because connections are shared. Use `set local`.',
		);
	}
	if (!isSyntax(tokens[at + 1], '.')) rejectReservedSetting(name);
}

/** @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT` */
export function rejectReservedSetting(name: string): void {
	if (RESERVED_SETTING.test(name.toLowerCase()))
		rejectStatement(`The setting \`${name}\` belongs to the platform.`);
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
			return problemOfObject(value);
		case 'bigint':
			return `a bigint; pass it as a string with \`cast(… as bigint)\`, ${OR_DECLARE}`;
		default:
			return `of type ${typeof value}`;
	}
}

const OR_DECLARE = "or declare `database: { dialect: 'postgres' }`";

function problemOfInteger(digits: string): string | undefined {
	const fits = /^-?\d{1,19}$/.test(digits) && BigInt.asIntN(64, BigInt(digits)) === BigInt(digits);
	return fits ? undefined : 'no integer of 64 bits';
}

function problemOfObject(value: Partial<SqlInteger & SqlJson & SqlArray>): string | undefined {
	if (typeof value.json === 'string') return problemOfJson(value.json);
	if (typeof value.integer === 'string' && Object.keys(value).length === 1)
		return problemOfInteger(value.integer);
	if (isSqlArray(value)) {
		const at = value.array.findIndex((element) => problemOf(element) !== undefined);
		return at < 0 ? undefined : problemOf(value.array[at] as SqlValue);
	}
	if (Array.isArray(value))
		return `an array; pass list(values) after \`in\`, or json(value), ${OR_DECLARE}`;
	if ('getTime' in value)
		return `a Date; pass its getTime(), for a \`bigint\` column, ${OR_DECLARE}`;
	return 'an object; pass json(value)';
}

/** `JSON.stringify` writes U+0000 and half a surrogate pair as escapes, which PostgreSQL rejects in `jsonb`. */
function problemOfJson(json: string): string | undefined {
	if (!json.includes('\\u')) return undefined;
	for (const [escaped] of json.matchAll(/\\(?:u0000|ud[89a-f]..|.)/g)) {
		if (escaped.length > 2) return textProblem(JSON.parse(`"${escaped}"`));
	}
	return undefined;
}

/** @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT` */
export function rejectStatement(reason: string): never {
	throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', `A statement was not sent. ${reason}`);
}
