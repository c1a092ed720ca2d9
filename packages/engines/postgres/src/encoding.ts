import type { SqlValue } from 'flotilla/engine';
import { isSameDecimal } from 'flotilla/internal';
import { fitsReal } from './reals.ts';
import { elementTypes, textTypes, types } from './type-ids.ts';

/** A parameter before its type is known. */
export type Parameter = string | number | null | Buffer | readonly Parameter[];

/** Converts a value as far as that is possible without its type. */
export function toParameter(value: SqlValue): Parameter {
	if (typeof value === 'string' || value === null) return value;
	if (typeof value === 'boolean') return String(value);
	if (typeof value === 'number') {
		// It may be rounded already. In this notation, integer types and their domains reject it.
		return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : value;
	}
	if ('array' in value) return value.array.map(toParameter);
	if ('json' in value) return value.json;
	return 'integer' in value ? value.integer : Buffer.from(value);
}

/**
 * The type that a statement declares for a value; 0 lets the server infer it.
 *
 * @param isRaw Whether bytes are the binary form of any type, as for `pg`.
 */
export function declaredType(value: SqlValue, isRaw = false): number {
	if (typeof value === 'boolean') return types.boolean;
	return value instanceof Uint8Array && !isRaw ? types.bytea : 0;
}

const BELOW_MICROSECONDS = /:\d\d\.\d{6}0*[1-9]/;
const OFFSET = /:\d\d(?:\.\d+)? ?[+-][0:]*[1-9]/;
const NAMED_ZONE = /:\d\d(?:\.\d+)? ?(?!(?:z|utc|gmt|am|pm|ad|bc)\b)[a-z]/i;
const TIME_OF_DAY = /\d[T ](?=\d+:)[0:.]*[1-9]/;
const BELOW_CENTS = /\.\d\d0*[1-9]|\de-\d+$/;

/** For each type that the server rounds or truncates to: whether it would change a value. */
const wouldChange: ReadonlyMap<number | undefined, (text: string) => boolean> = new Map([
	[types.real, (text: string) => isDecimal(text) && !fitsReal(text)],
	[types.double, (text) => isDecimal(text) && !isSameDecimal(text, String(Number(text)))],
	[types.money, (text) => BELOW_CENTS.test(text)],
	[types.date, (text) => TIME_OF_DAY.test(text)],
	[types.time, changesWithoutZone],
	[types.timestamp, changesWithoutZone],
	[types.timestamptz, (text) => BELOW_MICROSECONDS.test(text)],
]);

/** Whether some type would change the value, so that it cannot be sent before its type is known. */
export function needsTypes(value: Parameter): boolean {
	if (typeof value === 'object') return Array.isArray(value);
	const text = String(value).trim();
	return Object.is(value, -0) || wouldChange.values().some((changes) => changes(text));
}

/** See `PostgresStatement`. */
interface Encoding {
	readonly parameterTypes: readonly number[] | undefined;
	readonly isExact: boolean;
}

/**
 * Returns parameters as text, or as bytes. A value that its type would change gets a suffix: the server then rejects it, quotes the
 * reason, and fails the transaction as for any other error.
 */
export function encodeParameters(
	values: readonly Parameter[],
	{ parameterTypes, isExact }: Encoding,
): (string | Buffer | null)[] {
	return values.map((value, index) =>
		Buffer.isBuffer(value)
			? value
			: encode(value, isExact || Array.isArray(value) ? parameterTypes?.[index] : undefined),
	);
}

/** No parameter has this character, and every type rejects it. See `postgresError`. */
const MISPLACED_ARRAY = '\0';

function encode(value: Parameter, type: number | undefined): string | null {
	if (value === null) return null;
	if (Buffer.isBuffer(value)) return `\\x${value.toString('hex')}`;
	if (typeof value === 'object') {
		// These would take the literal for a string or for an empty object.
		const isMisplaced = textTypes.has(type) || type === types.json || type === types.jsonb;
		return isMisplaced ? MISPLACED_ARRAY : arrayLiteral(value, elementTypes.get(type));
	}
	const changes = wouldChange.get(type);
	if (changes === undefined) return String(value);
	const text = Object.is(value, -0) ? '-0' : String(value);
	return changes(text.trim()) ? `${text} (this type cannot hold it exactly)` : text;
}

const NEEDS_ESCAPE = /["\\]/;

function arrayLiteral(values: readonly Parameter[], elementType: number | undefined): string {
	// A form feed is a blank in an array but not in JSON, so a domain over `jsonb` does not take this for an object.
	if (values.length === 0 && elementType === undefined) return '{\f}';
	const isAlwaysExact = !wouldChange.has(elementType);
	const elements = values.map((value) => {
		if (value === null) return 'NULL';
		// No numeral has a character that needs quotes.
		if (typeof value === 'number' && isAlwaysExact) return value;
		if (Array.isArray(value)) return arrayLiteral(value, elementType);
		const text = encode(value, elementType) as string;
		return `"${NEEDS_ESCAPE.test(text) ? text.replaceAll(/["\\]/g, '\\$&') : text}"`;
	});
	return `{${elements.join(',')}}`;
}

function changesWithoutZone(text: string): boolean {
	return BELOW_MICROSECONDS.test(text) || OFFSET.test(text) || NAMED_ZONE.test(text);
}

function isDecimal(text: string): boolean {
	return Number.isFinite(Number(text));
}
