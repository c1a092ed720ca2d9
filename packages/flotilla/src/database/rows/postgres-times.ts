import type { TimeKind } from '../../host/typed-text.ts';

const TIME =
	/^(\d{4,})-(\d\d)-(\d\d)(?: (\d\d):(\d\d):(\d\d)(?:\.(\d+))?(?:([+-])(\d\d)(?::(\d\d))?(?::(\d\d))?)?)?( BC)?$/;

/** A `Date` that came from the server remembers what it cannot show, so that it finds its row again as a parameter. */
const microseconds: unique symbol = Symbol.for('flotilla.microseconds');

interface ServerDate extends Date {
	readonly [microseconds]?: { readonly ofMs: number; readonly digits: string };
}

/**
 * Converts a `date`, a `timestamp` or a `timestamptz` as PostgreSQL prints it. A time without a zone counts as UTC.
 * Returns `undefined` for `infinity`, and beyond the range of `Date`.
 */
export function dateOf(text: string): Date | undefined {
	const [, year, month, day, hours, minutes, seconds, fraction = '', sign, ...rest] =
		TIME.exec(text) ?? [];
	const [offsetHours, offsetMinutes, offsetSeconds, isBc] = rest;
	const offset = secondsOf(offsetHours, offsetMinutes, offsetSeconds) * (sign === '-' ? -1 : 1);
	const digits = fraction.padEnd(6, '0');
	const date = new Date(0);
	date.setUTCFullYear(isBc ? 1 - Number(year) : Number(year), Number(month) - 1, Number(day));
	date.setUTCSeconds(secondsOf(hours, minutes, seconds) - offset, Number(digits.slice(0, 3)));
	if (Number.isNaN(date.getTime())) return undefined;
	if (digits.endsWith('000')) return date;
	const value = { ofMs: date.getTime(), digits: digits.slice(3) };
	return Object.defineProperty(date, microseconds, { value });
}

function secondsOf(hours = '0', minutes = '0', seconds = '0'): number {
	return Number(hours) * 3_600 + Number(minutes) * 60 + Number(seconds);
}

/** Formats a valid `Date` for PostgreSQL: ISO 8601 in UTC, with the server's notation for years outside 1 to 9999. */
export function textOfDate(date: ServerDate): string {
	const known = date[microseconds];
	const digits = known?.ofMs === date.getTime() ? known.digits : '';
	const year = date.getUTCFullYear();
	const yearText = String(year < 1 ? 1 - year : year).padStart(4, '0');
	const afterYear = date.toISOString().slice(-20, -1);
	return `${yearText}${afterYear}${digits}Z${year < 1 ? ' BC' : ''}`;
}

/** Converts a time to ISO 8601, with all its digits. Only a `timestamptz` has a zone, which is UTC. */
export function isoTime(kind: TimeKind, text: string): string {
	const date = kind === 'date' ? undefined : dateOf(text);
	if (date === undefined) return text;
	return kind === 'timestamptz' ? textOfDate(date) : textOfDate(date).replace('Z', '');
}

/** Converts an interval such as `1 year 2 mons 04:05:06.7` to ISO 8601: `P1Y2MT4H5M6.7S`. */
export function isoDuration(text: string): string {
	if (text.endsWith('infinity')) return text;
	const days = [...text.matchAll(/(-?\d+) ([ymd])/g)]
		.map(([, count, unit = '']) => `${count}${unit.toUpperCase()}`)
		.join('');
	const [, sign = '', ...clock] = /(-?)(\d+):(\d\d):([\d.]+)$/.exec(text) ?? [];
	const time = clock
		.map((count, index) =>
			Number(count) === 0 ? '' : `${sign}${count.replace(/^0(?=\d)/, '')}${'HMS'[index]}`,
		)
		.join('');
	if (time === '') return days === '' ? 'PT0S' : `P${days}`;
	return `P${days}T${time}`;
}
