import type { Schema } from '../../contract/schema.ts';
import { typeOf } from '../../contract/unknown-fields.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlRow } from '../../host/database.ts';
import { isTypedText, type TimeKind, type TypedText } from '../../host/typed-text.ts';
import { exactNumber, isSameDecimal, parseExactJson } from './exact-numbers.ts';
import { dateOf, isoDuration, isoTime } from './postgres-times.ts';
import { anyColumn, type Column, columnsOf } from './row-columns.ts';

type Decode = (row: SqlRow, rowIndex: number | undefined) => unknown;

const decoders = new WeakMap<Schema, Decode>();

/**
 * Decodes a row by its schema: converts names, booleans, decimals, times, arrays, JSON, bytes and nulls to the schema's
 * input form, then validates. Never rounds. The conversion is planned once per schema.
 *
 * @param rowIndex Its place in the result, for the details of an error.
 */
export function decodeRow(schema: Schema, row: SqlRow, rowIndex?: number): unknown {
	let decode = decoders.get(schema);
	if (decode === undefined) {
		decode = decoderOf(schema);
		decoders.set(schema, decode);
	}
	return decode(row, rowIndex);
}

function decoderOf(schema: Schema): Decode {
	const columns = columnsOf(schema);
	const { validate } = schema['~standard'];
	return (row, rowIndex) => {
		const value: Record<string, unknown> = {};
		for (const name in row) {
			const column = columns.get(name);
			if (column !== undefined && name !== column.property && Object.hasOwn(row, column.property)) {
				throw ambiguous(column);
			}
			if (column !== undefined) assign(value, column, row[name]);
			else if (columns.size === 0) value[name] = convert(anyColumn(name), row[name]);
		}
		const checked = validate(value);
		if (checked instanceof Promise) {
			checked.catch(() => {});
			throw invalidRow('the schema validates asynchronously');
		}
		if (checked.issues === undefined) return checked.value;
		const problems = checked.issues.slice(0, 3).map(({ path = [], message }) => {
			const keys = path.map((part) => String(typeof part === 'object' ? part.key : part));
			return `${keys.join('.') || '(all of it)'}: ${message}`;
		});
		const reason = `${problems.join('; ')} (columns: ${Object.keys(row).join(', ')})`;
		throw invalidRow(reason, rowIndex === undefined ? {} : { details: { rowIndex } });
	};
}

function assign(value: Record<string, unknown>, column: Column, given: unknown): void {
	const converted = convert(column, given);
	if (converted !== null || !column.optional) value[column.property] = converted;
}

function convert(column: Column, given: unknown): unknown {
	if (isTypedText(given)) return convertTyped(column, given);
	if (typeof given === 'number') {
		if (column.text && (Number.isSafeInteger(given) || !Number.isFinite(given)))
			return String(given);
		if (column.bigint && Number.isSafeInteger(given)) return BigInt(given);
	}
	if (column.json && typeof given === 'string') return parseJson(column, given);
	if (column.boolean && (given === 0 || given === 1)) return given === 1;
	if (column.base64 && given instanceof Uint8Array) return toBase64(given);
	return given;
}

function convertTyped(column: Column, { kind, text, elements }: TypedText): unknown {
	const { types } = column;
	switch (kind) {
		case 'ambiguous':
			throw ambiguous(column);
		case 'json':
			if (column.text && text !== 'null' && !text.startsWith('"')) return text;
			// SQLite lets a JSON column hold any text.
			return parsed(column, text, types.size === 0 || types.has('string'));
		case 'decimal':
		case 'average':
			return convertDecimal(column, kind, text);
		case 'interval':
			return column.formats.has('duration') ? isoDuration(text) : text;
		case 'array':
			return column.text ? text : convertElements(column, elements?.() ?? []);
		case 'other':
			if (elements !== undefined && types.has('array')) return convertElements(column, elements());
			return convertOther(column, text);
		default:
			return convertTime(column, kind, text);
	}
}

function convertElements(column: Column, elements: readonly unknown[]): unknown[] {
	return elements.map((element, index) =>
		Array.isArray(element)
			? convertElements(column.element(index), element)
			: convert(column.element(index), element),
	);
}

/** The elements of an array of a domain arrive without their base type, so only the schema says what they are. */
function convertOther(column: Column, text: string): unknown {
	const { types } = column;
	if (types.size === 0 || types.has('string')) return convert(column, text);
	if (types.has('boolean') && (text === 't' || text === 'f')) return text === 't';
	if (/^-?\d[\d.e+-]*$/.test(text) && exactNumber(text) !== undefined)
		return convertDecimal(column, 'decimal', text);
	return column.bigint ? convertDecimal(column, 'decimal', text) : convert(column, text);
}

function convertTime(column: Column, kind: TimeKind, text: string): unknown {
	const date = column.types.has('date') ? dateOf(text) : undefined;
	if (date !== undefined) return date;
	// RFC 3339 demands a zone. Query libraries store UTC in a `timestamp`.
	const needsZone = kind === 'timestamp' && column.formats.has('date-time');
	return isoTime(needsZone ? 'timestamptz' : kind, text);
}

function convertDecimal(column: Column, kind: 'decimal' | 'average', text: string): unknown {
	const whole = column.types.has('bigint') ? /^(-?\d+)(?:\.0*)?$/.exec(text)?.[1] : undefined;
	if (whole !== undefined) return BigInt(whole);
	if (column.text) return text;
	const number = kind === 'average' ? Number(text) : exactNumber(text);
	if (number !== undefined) return convert(column, number);
	if (column.types.has('string')) return text;
	throw invalidRow(
		`${column.property} has more digits than a number holds. Read it as a string or a bigint, or round it in the statement`,
	);
}

/** Parses a string that may be JSON. If the schema also allows a string, other text stays a string. */
function parseJson(column: Column, text: string): unknown {
	const { types } = column;
	if (!types.has('string')) return parsed(column, text, false);
	// Digits that no number holds are such other text.
	if (/^-?\d[\d.eE+-]*$/.test(text) && !isSameDecimal(text, String(Number(text)))) return text;
	const value = parsed(column, text, true);
	return types.has(typeOf(value)) ? value : text;
}

function parsed({ property }: Column, text: string, mayBeText: boolean): unknown {
	try {
		return parseExactJson(text);
	} catch (cause) {
		if (cause instanceof RangeError) {
			throw invalidRow(`${property} holds ${cause.message}. Read the column as a string`);
		}
		if (mayBeText) return text;
		throw invalidRow(`${property} holds no JSON`, { cause });
	}
}

function ambiguous({ property }: Column): FlotillaError {
	return invalidRow(
		`several columns are named ${property}. Select one, or rename them with \`as\``,
	);
}

function toBase64(bytes: Uint8Array): string {
	return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

function invalidRow(
	reason: string,
	options: ConstructorParameters<typeof FlotillaError>[2] = {},
): FlotillaError {
	const message = `A row does not match its schema: ${reason}.`;
	return new FlotillaError('FLOTILLA_ROW_INVALID', message, options);
}
