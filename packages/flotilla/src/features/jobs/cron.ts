/** A date and a time as a clock on the wall shows them. */
export interface WallTime {
	readonly minute: number;
	readonly hour: number;
	readonly day: number;
	/** 1 to 12. */
	readonly month: number;
	/** 0 to 6, from Sunday. */
	readonly weekday: number;
}

/** The times of a cron expression. */
export interface Cron {
	readonly minutes: ReadonlySet<number>;
	readonly hours: ReadonlySet<number>;
	/** Whether the hour is `*`, so that it runs by the hour and not at certain times of the day. */
	readonly isHourly: boolean;
	/** Whether it has a time on this day. */
	readonly isOn: (time: Pick<WallTime, 'day' | 'month' | 'weekday'>) => boolean;
}

interface Field {
	readonly name: string;
	readonly first: number;
	readonly last: number;
	/** The names of the values, from the first one on. */
	readonly names?: readonly string[];
}

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const weekdays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

const fields = [
	{ name: 'minute', first: 0, last: 59 },
	{ name: 'hour', first: 0, last: 23 },
	{ name: 'day of the month', first: 1, last: 31 },
	{ name: 'month', first: 1, last: 12, names: months },
	{ name: 'day of the week', first: 0, last: 7, names: weekdays },
] as const satisfies readonly Field[];

/**
 * Reads a cron expression: minute, hour, day of the month, month, day of the week. Each is `*`, a value, a
 * range, a list of those, or one of them with a step: `0,30 9-17 * * mon-fri`, `*\/15 * * * *`. As in every
 * cron, a day matches one of its two fields when both are restricted.
 *
 * @throws {TypeError} The message names the wrong part.
 */
export function parseCron(text: string): Cron {
	const parts = text.trim().split(/\s+/);
	if (parts.length !== fields.length) {
		throw new TypeError(`'${text}' has ${parts.length} fields, but needs ${fields.length}`);
	}
	const [minutes, hours, days, monthsOfYear, daysOfWeek] = fields.map((field, index) =>
		valuesOf(parts[index] as string, field),
	) as [Set<number>, Set<number>, Set<number>, Set<number>, Set<number>];
	if (daysOfWeek.has(7)) daysOfWeek.add(0);
	const isEither = !parts[2]?.startsWith('*') && !parts[4]?.startsWith('*');
	return {
		minutes,
		hours,
		isHourly: parts[1] === '*',
		isOn: ({ day, month, weekday }) => {
			if (!monthsOfYear.has(month)) return false;
			const [isDay, isWeekday] = [days.has(day), daysOfWeek.has(weekday)];
			return isEither ? isDay || isWeekday : isDay && isWeekday;
		},
	};
}

function valuesOf(text: string, field: Field): Set<number> {
	return new Set(text.split(',').flatMap((part) => rangeOf(part, field)));
}

function rangeOf(part: string, field: Field): readonly number[] {
	const [, range = '', stepText] = /^([^/]+)(?:\/(\d{1,2}))?$/.exec(part) ?? [];
	const step = Number(stepText ?? 1);
	const [from = '', to, ...more] = range.split('-');
	const first = from === '*' ? field.first : numberOf(from, field);
	const isOpen = from === '*' || stepText !== undefined;
	const last = to === undefined ? (isOpen ? field.last : first) : numberOf(to, field);
	const isWrong = more.length > 0 || (from === '*' && to !== undefined);
	if (isWrong || step < 1 || first === undefined || last === undefined || first > last) {
		const range = `${field.first} to ${field.last}`;
		throw new TypeError(`'${part}' is no ${field.name}: it must be *, or values of ${range}`);
	}
	const count = Math.floor((last - first) / step) + 1;
	return Array.from({ length: count }, (_, index) => first + index * step);
}

function numberOf(text: string, { first, last, names = [] }: Field): number | undefined {
	const named = names.indexOf(text.toLowerCase());
	if (named >= 0) return first + named;
	const value = /^\d{1,2}$/.test(text) ? Number(text) : Number.NaN;
	return value >= first && value <= last ? value : undefined;
}
