import { assignedValue, returnedValue } from './assignments.ts';
import { concernSameRows, namesRows, readBefore } from './identifiers.ts';
import { insertedValues } from './inserted-values.ts';
import type { Recording } from './recording.ts';
import { type Action, dueMsOf, type RecordedStatement, writesByTable } from './records.ts';

/** An update that has postponed a time in a row, after a job had been enqueued for that time. */
export interface MovedDeadline {
	readonly write: RecordedStatement;
	readonly column: string;
	readonly job: Action;
	/** The old and the new time, in milliseconds since 1970. */
	readonly fromMs: number;
	readonly toMs: number;
}

/** Times that differ by less count as the same: a job may have some grace, and a clock may be wrong. */
export const SAME_TIME_MS = 120_000;
/** In 2001. Smaller numbers are amounts. */
const TIME_MIN_MS = 1e12;

export function movedDeadlines({ transactions }: Recording): MovedDeadline[] {
	return writesByTable(transactions).flatMap((writes) => {
		const scheduling = writes.filter((write) => delayedJobsOf(write).length > 0);
		if (scheduling.length === 0) return [];
		return writes
			.filter((write) => write.shape.verb === 'update' && setsTime(write) && namesRows(write))
			.flatMap((write) => {
				const earlier = scheduling.filter(
					(one) => one.order < write.order && concernSameRows(write, one),
				);
				return earlier.flatMap((first) =>
					write.shape.assigned.flatMap((column) => moveOf(first, write, column) ?? []),
				);
			});
	});
}

/** Whether a write sets a column to a time that is yet to come. */
export function setsTime(write: RecordedStatement): boolean {
	const soonMs = write.wallMs + SAME_TIME_MS;
	return write.shape.assigned.some((column) => assignedTime(write, column) > soonMs);
}

function assignedTime(write: RecordedStatement, column: string): number {
	return timeOf(assignedValue(write, column) ?? returnedValue(write, column));
}

/** @param first The write in the transaction that has enqueued the job. */
function moveOf(
	first: RecordedStatement,
	write: RecordedStatement,
	column: string,
): MovedDeadline | undefined {
	const toMs = assignedTime(write, column);
	if (Number.isNaN(toMs) || first.transaction === write.transaction) return undefined;
	const read = readBefore(write);
	const known = read && returnedValue(read, column);
	const stored = first.shape.verb === 'insert' ? insertedValues(first, column) : [];
	const times = (known ? [known] : [...stored, assignedValue(first, column)]).map(timeOf);
	for (const job of delayedJobsOf(first)) {
		const fromMs = times.find((ms) => Math.abs(ms - timeOfJob(job)) < SAME_TIME_MS);
		if (fromMs !== undefined && toMs > fromMs + SAME_TIME_MS)
			return { write, column, job, fromMs, toMs };
	}
	return undefined;
}

function delayedJobsOf({ transaction }: RecordedStatement): readonly Action[] {
	return transaction.actions.filter((one) => timeOfJob(one) > one.wallMs + SAME_TIME_MS);
}

/** `NaN` for another action. */
function timeOfJob(action: Action): number {
	if (action.kind !== 'enqueue') return Number.NaN;
	const { delayMs = 0 } = (action.options ?? {}) as { readonly delayMs?: number };
	return dueMsOf(action) ?? action.wallMs + delayMs;
}

/** Takes milliseconds since 1970, or a string such as `2026-01-01 12:00:00+00`. Returns `NaN` for other values. */
function timeOf(value: unknown): number {
	const [, date, time, zone = 'Z'] = TIMESTAMP.exec(String(value)) ?? [];
	const ms =
		date === undefined
			? Number(value)
			: Date.parse(`${date}T${time}${zone.replace(/^.\d\d$/, '$&:00')}`);
	return ms > TIME_MIN_MS ? ms : Number.NaN;
}

const TIMESTAMP = /^(\d{4}-\d\d-\d\d)[T ]([\d:.]+)(Z|[-+][\d:]+)?$/;
