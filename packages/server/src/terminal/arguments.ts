import { InvalidArgumentError } from 'commander';

const UNITS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 } as const;

/**
 * Reads a duration such as `500ms`, `30s`, `1.5m` or `1h`.
 *
 * @returns Milliseconds.
 * @throws {InvalidArgumentError} The text is not a duration.
 */
export function parseDuration(text: string): number {
	const [, number = '', unit = ''] = /^(\d+(?:\.\d+)?)(ms|s|m|h)$/.exec(text) ?? [];
	if (number === '') throw new InvalidArgumentError('Write a duration such as 500ms, 30s or 5m.');
	return Math.round(Number(number) * UNITS[unit as keyof typeof UNITS]);
}

/**
 * Reads a time: a duration before now such as `2h` or `7d`, a day in UTC, or a time of ISO 8601 with its zone.
 *
 * @returns Milliseconds since 1970.
 * @throws {InvalidArgumentError} The text is none of these.
 */
export function parseTime(text: string): number {
	if (/^\d+d$/.test(text)) return Date.now() - Number.parseInt(text, 10) * 24 * UNITS.h;
	if (/^[\d.]+[a-z]+$/.test(text)) return Date.now() - parseDuration(text);
	const [, day] = /^(\d{4}-\d\d-\d\d)(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.exec(text) ?? [];
	const ms = Date.parse(text);
	// `Date` takes February 30 for a day in March.
	if (day && !Number.isNaN(ms) && new Date(day).toISOString().startsWith(day)) return ms;
	throw new InvalidArgumentError(
		'Write how long ago (2h, 7d), a day in UTC (2026-05-31), or a time with its zone (2026-05-31T14:00+02:00).',
	);
}

/** Makes a parser of whole numbers in a range. */
export function wholeNumber(least: number, most: number): (text: string) => number {
	return (text) => {
		const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
		if (value >= least && value <= most) return value;
		throw new InvalidArgumentError(`Write a whole number from ${least} to ${most}.`);
	};
}

/** Collects the values of an option that may be repeated. A value may contain commas. */
export function collected(text: string, before: readonly string[] = []): readonly string[] {
	return [...before, text];
}

/** Splits a list at its commas and trims the words. */
export function parseList(text: string): readonly string[] {
	const words = text
		.split(',')
		.map((word) => word.trim())
		.filter((word) => word !== '');
	if (words.length === 0) throw new InvalidArgumentError('Write names with commas between them.');
	return words;
}
