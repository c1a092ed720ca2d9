import { assignedValue, returnedValue } from './assignments.ts';
import { insertedTerms, insertedValues } from './inserted-values.ts';
import type { RecordedStatement } from './records.ts';

/** In 2001. Smaller numbers are amounts, or seconds. */
const TIME_MIN_MS = 1e12;
const TIMESTAMP = /^(\d{4}-\d\d-\d\d)[T ]([\d:.]+)(Z|[-+][\d:]+)?$/;

const UNIT_MS: Readonly<Record<string, number>> = {
	millisecond: 1,
	second: 1_000,
	minute: 60_000,
	hour: 3_600_000,
	day: 86_400_000,
	week: 604_800_000,
	month: 2_592_000_000,
	year: 31_536_000_000,
};

const NOW = /^(?:now\(\)|current_timestamp|clock_timestamp\(\))$/;
/** Such as `now() + interval '3 days'`, or SQLite's `datetime('now', '+3 days')`. */
const SUM = /^([\w.]+(?:\(\))?) ?\+(.*)$|^(?:datetime|unixepoch)\(('now'|\w+),(.*)\)$/;

/** Takes milliseconds or seconds since 1970, or a string such as `2026-01-01 12:00:00+00`. Returns `NaN` for other values. */
export function timeOf(value: unknown): number {
	const [, date, time, zone = 'Z'] = TIMESTAMP.exec(String(value)) ?? [];
	if (date !== undefined) return Date.parse(`${date}T${time}${zone.replace(/^.\d\d$/, '$&:00')}`);
	const number = Number(value);
	return [number, number * 1_000].find((ms) => ms > TIME_MIN_MS) ?? Number.NaN;
}

/**
 * Returns the time that an update assigns to a column, in milliseconds since 1970; `NaN` if it is unknown or no time.
 *
 * @param old The value of the column before, for an update that adds to it.
 */
export function assignedTime(write: RecordedStatement, column: string, old?: unknown): number {
	const value = assignedValue(write, column) ?? returnedValue(write, column);
	if (value !== undefined) return timeOf(value);
	const assignment = new RegExp(`\\b${column} ?= ?((?:\\([^()]*\\)|[^,(])+?) ?(?:,| where |$)`);
	const [, term = ''] = assignment.exec(textWithValues(write)) ?? [];
	return evaluate(term, write, { column, old });
}

/** Returns the values that an insert or an update may give to a column. A time that SQL computes is in milliseconds since 1970. */
export function storedValues(write: RecordedStatement, column: string): readonly unknown[] {
	if (write.shape.verb !== 'insert')
		return [assignedValue(write, column) ?? assignedTime(write, column)];
	const computed = insertedTerms(textWithValues(write), column, write.columns).map((term) =>
		evaluate(term, write),
	);
	// An upsert may have updated its row.
	return [...insertedValues(write, column), ...computed, assignedValue(write, column)];
}

/** The text of a statement in lower case, without casts, and with the parameters that may be durations. */
function textWithValues({ statement: { strings, values } }: RecordedStatement): string {
	const isDuration = (value: unknown): boolean => /^[+\d][\w .]*$/.test(String(value));
	return strings
		.reduce(
			(all, part, index) =>
				`${all}${isDuration(values[index - 1]) ? values[index - 1] : '?'}${part}`,
		)
		.toLowerCase()
		.replaceAll(/"|::\w+/g, '')
		.replaceAll(/\s+/g, ' ');
}

/** Understands a duration that is added to the current time, or to the column itself. */
function evaluate(
	term: string,
	{ wallMs }: RecordedStatement,
	own?: { readonly column: string; readonly old: unknown },
): number {
	const [base = '', duration = ''] = SUM.exec(term.trim())?.slice(1).filter(Boolean) ?? [];
	if (base === "'now'" || NOW.test(base)) return wallMs + durationMsOf(duration);
	if (own === undefined || base.split('.').at(-1) !== own.column) return Number.NaN;
	// A plain number has the unit of the column.
	return /^[\d ]+$/.test(duration)
		? timeOf(Number(own.old) + Number(duration))
		: timeOf(own.old) + durationMsOf(duration);
}

/** Takes `interval '3 days'`, `3 * interval '1 day'`, `make_interval(days => 3)` and the like. */
function durationMsOf(text: string): number {
	const [word = '', ...others] = text.replaceAll(/\w*interval/g, '').match(/[a-z_]+/g) ?? [];
	const unit = word.replace(/s$/, '');
	const factors = text.match(/[\d.]+/g) ?? [];
	if (unit.length < 3 || others.length > 0 || factors.length === 0 || /[-/?]/.test(text))
		return Number.NaN;
	const [, unitMs] = Object.entries(UNIT_MS).find(([name]) => name.startsWith(unit)) ?? [];
	return factors.reduce((product, factor) => product * Number(factor), Number(unitMs));
}
