import { FlotillaError } from 'flotilla';
import { exactNumber, type SqlRow, type TextKind, typedText } from 'flotilla/engine';
import { types } from './type-ids.ts';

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
	let kind: TextKind;
	switch (dataTypeID) {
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
		case types.json:
		case types.jsonb:
			kind = 'json';
			break;
		case types.bigint:
			if (Number.isSafeInteger(Number(text))) return Number(text);
			kind = 'decimal';
			break;
		case types.numeric:
			kind = decoding.quotients.has(position) && hasDigitsOfQuotient(text) ? 'average' : 'decimal';
			break;
		default:
			return text;
	}
	return decoding.hasSchema ? typedText(kind, text) : plainValue(name, kind, text);
}

/** The server rounds a quotient to 16 to 20 digits. More digits come from the values that it has divided. */
function hasDigitsOfQuotient(text: string): boolean {
	const digits = text.replaceAll(/^[-0.]+|\./g, '');
	return digits.length <= 20 && Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER;
}

function plainValue(column: string, kind: TextKind, text: string): unknown {
	if (kind === 'json') return JSON.parse(text);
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
