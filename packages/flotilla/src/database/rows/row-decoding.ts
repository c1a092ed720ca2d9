import type { StandardSchemaV1 } from '@standard-schema/spec';
import { isSameList } from '../../contract/same-list.ts';
import type { Schema } from '../../contract/schema.ts';
import { typeOf } from '../../contract/unknown-fields.ts';
import { type Validate, validatorOf } from '../../contract/validator.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlRow } from '../../host/database.ts';
import { isTypedText, type TimeKind, type TypedText } from '../../host/typed-text.ts';
import { exactNumber, isSameDecimal, parseExactJson } from './exact-numbers.ts';
import { dateOf, isoDuration, isoTime } from './postgres-times.ts';
import { anyColumn, type Column, columnsOf } from './row-columns.ts';
import { type RowField, rowObjects } from './row-objects.ts';

/** The decoding of the rows of one schema. */
interface Decoder {
	readonly columns: ReadonlyMap<string, Column>;
	readonly validate: Validate;
	/** The columns of the latest result, and the fields that they become. */
	names: readonly string[];
	fields: readonly RowField[];
}

const decoders = new WeakMap<Schema, Decoder>();

/**
 * Decodes the rows of a result by their schema: converts names, booleans, decimals, times, arrays, JSON, bytes and nulls to the
 * schema's input form, then validates. Never rounds. All rows have the same columns, so the conversion is planned once.
 *
 * @param isNumbered Whether the details of an error have the place of its row in the result.
 */
export function decodeRows(schema: Schema, rows: readonly SqlRow[], isNumbered = false): unknown[] {
	if (rows.length === 0) return [];
	const decoder = decoderOf(schema, Object.keys(rows[0] as SqlRow));
	const { validate, names } = decoder;
	const values: unknown[] = rowObjects(rows, decoder.fields);
	for (let rowIndex = 0; rowIndex < values.length; rowIndex++) {
		const checked = validate(values[rowIndex]);
		if (checked instanceof Promise) {
			checked.catch(() => {});
			throw invalidRow('the schema validates asynchronously');
		}
		if (checked.issues !== undefined) {
			const reason = `${problemsOf(checked.issues)} (columns: ${names.join(', ')})`;
			throw invalidRow(reason, isNumbered ? { details: { rowIndex } } : {});
		}
		values[rowIndex] = checked.value;
	}
	return values;
}

/** Like `decodeRows`, for a single row. */
export function decodeRow(schema: Schema, row: SqlRow): unknown {
	return decodeRows(schema, [row])[0];
}

function decoderOf(schema: Schema, names: readonly string[]): Decoder {
	let decoder = decoders.get(schema);
	if (decoder === undefined) {
		decoder = { columns: columnsOf(schema), validate: validatorOf(schema), names: [], fields: [] };
		decoders.set(schema, decoder);
	}
	if (!isSameList(names, decoder.names)) {
		decoder.fields = fieldsOf(decoder.columns, names);
		decoder.names = names;
	}
	return decoder;
}

function fieldsOf(columns: Decoder['columns'], names: readonly string[]): RowField[] {
	return names.flatMap((from) => {
		const column = columns.size === 0 ? anyColumn(from) : columns.get(from);
		if (column === undefined) return [];
		const { property: name, optional: omitsNull } = column;
		if (from !== name && names.includes(name)) throw ambiguous(column);
		return { name, from, convert: (given: unknown) => convert(column, given), omitsNull };
	});
}

function problemsOf(issues: readonly StandardSchemaV1.Issue[]): string {
	const problems = issues.slice(0, 3).map(({ path = [], message }) => {
		const keys = path.map((part) => String(typeof part === 'object' ? part.key : part));
		return `${keys.join('.') || '(all of it)'}: ${message}`;
	});
	return problems.join('; ');
}

function convert(column: Column, given: unknown): unknown {
	if (typeof given === 'string') return column.json ? parseJson(column, given) : given;
	if (typeof given === 'number') {
		if (column.text && (Number.isSafeInteger(given) || !Number.isFinite(given)))
			return String(given);
		if (column.bigint && Number.isSafeInteger(given)) return BigInt(given);
		return column.boolean && (given === 0 || given === 1) ? given === 1 : given;
	}
	if (typeof given !== 'object') return given;
	if (isTypedText(given)) return convertTyped(column, given);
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
