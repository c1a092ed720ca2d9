import type { Recording } from '../recording.ts';
import { type Action, dueMsOf, type RecordedStatement, writesByTable } from '../records.ts';
import { returnedValue } from './assignments.ts';
import { concernSameRows, namesRows, readBefore } from './identifiers.ts';
import { assignedTime, storedValues, timeOf } from './stored-times.ts';

/** An update or an upsert that has postponed a time in a row, after a job had been enqueued for that time. */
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

/** Four years. A number beyond that is rather a size or an amount than a time in seconds. */
const MOVE_MAX_MS = 4 * 365 * 86_400_000;

export function movedDeadlines({ transactions }: Recording): MovedDeadline[] {
	return writesByTable(transactions).flatMap((writes) => {
		const scheduling = writes.filter((write) => delayedJobsOf(write).length > 0);
		if (scheduling.length === 0) return [];
		return writes
			.filter((write) => setsTime(write) && namesRows(write))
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

/** Whether a write may set a column to a time that is yet to come. */
export function setsTime(write: RecordedStatement): boolean {
	const soonMs = write.wallMs + SAME_TIME_MS;
	// The old value of a column is unknown here. It may be in seconds.
	return write.shape.assigned.some((column) =>
		[write.wallMs, write.wallMs / 1_000].some((old) => assignedTime(write, column, old) > soonMs),
	);
}

/** @param first The write in the transaction that has enqueued the job. */
function moveOf(
	first: RecordedStatement,
	write: RecordedStatement,
	column: string,
): MovedDeadline | undefined {
	if (first.transaction === write.transaction) return undefined;
	const read = readBefore(write);
	const known = read && returnedValue(read, column);
	const values = known ? [known] : storedValues(first, column);
	for (const job of delayedJobsOf(first)) {
		const old = values.find((value) => Math.abs(timeOf(value) - timeOfJob(job)) < SAME_TIME_MS);
		const [fromMs, toMs] = [timeOf(old), assignedTime(write, column, old)];
		if (toMs > fromMs + SAME_TIME_MS && toMs < fromMs + MOVE_MAX_MS)
			return { write, column, job, fromMs, toMs };
	}
	return undefined;
}

/** The jobs of a write's transaction that are not due at about the same time. */
export function delayedJobsOf({ transaction }: RecordedStatement): readonly Action[] {
	return transaction.actions.filter((one) => timeOfJob(one) > one.wallMs + SAME_TIME_MS);
}

/** When a job is due, in milliseconds since 1970; `NaN` for another action. */
function timeOfJob(action: Action): number {
	if (action.kind !== 'enqueue') return Number.NaN;
	const { delayMs = 0 } = (action.options ?? {}) as { readonly delayMs?: number };
	return dueMsOf(action) ?? action.wallMs + delayMs;
}
