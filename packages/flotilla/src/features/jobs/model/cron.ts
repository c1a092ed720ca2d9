/** A day of the calendar. */
export interface WallDay {
	readonly day: number;
	/** 1 to 12. */
	readonly month: number;
	/** 0 to 6, from Sunday. */
	readonly weekday: number;
	/** The last day of its month, 28 to 31. */
	readonly lastDay: number;
}

/** A date and a time as a clock on the wall shows them. */
export interface WallTime extends WallDay {
	readonly minute: number;
	readonly hour: number;
}

/** The times of a cron expression. */
export interface Cron {
	readonly minutes: ReadonlySet<number>;
	readonly hours: ReadonlySet<number>;
	/** Whether it has all 24 hours, so that it runs by the hour and not at certain times of the day. */
	readonly isHourly: boolean;
	/** Whether it has a time on this day. */
	readonly isOn: DayRule;
}

type DayRule = (day: WallDay) => boolean;

interface Field {
	readonly name: string;
	readonly first: number;
	readonly last: number;
	/** The number of different values: Sunday is both 0 and 7. */
	readonly size: number;
	/** The names of the values, from the first one on. */
	readonly names?: readonly string[];
	/** Its further forms, for an error message. */
	readonly hint?: string;
}

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const weekdays = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

const fields = {
	minute: { name: 'minute', first: 0, last: 59, size: 60 },
	hour: { name: 'hour', first: 0, last: 23, size: 24 },
	day: { name: 'day of the month', first: 1, last: 31, size: 31, hint: ', or L, or L-1 to L-30' },
	month: { name: 'month', first: 1, last: 12, size: 12, names: months },
	weekday: {
		name: 'day of the week',
		first: 0,
		last: 7,
		size: 7,
		names: weekdays,
		hint: ', or one day as in 5L or fri#2',
	},
} as const satisfies Record<string, Field>;

const macros: ReadonlyMap<string, string> = new Map([
	['@yearly', '0 0 1 1 *'],
	['@annually', '0 0 1 1 *'],
	['@monthly', '0 0 1 * *'],
	['@weekly', '0 0 * * 0'],
	['@daily', '0 0 * * *'],
	['@midnight', '0 0 * * *'],
	['@hourly', '0 * * * *'],
]);

/**
 * Reads a cron expression: a macro such as `@daily`, or minute, hour, day of the month, month and day of the week. Each
 * is `*`, a value, a range, a list of those, or one of them with a step: `0,30 9-17 * * mon-fri`, `*\/15 22-2 * * *`.
 * Days also take `?` for `*`, `L` and `L-2` (from the end of the month), `5L` (its last Friday) and `fri#2` (its second).
 * As in every cron, a day matches one of its two fields when both are restricted.
 *
 * @throws {TypeError} The message names the wrong part.
 */
export function parseCron(text: string): Cron {
	const [minute = '', hour = '', day = '', month = '', weekday = ''] = fieldsOf(text);
	const minutes = valuesOf(minute, fields.minute);
	const hours = valuesOf(hour, fields.hour);
	const isDay = anyOf(day, dayRule);
	const monthsOfYear = valuesOf(month, fields.month);
	const isWeekday = anyOf(weekday, weekdayRule);
	const isEither = [day, weekday].every((part) => !/^[*?]/.test(part));
	return {
		minutes,
		hours,
		isHourly: hours.size === fields.hour.size,
		isOn: (date) => {
			if (!monthsOfYear.has(date.month)) return false;
			return isEither ? isDay(date) || isWeekday(date) : isDay(date) && isWeekday(date);
		},
	};
}

/**
 * Rejects a step that exceeds its field: `*\/90` in the minutes would run every hour. `parseCron` accepts it, for the
 * schedules that are stored already.
 *
 * @throws {TypeError}
 */
export function checkSteps(text: string): void {
	const parts = fieldsOf(text);
	for (const [index, { name, size }] of Object.values(fields).entries()) {
		const part = parts[index]?.split(',').find((one) => Number(one.split('/')[1]) > size);
		if (part === undefined) continue;
		throw new TypeError(
			`the step of '${part}' exceeds ${size}, after which the ${name} starts again: use everyMs`,
		);
	}
}

function fieldsOf(text: string): readonly string[] {
	const trimmed = text.trim();
	const expanded = trimmed.startsWith('@') ? macros.get(trimmed.toLowerCase()) : trimmed;
	if (expanded === undefined) {
		throw new TypeError(`'${text}' is none of ${[...macros.keys()].join(', ')}`);
	}
	const parts = expanded.split(/\s+/);
	if (parts.length !== 5) throw new TypeError(`'${text}' has ${parts.length} fields, but needs 5`);
	return parts;
}

function anyOf(text: string, ruleOf: (part: string) => DayRule): DayRule {
	const rules = (text === '?' ? '*' : text).split(',').map(ruleOf);
	return (date) => rules.some((rule) => rule(date));
}

function dayRule(part: string): DayRule {
	const [fromEnd, before = 0] = /^L(?:-([12]?\d|30))?$/i.exec(part) ?? [];
	if (fromEnd !== undefined) return ({ day, lastDay }) => day === lastDay - Number(before);
	const days = rangeOf(part, fields.day);
	return ({ day }) => days.includes(day);
}

function weekdayRule(part: string): DayRule {
	const [, name = '', nth] = /^(\w+)(?:L|#([1-5]))$/i.exec(part) ?? [];
	const named = numberOf(name, fields.weekday);
	if (named === undefined) {
		const days = rangeOf(part, fields.weekday);
		return ({ weekday }) => days.includes(weekday);
	}
	return ({ day, weekday, lastDay }) =>
		weekday === named % 7 &&
		(nth === undefined ? day + 7 > lastDay : Math.ceil(day / 7) === Number(nth));
}

function valuesOf(text: string, field: Field): Set<number> {
	return new Set(text.split(',').flatMap((part) => rangeOf(part, field)));
}

/** A range that ends before its start wraps around, and its step counts on across the end. */
function rangeOf(part: string, field: Field): readonly number[] {
	const [, range = '', stepText] = /^([^/]+)(?:\/(\d{1,2}))?$/.exec(part) ?? [];
	const step = Number(stepText ?? 1);
	const [from = '', to, ...more] = range.split('-');
	const first = from === '*' ? field.first : numberOf(from, field);
	const isOpen = from === '*' || stepText !== undefined;
	const last = to === undefined ? (isOpen ? field.last : first) : numberOf(to, field);
	const isWrong = more.length > 0 || (from === '*' && to !== undefined);
	if (isWrong || step < 1 || first === undefined || last === undefined) {
		const forms = `*, or values of ${field.first} to ${field.last}${field.hint ?? ''}`;
		throw new TypeError(`'${part}' is no ${field.name}: it must be ${forms}`);
	}
	const span = last - first + (last < first ? field.size : 0);
	return Array.from(
		{ length: Math.floor(span / step) + 1 },
		(_, index) => field.first + ((first - field.first + index * step) % field.size),
	);
}

function numberOf(text: string, { first, last, names = [] }: Field): number | undefined {
	const named = names.indexOf(text.toLowerCase());
	if (named >= 0) return first + named;
	const value = /^\d{1,2}$/.test(text) ? Number(text) : Number.NaN;
	return value >= first && value <= last ? value : undefined;
}
