import {
	afterPhrase,
	contentAt,
	hasPhrase,
	isSyntax,
	nameAt,
	type Term,
} from 'flotilla/internal/sql';
import type { RecordedStatement } from '../records.ts';
import { assignedTerm, assignedValue, returnedValue } from './assignments.ts';
import { constantOf } from './bindings.ts';
import { insertedTerms, insertedValues } from './inserted-values.ts';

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

const NOW = ['now|clock_timestamp ( ) +', 'current_timestamp +'];
/** The functions and the keywords with which SQL reads the clock. */
const CLOCKS = 'now|clock_timestamp|current_timestamp|current_date|unixepoch|datetime|strftime';
/** The tokens of a duration besides its numbers and its unit. */
const DURATION_SYNTAX = ['(', ')', '*', '=>', 'interval', 'make_interval'];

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
	return evaluate(assignedTerm(write, column), write, { column, old });
}

/** Returns the values that an insert or an update may give to a column. A time that SQL computes is in milliseconds since 1970. */
export function storedValues(write: RecordedStatement, column: string): readonly unknown[] {
	if (write.shape.verb !== 'insert')
		return [assignedValue(write, column) ?? assignedTime(write, column)];
	const computed = insertedTerms(write, column).map((term) => evaluate(term, write));
	// An upsert may have updated its row.
	return [...insertedValues(write, column), ...computed, assignedValue(write, column)];
}

/** Whether an update sets a column to a time, as a value or from the clock of its database. */
export function assignsTime(write: RecordedStatement, column: string): boolean {
	return timeOf(assignedValue(write, column)) > 0 || hasPhrase(assignedTerm(write, column), CLOCKS);
}

/** Understands a duration that is added to the current time, or to the column itself. */
function evaluate(
	term: Term,
	{ wallMs, statement: { values } }: RecordedStatement,
	own?: { readonly column: string; readonly old: unknown },
): number {
	const { base, duration } = sumIn(term);
	const words = duration
		.flatMap((token) =>
			String(constantOf([token], values) ?? token.value)
				.toLowerCase()
				.split(' '),
		)
		.filter((word) => word !== '' && !DURATION_SYNTAX.includes(word));
	if (base === 'now') return wallMs + durationMsOf(words);
	if (own === undefined || base !== own.column) return Number.NaN;
	// A plain number has the unit of the column.
	return words.length === 1 && Number(words[0]) >= 0
		? timeOf(Number(own.old) + Number(words[0]))
		: timeOf(own.old) + durationMsOf(words);
}

/** Reads `now() + interval '3 days'`, or SQLite's `datetime('now', '+3 days')`. The base is a column or `now`. */
function sumIn(term: Term): { readonly base: string | undefined; readonly duration: Term } {
	const afterNow = Math.max(...NOW.map((phrase) => afterPhrase(term, 0, phrase)));
	if (afterNow !== -1) return { base: 'now', duration: term.slice(afterNow) };
	const isCall = afterPhrase(term, 0, 'datetime|unixepoch (') !== -1;
	const parts = isCall && contentAt(term, 1).length === term.length - 3 ? contentAt(term, 1) : term;
	const base = nameAt(parts, 0);
	if (base === undefined || !isSyntax(parts[base.next], isCall ? ',' : '+'))
		return { base: undefined, duration: [] };
	return { base: base.name.toLowerCase(), duration: parts.slice(base.next + 1) };
}

/** Takes the words of `interval '3 days'`, `3 * interval '1 day'`, `make_interval(days => 3)` and the like. */
function durationMsOf(words: readonly string[]): number {
	const factors = words.map(Number).filter((factor) => factor >= 0);
	const [word = '', ...others] = words.filter((one) => !(Number(one) >= 0));
	const unit = word.endsWith('s') ? word.slice(0, -1) : word;
	if (unit.length < 3 || others.length > 0 || factors.length === 0) return Number.NaN;
	const [, unitMs] = Object.entries(UNIT_MS).find(([name]) => name.startsWith(unit)) ?? [];
	return factors.reduce((product, factor) => product * factor, Number(unitMs));
}
