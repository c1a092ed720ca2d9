import { isSameDecimal, type SqlValue } from 'flotilla/engine';
import { types } from './type-ids.ts';

/** Prepares a parameter for the driver, before its type is known. */
export function toPostgres(value: SqlValue): unknown {
	// It may be rounded already. In this notation, integer types and their domains reject it.
	if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
		return value.toExponential();
	}
	return typeof value === 'object' && value !== null && 'json' in value ? value.json : value;
}

type Serialize = (value: unknown) => string;

const BELOW_MICROSECONDS = /:\d\d\.\d{6}0*[1-9]/;
const OFFSET = /:\d\d(?:\.\d+)? ?[+-][0:]*[1-9]/;
const NAMED_ZONE = /:\d\d(?:\.\d+)? ?(?!(?:z|utc|gmt|am|pm|ad|bc)\b)[a-z]/i;
const TIME_OF_DAY = /\d[T ](?=\d+:)[0:.]*[1-9]/;
const BELOW_CENTS = /\.\d\d0*[1-9]|e-/;

/** Parameters as text, by the type that the server expects. The driver's own conversions change some values. */
export const serializers: Readonly<Record<number, Serialize>> = {
	[types.boolean]: toText,
	[types.bytea]: toText,
	[types.json]: toText,
	[types.jsonb]: toText,
	[types.real]: checked((text) => isDecimal(text) && !fitsReal(text)),
	[types.double]: checked((text) => isDecimal(text) && !isSameDecimal(text, String(Number(text)))),
	[types.money]: checked((text) => BELOW_CENTS.test(text)),
	[types.date]: checked((text) => TIME_OF_DAY.test(text)),
	[types.time]: checked(changesWithoutZone),
	[types.timestamp]: checked(changesWithoutZone),
	[types.timestamptz]: checked((text) => BELOW_MICROSECONDS.test(text)),
};

/**
 * Makes the server reject a value that it would change, and quote the reason. An error thrown here would leave the
 * driver in the middle of a message, and the transaction on the server unharmed.
 */
function checked(wouldChange: (text: string) => boolean): Serialize {
	return (value) => {
		const text = Object.is(value, -0) ? '-0' : toText(value);
		return wouldChange(text.trim()) ? `${text} (this type cannot hold it exactly)` : text;
	};
}

function changesWithoutZone(text: string): boolean {
	return BELOW_MICROSECONDS.test(text) || OFFSET.test(text) || NAMED_ZONE.test(text);
}

function isDecimal(text: string): boolean {
	return Number.isFinite(Number(text));
}

/** Whether a `real` prints as the same value. The server prints the fewest digits that identify it. */
function fitsReal(text: string): boolean {
	const single = Math.fround(Number(text));
	for (let digits = 1; digits <= 9; digits++) {
		const printed = single.toPrecision(digits);
		if (Math.fround(Number(printed)) === single) return isSameDecimal(text, printed);
	}
	return false;
}

function toText(value: unknown): string {
	if (value instanceof Uint8Array) return `\\x${Buffer.from(value).toString('hex')}`;
	return String(value);
}
