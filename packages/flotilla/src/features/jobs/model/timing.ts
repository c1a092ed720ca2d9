import type { Timing } from '../../../service/timing.ts';
import { type Cron, parseCron, type WallTime } from './cron.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const yearMs = 366 * 24 * hourMs;
const intervalMaxMs = 8 * yearMs;
/** Between two 29ths of February on the same day of the week there are 40 years at most. */
const searchMs = 40 * yearMs;
/** No clock is turned by more. */
const turnMaxMs = 3 * hourMs;

/** Returns the first time after `afterMs`, in milliseconds since 1970. */
export type NextTime = (afterMs: number) => number;

/**
 * The times of a schedule. An interval is due at its multiples since 1970, so that all instances agree.
 *
 * @throws {TypeError} The timing is invalid, or never comes.
 */
export function timesOf(timing: Timing): NextTime {
	if ('everyMs' in timing) {
		const { everyMs } = timing;
		if (!(Number.isInteger(everyMs) && everyMs >= 1_000 && everyMs <= intervalMaxMs)) {
			throw new TypeError(`everyMs is ${everyMs}, but must be a whole number from 1000`);
		}
		return (afterMs) => (Math.floor(afterMs / everyMs) + 1) * everyMs;
	}
	// Without a time zone, `Intl` would silently use that of the machine.
	if (timing.timeZone === undefined)
		throw new TypeError("timeZone is missing: set one, such as 'UTC'");
	const cron = parseCron(timing.cron);
	const next = timesOfDay(cron, offsetsOf(timing.timeZone));
	if (!hasDay(cron)) throw new TypeError(`the day of '${timing.cron}' never comes`);
	return (afterMs) => next(afterMs) as number;
}

/** Says why the zone of a timing is ambiguous: `Intl` reads `BST` as Bangladesh, and `EST` as Panama. */
export function problemOfZone(timing: Timing): string | undefined {
	if (!('cron' in timing) || /^(?:UTC|[a-z]+\/.+)$/i.test(timing.timeZone)) return undefined;
	return `the time zone '${timing.timeZone}' must be 'UTC' or the IANA name of a place, such as 'Europe/London'`;
}

/** Looks at the calendar alone, which is much cheaper than asking `Intl` for the offset of each day. */
function hasDay(cron: Cron): boolean {
	for (let wallMs = 0; wallMs < searchMs; wallMs += 24 * hourMs) {
		if (cron.isOn(wallTimeOf(wallMs))) return true;
	}
	return false;
}

/** The difference of a zone to UTC at a moment, in milliseconds: positive in the east. */
type OffsetAt = (atMs: number) => number;

function offsetsOf(timeZone: string): OffsetAt {
	let format: Intl.DateTimeFormat;
	try {
		format = new Intl.DateTimeFormat('en-US', {
			timeZone,
			calendar: 'gregory',
			numberingSystem: 'latn',
			hourCycle: 'h23',
			year: 'numeric',
			month: 'numeric',
			day: 'numeric',
			hour: 'numeric',
			minute: 'numeric',
		});
	} catch (cause) {
		throw new TypeError(`'${timeZone}' is not a time zone, such as 'Europe/Berlin'`, { cause });
	}
	return (atMs) => {
		const parts = new Map(
			format.formatToParts(atMs).map(({ type, value }) => [type, Number(value)]),
		);
		const [year = 0, month = 0, day = 0, hour = 0, minute = 0] = (
			['year', 'month', 'day', 'hour', 'minute'] as const
		).map((type) => parts.get(type));
		return Date.UTC(year, month - 1, day, hour, minute) - Math.floor(atMs / minuteMs) * minuteMs;
	};
}

/**
 * The times of a cron expression in a zone whose clocks are turned in summer. A time that is skipped then runs
 * at the next minute that exists, and one that comes twice runs once. One with all 24 hours runs by the hour:
 * it neither makes up for a skipped hour nor leaves out a repeated one.
 */
function timesOfDay(cron: Cron, offsetAt: OffsetAt): (afterMs: number) => number | undefined {
	const has = (time: WallTime): boolean =>
		cron.minutes.has(time.minute) && cron.hours.has(time.hour) && cron.isOn(time);

	/** Whether the clocks showed the same time before, and were set back since. */
	const isRepeated = (atMs: number, offsetMs: number): boolean => {
		const earlierMs = offsetAt(atMs - turnMaxMs);
		return earlierMs > offsetMs && offsetAt(atMs - (earlierMs - offsetMs)) === earlierMs;
	};

	/** Whether a time of the expression was skipped just before this minute. */
	const makesUp = (atMs: number, offsetMs: number): boolean => {
		const beforeMs = atMs - minuteMs + offsetAt(atMs - minuteMs);
		for (let wallMs = beforeMs + minuteMs; wallMs < atMs + offsetMs; wallMs += minuteMs) {
			if (has(wallTimeOf(wallMs))) return true;
		}
		return false;
	};

	return (afterMs) => {
		let atMs = (Math.floor(afterMs / minuteMs) + 1) * minuteMs;
		while (atMs < afterMs + searchMs) {
			const offsetMs = offsetAt(atMs);
			const time = wallTimeOf(atMs + offsetMs);
			if (has(time) && (cron.isHourly || !isRepeated(atMs, offsetMs))) return atMs;
			if (!cron.isHourly && makesUp(atMs, offsetMs)) return atMs;
			atMs += delayOf(cron, time);
		}
		return undefined;
	};
}

/** The time from one without a match to the next that may have one, or may follow on a turn of the clocks. */
function delayOf(cron: Cron, time: WallTime): number {
	const leftMs = (24 - time.hour) * hourMs - time.minute * minuteMs;
	if (!cron.isOn(time) && leftMs > 2 * turnMaxMs) return leftMs - turnMaxMs;
	if (!cron.isOn(time) || !cron.hours.has(time.hour)) return (60 - time.minute) * minuteMs;
	return minuteMs;
}

/** @param wallMs The time on the wall as if it were UTC. */
function wallTimeOf(wallMs: number): WallTime {
	const date = new Date(wallMs);
	return {
		minute: date.getUTCMinutes(),
		hour: date.getUTCHours(),
		day: date.getUTCDate(),
		month: date.getUTCMonth() + 1,
		weekday: date.getUTCDay(),
		lastDay: new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 0)).getUTCDate(),
	};
}
