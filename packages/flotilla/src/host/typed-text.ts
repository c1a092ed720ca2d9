/** JSON cannot contain symbols, so no stored value can pass for a typed text. */
const brand: unique symbol = Symbol.for('flotilla.typed-text');

/**
 * - `decimal`: a number of any size and precision.
 * - `average`: a decimal that the engine has rounded already, so the nearest number may stand for it.
 * - `json`: the content of a JSON column.
 * - `date`, `timestamp`, `timestamptz`, `interval`: as PostgreSQL prints them with `DateStyle` ISO and `IntervalStyle` postgres.
 * - `array`: an array of PostgreSQL.
 * - `other`: a type that the engine does not know, such as an enum or an array of enums.
 * - `ambiguous`: several columns of the row have this name. The text is empty.
 */
export type TextKind =
	'decimal' | 'average' | 'json' | TimeKind | 'interval' | 'array' | 'other' | 'ambiguous';

export type TimeKind = 'date' | 'timestamp' | 'timestamptz';

/** A column as the engine prints it. The schema of its row decides how a handler gets it. */
export interface TypedText {
	readonly [brand]: true;
	readonly kind: TextKind;
	readonly text: string;
	/** Decodes the elements, if the text is an array or may be one. Inner dimensions are plain arrays. */
	readonly elements: (() => readonly unknown[]) | undefined;
}

/** Makes the value of a column, for a statement with `hasSchema`. */
export function typedText(
	kind: TextKind,
	text: string,
	elements?: TypedText['elements'],
): TypedText {
	return { kind, text, elements, [brand]: true };
}

/** Whether the value of a column is a `TypedText`. */
export function isTypedText(value: unknown): value is TypedText {
	return typeof value === 'object' && value !== null && brand in value;
}
