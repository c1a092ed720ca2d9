/** JSON cannot contain symbols, so no stored value can pass for a typed text. */
const brand: unique symbol = Symbol.for('flotilla.typed-text');

/**
 * - `decimal`: a number of any size and precision.
 * - `average`: a decimal that the engine has rounded already, so the nearest number may stand for it.
 * - `json`: the content of a JSON column.
 * - `ambiguous`: several columns of the row have this name. The text is empty.
 */
export type TextKind = 'decimal' | 'average' | 'json' | 'ambiguous';

/** A column as the engine prints it. The schema of its row decides how a handler gets it. */
export interface TypedText {
	readonly [brand]: true;
	readonly kind: TextKind;
	readonly text: string;
}

/** Makes the value of a column, for a statement with `hasSchema`. */
export function typedText(kind: TextKind, text: string): TypedText {
	return { [brand]: true, kind, text };
}

export function isTypedText(value: unknown): value is TypedText {
	return typeof value === 'object' && value !== null && brand in value;
}
