import { FlotillaError } from 'flotilla';
import type { SqlRow, TextKind, TypedText } from 'flotilla/engine';
import { exactNumber, typedText } from 'flotilla/internal';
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
	return rows.map((fields) => {
		const row: Record<string, unknown> = {};
		for (let position = 0; position < columns.length; position++) {
			const { name } = columns[position] as ResultColumn;
			const text = fields[position] ?? null;
			if (hasSchema && Object.hasOwn(row, name)) row[name] = typedText('ambiguous', '');
			else row[name] = text === null ? null : decodeField(text, position, decoding);
		}
		return row;
	});
}

function decodeField(text: string, position: number, decoding: Decoding): unknown {
	const { name, dataTypeID } = decoding.columns[position] as ResultColumn;
	const plain = decodePlain(text, dataTypeID);
	if (plain !== undefined) return plain;
	const isAverage =
		dataTypeID === types.numeric && decoding.quotients.has(position) && hasDigitsOfQuotient(text);
	const typed = isAverage ? typedText('average', text) : typedOf(text, dataTypeID);
	return decoding.hasSchema ? typed : withoutSchema(name, typed);
}

/** Decodes a value that is the same for every schema; `undefined` for others. */
function decodePlain(text: string, type: number | undefined): unknown {
	switch (type) {
		case types.boolean:
			return text === 't';
		case types.bytea:
			return decodeBytes(text);
		case types.smallint:
		case types.integer:
		case types.oid:
		case types.real:
		case types.double:
			return Number(text);
		case types.bigint:
			return Number.isSafeInteger(Number(text)) ? Number(text) : undefined;
		default:
			return textTypes.has(type) || type === types.uuid ? text : undefined;
	}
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
	const elements = () =>
		parse(text, (one) => decodePlain(one, elementType) ?? typedOf(one, elementType));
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
