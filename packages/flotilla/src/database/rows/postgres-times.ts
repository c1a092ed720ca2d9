import type { TimeKind } from '../../host/typed-text.ts';

const TIME =
	/^(\d{4,})-(\d\d)-(\d\d)(?: (\d\d):(\d\d):(\d\d)(?:\.(\d+))?(?:([+-])(\d\d)(?::(\d\d))?(?::(\d\d))?)?)?( BC)?$/;

/** A time in UTC or without a zone, in the years 1 to 9999. ISO 8601 has the same digits. */
const USUAL_TIME = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d{1,6})?(?:\+00)?$/;

const CYCLE_MS = 146_097 * 86_400_000;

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
	const match = TIME.exec(text);
	if (match === null) return undefined;
	const offset = secondsOf(match[9], match[10], match[11]) * (match[8] === '-' ? -1 : 1);
	const year = match[12] === undefined ? Number(match[1]) : 1 - Number(match[1]);
	// `Date.UTC` takes the years 0 to 99 for 1900 to 1999. The calendar repeats after 400 years.
	const cycles = year >= 0 && year < 100 ? 1 : 0;
	const dayMs =
		Date.UTC(year + 400 * cycles, Number(match[2]) - 1, Number(match[3])) - cycles * CYCLE_MS;
	const micros = Number((match[7] ?? '').padEnd(6, '0').slice(0, 6));
	const ofMs =
		dayMs + (secondsOf(match[4], match[5], match[6]) - offset) * 1_000 + Math.floor(micros / 1_000);
	const date = new Date(ofMs);
	if (Number.isNaN(date.getTime())) return undefined;
	if (micros % 1_000 === 0) return date;
	const value = { ofMs, digits: String(micros % 1_000).padStart(3, '0') };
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
	if (kind === 'date') return text;
	if (USUAL_TIME.test(text)) {
		const digits = text.slice(20, text.endsWith('+00') ? -3 : undefined);
		const fraction = digits.padEnd(digits.length > 3 ? 6 : 3, '0');
		return `${text.slice(0, 10)}T${text.slice(11, 19)}.${fraction}${kind === 'timestamptz' ? 'Z' : ''}`;
	}
	const date = dateOf(text);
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
