// A query library sends one text with placeholders, passes numbers as text, and gets rows as lists. The recording converts
// all of that into the form of a template, so that no check has to know the difference.

import type { RawRow, SqlResult, SqlRow, SqlStatement } from 'flotilla/engine';
import { isTypedText } from 'flotilla/internal';
import { asTemplate } from '../../database/statement-text.ts';
import { isQuantity } from '../values.ts';

/** The object ids of PostgreSQL's integers, floats and `numeric`. */
const NUMERIC_TYPES: readonly unknown[] = [20, 21, 23, 700, 701, 1700];

/** A number of JavaScript holds this many digits exactly. */
const DIGITS_MAX = 15;

/** The result describes the statement. Do not run it: a string that consists of digits may have become a number. */
export function commonStatement(statement: SqlStatement): SqlStatement {
	const { strings, values } = asTemplate(statement);
	// A template passes only decimals as text. Many digits are rather a key, such as a phone number.
	const mayBeNumber = (text: string): boolean =>
		(statement.isRaw === true || text.includes('.')) && isQuantity(Number(text));
	return {
		strings,
		values: values.map((value) =>
			typeof value === 'string' && mayBeNumber(value) ? numberOr(value) : value,
		),
	};
}

/** Returns the rows as objects with plain values. */
export function commonRows({ rows, columns }: SqlResult): readonly SqlRow[] {
	if (columns === undefined) return rows.map((row) => rowOf(Object.entries(row)));
	return (rows as unknown as readonly RawRow[]).map((row) =>
		rowOf(
			columns.map(({ name, type }, index) => {
				const value = row[index];
				return [
					name,
					typeof value === 'string' && NUMERIC_TYPES.includes(type) ? numberOr(value) : value,
				];
			}),
		),
	);
}

function rowOf(entries: readonly (readonly [name: string, value: unknown])[]): SqlRow {
	const row = new Map<string, unknown>();
	// The tables of a join may have columns of the same name.
	for (const [name, value] of entries)
		row.set(row.has(name) ? `${row.size + 1}_${name}` : name, plain(value));
	return Object.fromEntries(row) as SqlRow;
}

function plain(value: unknown): unknown {
	if (!isTypedText(value)) return value;
	return value.kind === 'decimal' ? numberOr(value.text) : value.text;
}

/** Returns the number that a string spells, if no digit is lost. */
export function numberOr(text: string): number | string {
	// The scale of a column may add many zeros.
	const [, whole, fraction = ''] =
		/^-?(0|[1-9]\d{0,14})(?:\.(?=\d)(\d{0,14}?)0*)?$/.exec(text) ?? [];
	return whole !== undefined && whole.length + fraction.length <= DIGITS_MAX ? Number(text) : text;
}
