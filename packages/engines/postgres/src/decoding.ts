import { FlotillaError } from 'flotilla';
import { exactNumber, type SqlRow, type TextKind, typedText } from 'flotilla/engine';
import { types } from './type-ids.ts';

/** A column of a result, as the driver describes it. */
export interface ResultColumn {
	readonly name: string;
	readonly type: number;
}

export interface Decoding {
	readonly columns: readonly ResultColumn[];
	/** The positions of the columns that are quotients or averages. */
	readonly quotients: ReadonlySet<number>;
	readonly hasSchema: boolean;
}

/** The driver's conversions. Decimals and JSON stay text until `decodeRows`, which knows their columns. */
export const parsers: Readonly<Record<number, (text: string) => unknown>> = {
	[types.bigint]: (text) => (Number.isSafeInteger(Number(text)) ? Number(text) : text),
	[types.bytea]: decodeBytes,
	[types.json]: String,
	[types.jsonb]: String,
	[types.date]: String,
	[types.timestamp]: String,
	[types.timestamptz]: String,
};

/**
 * Completes the conversion of rows, in place.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: without a schema, a column cannot be a number.
 */
export function decodeRows(rows: Record<string, unknown>[], decoding: Decoding): readonly SqlRow[] {
	const { columns, quotients, hasSchema } = decoding;
	const hasDuplicates = Object.keys(rows[0] ?? {}).length < columns.length;
	for (const [position, column] of columns.entries()) {
		const { name, type } = column;
		const namesakes = hasDuplicates ? columns.filter((other) => other.name === name) : [column];
		// The driver keeps the last column of each name.
		if (column !== namesakes.at(-1)) continue;
		if (hasSchema && namesakes.length > 1) {
			for (const row of rows) row[name] = typedText('ambiguous', '');
			continue;
		}
		const isJson = type === types.json || type === types.jsonb;
		if (!isJson && type !== types.numeric && type !== types.bigint) continue;
		for (const row of rows) {
			const text = row[name];
			if (typeof text !== 'string') continue;
			const isRounded = quotients.has(position) && hasDigitsOfQuotient(text);
			const kind = isJson ? 'json' : isRounded ? 'average' : 'decimal';
			row[name] = hasSchema ? typedText(kind, text) : plainValue(name, kind, text);
		}
	}
	return rows;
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
