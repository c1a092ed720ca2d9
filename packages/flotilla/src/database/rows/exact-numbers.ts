/**
 * Whether two texts in decimal or scientific notation have the same value: `1.50` and `15e-1`. Other texts, such as
 * `NaN`, must be equal.
 */
export function isSameDecimal(one: string, other: string): boolean {
	return one === other || normalized(one) === normalized(other);
}

function normalized(text: string): string {
	const match = /^(?:(-)|\+)?(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i.exec(text);
	if (match === null) return text;
	const [, sign = '', whole = '', fraction = '', exponent = '0'] = match;
	const digits = `${whole}${fraction}`.replace(/^0+/, '');
	let length = digits.length;
	while (digits[length - 1] === '0') length--;
	if (length === 0) return '0';
	return `${sign}0.${digits.slice(0, length)}e${digits.length - fraction.length + Number(exponent)}`;
}

/** A number holds every decimal of at most 15 digits. */
const SHORT_DECIMAL = /^-?(?=.{1,15}$)\d+(?:\.\d+)?$/;

/**
 * Converts a decimal to the number that prints as the same value; `undefined` if there is none. Integers beyond
 * 2^53 - 1 have none, because arithmetic on them is not exact.
 */
export function exactNumber(text: string): number | undefined {
	const value = Number(text);
	if (SHORT_DECIMAL.test(text)) return value;
	if (Number.isInteger(value) && !Number.isSafeInteger(value)) return undefined;
	return isSameDecimal(text, String(value)) ? value : undefined;
}

/** A number with at most 15 digits and no exponent is always exact. */
const LONG_NUMBER = /(?:^|[\s:,[])-?(?:[\d.]{16}|[\d.]+[eE])/;

/**
 * Like `JSON.parse`, but never rounds. Whatever `JSON.stringify` has written passes.
 *
 * @throws {SyntaxError} The text is not JSON.
 * @throws {RangeError} A number in it would change.
 */
export function parseExactJson(text: string): unknown {
	if (!LONG_NUMBER.test(text)) return JSON.parse(text);
	return JSON.parse(text, (key, value: unknown, context?: { readonly source?: string }) => {
		if (typeof value !== 'number' || isSameDecimal(context?.source ?? '', String(value)))
			return value;
		throw new RangeError(`a number that would be rounded, at the key '${key.slice(0, 100)}'`);
	});
}

/**
 * Whether a numeral is an integer beyond 53 bits whose number would print with other digits. Fractions are approximate by nature,
 * and so is scientific notation beyond 64 bits.
 */
export function isRoundedInteger(numeral: string): boolean {
	const value = Number(numeral);
	const size = Math.abs(value);
	if (!(size > Number.MAX_SAFE_INTEGER) || (size > 2 ** 64 && /[.e]/i.test(numeral))) return false;
	return !isSameDecimal(numeral, String(value));
}

/**
 * Parses JSON from outside.
 *
 * @param replace Gets each numeral for which `isRoundedInteger` holds. It returns the value in its place, or throws.
 * @throws {SyntaxError} The text is not JSON.
 */
export function parseForeignJson(
	text: string,
	replace: (numeral: string, key: string) => unknown,
): unknown {
	if (!LONG_NUMBER.test(text)) return JSON.parse(text);
	return JSON.parse(
		text,
		(key, value: unknown, { source = '' }: { readonly source?: string } = {}) =>
			typeof value === 'number' && isRoundedInteger(source) ? replace(source, key) : value,
	);
}

/** The text of an error for such an integer. */
export function roundingProblem(numeral: string): string {
	return `${numeral.slice(0, 40)} is an integer beyond 53 bits, which a number would round. Send it as a string`;
}
