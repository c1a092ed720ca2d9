import { FlotillaError } from 'flotilla';
import type { SqlRow, TextKind, TypedText } from 'flotilla/engine';
import { exactNumber, rowObjects, typedText } from 'flotilla/internal';
import { parse } from 'postgres-array';
import { BOX_ARRAY, elementTypes, textTypes, types } from './type-ids.ts';

/** A column of a result, as the driver describes it. */
export interface ResultColumn {
	readonly name: string;
	readonly dataTypeID: number;
}

/** A row as the server prints it. */
export type ResultFields = readonly (string | null)[];

export interface Decoding {
	readonly columns: readonly ResultColumn[];
	/** The positions of the columns that are quotients or averages. */
	readonly quotients: ReadonlySet<number>;
	readonly hasSchema: boolean;
}

/**
 * Converts rows. If several columns have one name, the last one counts.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: without a schema, a column cannot be a number.
 */
export function decodeRows(rows: readonly ResultFields[], decoding: Decoding): readonly SqlRow[] {
	const { columns, hasSchema } = decoding;
	const fields = columns.map(({ name, dataTypeID: type }, from) => ({
		name,
		from,
		convert: isText(type) ? undefined : (plainDecoders.get(type) ?? decoderOf(from, decoding)),
	}));
	const objects = rowObjects(rows, fields);
	if (hasSchema && Object.keys(objects[0] ?? {}).length < columns.length)
		markAmbiguous(objects, columns);
	return objects;
}

function markAmbiguous(
	rows: readonly Record<string, unknown>[],
	columns: Decoding['columns'],
): void {
	const names = columns.map(({ name }) => name);
	for (const name of names.filter((one, position) => names.indexOf(one) < position)) {
		for (const row of rows) row[name] = typedText('ambiguous', '');
	}
}

type Decode = (text: string) => unknown;

/** For the types whose values are the same for every schema. */
const plainDecoders: ReadonlyMap<number | undefined, Decode> = new Map<number, Decode>([
	[types.boolean, (text) => text === 't'],
	[types.bytea, decodeBytes],
	[types.smallint, decodeInteger],
	[types.integer, decodeInteger],
	[types.oid, decodeInteger],
	[types.real, Number],
	[types.double, Number],
]);

function isText(type: number | undefined): boolean {
	return textTypes.has(type) || type === types.uuid;
}

/** Plans a column whose values may depend on the schema. */
function decoderOf(position: number, { columns, quotients, hasSchema }: Decoding): Decode {
	const { name, dataTypeID: type } = columns[position] as ResultColumn;
	const isQuotient = type === types.numeric && quotients.has(position);
	const decode: Decode = (text) => {
		const isAverage = isQuotient && hasDigitsOfQuotient(text);
		const typed = isAverage ? typedText('average', text) : typedOf(text, type);
		return hasSchema ? typed : withoutSchema(name, typed);
	};
	return type === types.bigint ? (text) => decodeInteger(text) ?? decode(text) : decode;
}

function decodeElement(text: string, type: number | undefined): unknown {
	if (isText(type)) return text;
	const decode = type === types.bigint ? decodeInteger : plainDecoders.get(type);
	return decode?.(text) ?? typedOf(text, type);
}

/** Returns `undefined` beyond 2^53 - 1. It is several times as fast as `Number`, which must expect any notation. */
function decodeInteger(text: string): number | undefined {
	const isNegative = text.charCodeAt(0) === 0x2d;
	let value = 0;
	for (let at = isNegative ? 1 : 0; at < text.length; at++)
		value = value * 10 + (text.charCodeAt(at) - 0x30);
	if (value > Number.MAX_SAFE_INTEGER) return undefined;
	return isNegative ? -value : value;
}

const kinds: ReadonlyMap<number | undefined, TextKind> = new Map([
	[types.json, 'json'],
	[types.jsonb, 'json'],
	[types.bigint, 'decimal'],
	[types.numeric, 'decimal'],
	[types.date, 'date'],
	[types.timestamp, 'timestamp'],
	[types.timestamptz, 'timestamptz'],
	[types.interval, 'interval'],
]);

/** An array, perhaps with its bounds in front: `[0:1]={a,b}`. A multirange, `{[1,3)}`, is none. */
const ARRAY = /^(?:(?:\[-?\d+:-?\d+\])+=)?\{(?![[(]).*\}$/s;

function typedOf(text: string, type: number | undefined): TypedText {
	const kind = kinds.get(type);
	if (kind !== undefined) return typedText(kind, text);
	const elementType = elementTypes.get(type);
	const elements = () => parse(text, (one) => decodeElement(one, elementType));
	if (elementType !== undefined) return typedText('array', text, elements);
	return typedText('other', text, type !== BOX_ARRAY && ARRAY.test(text) ? elements : undefined);
}

/** The server rounds a quotient to 16 to 20 digits. More digits come from the values that it has divided. */
function hasDigitsOfQuotient(text: string): boolean {
	const digits = text.replaceAll(/^[-0.]+|\./g, '');
	return digits.length <= 20 && Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER;
}

function withoutSchema(column: string, { kind, text }: TypedText): unknown {
	if (kind === 'json') return JSON.parse(text);
	if (kind !== 'decimal' && kind !== 'average') return text;
	const value = kind === 'average' ? Number(text) : exactNumber(text);
	if (value !== undefined) return value;
	const message = `The column ${column} has a value that a number cannot hold exactly.`;
	throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
}

/** Decodes `\x00ff`. Copies the bytes, because a `Buffer` would share its memory. */
function decodeBytes(text: string): Uint8Array {
	if (text.startsWith('\\x')) return new Uint8Array(Buffer.from(text.slice(2), 'hex'));
	const message = "Bytes cannot be read, because 'bytea_output' was changed. Leave it at 'hex'.";
	throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
}
