import { assignedValue, returnedValue } from '../recording/assignments.ts';
import { concernOtherRows, concernSameRows, namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	writesByTable,
} from '../recording/records.ts';
import { mentions } from '../recording/sql-shape.ts';
import { isCancelled } from '../recording/values.ts';
import { movementsOf, reverses } from './movements.ts';
import { mayHaveSeen } from './seen-changes.ts';
import type { Suspicion } from './suspicion.ts';

/** The write that has ended the life of a row. */
interface Cancellation {
	readonly write: RecordedStatement;
	readonly column: string;
	readonly state: string;
}

/** Finds subscribers, jobs and sagas that revive a row, or continue its work, because they do not check whether it was cancelled. */
export function cancelledRows({ transactions }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((write, index) => {
			const { run } = write.transaction;
			const cause = run?.kind === 'step' ? outermostOf(run).cause : run?.cause;
			if (cause === undefined || cause.kind === 'call') return [];
			if (write.shape.assigned.length === 0 || !namesRows(write)) return [];
			const earlier = writes.slice(0, index);
			const cancelled = cancellationOf(write, earlier);
			if (cancelled === undefined || mayHaveChecked(write, cancelled)) return [];
			if (givesBack(write, earlier)) return [];
			const isHarmful = revives(write, cancelled) || continuesWork(write, cause, cancelled);
			return isHarmful && isUnaware(cause, cancelled) ? suspicionOf(cause, cancelled, write) : [];
		}),
	);
}

/** Returns the cancellation that is still in force for the row of a write. */
function cancellationOf(
	late: RecordedStatement,
	earlier: readonly RecordedStatement[],
): Cancellation | undefined {
	// A cancellation may have named the row by another column, such as the id of its parent.
	const row = late.transaction.statements.find(
		(one) =>
			one.order < late.order &&
			/^select \* /.test(one.shape.text) &&
			one.rows?.length === 1 &&
			concernSameRows(late, one),
	);
	const replaced = new Set<string>();
	for (const write of earlier.toReversed()) {
		if (concernOtherRows(late, write) || (row && !concernSameRows(write, row))) continue;
		if (write.shape.verb !== 'update' && concernSameRows(late, write)) return undefined;
		for (const column of write.shape.assigned.filter((one) => !replaced.has(one))) {
			const state = String(assignedValue(write, column));
			if (
				isCancelled(state) &&
				(row ? returnedValue(row, column) === state : concernSameRows(late, write))
			)
				return { write, column, state };
			replaced.add(column);
		}
	}
	return undefined;
}

function mayHaveChecked(late: RecordedStatement, { write }: Cancellation): boolean {
	if (write.shape.assigned.some((column) => mentions(late.shape.condition, column))) return true;
	return (late.transaction.run as HandlerRun).transactions
		.flatMap(({ statements }) => statements)
		.some((query) => query.order < late.order && mayHaveSeen(query, write));
}

/** Whether a write only reverses the counters that its own trace has moved, as when a hold expires. */
function givesBack(late: RecordedStatement, earlier: readonly RecordedStatement[]): boolean {
	const { traceId } = late.transaction.run as HandlerRun;
	const own = earlier.filter(({ transaction }) => transaction.run?.traceId === traceId);
	const taken = own.flatMap(movementsOf);
	const reversing = movementsOf(late).filter((one) => taken.some((other) => reverses(one, other)));
	const { assigned, incremented } = late.shape;
	return incremented.length === assigned.length && reversing.length === assigned.length;
}

function revives(late: RecordedStatement, { column }: Cancellation): boolean {
	const state = late.shape.assigned.includes(column) && assignedValue(late, column);
	return typeof state === 'string' && !isCancelled(state);
}

/** Such as a renewal or a reminder. An event or an immediate job reports something that has happened anyway. */
function continuesWork(late: RecordedStatement, cause: Action, { column }: Cancellation): boolean {
	const isTimer = cause.kind === 'enqueue' && !enqueuesAtOnce(cause);
	const erases = late.shape.assigned.some((one) => assignedValue(late, one) === null);
	return (
		isTimer &&
		!erases &&
		!late.shape.assigned.includes(column) &&
		late.transaction.actions.length > 0
	);
}

/** Whether the sender of an event or a job cannot have known of the cancellation. One that knows may mean to reopen the row. */
function isUnaware({ run: sender, atMs }: Action, { write }: Cancellation): boolean {
	const { run, actions, committedMs = 0 } = write.transaction;
	if (run === undefined || run.traceId === sender.traceId) return false;
	// The sender has asked for both, so their order is its own.
	if (run.service !== sender.service && run.cause?.run.service === sender.service) return false;
	const arrivals = actions
		.flatMap(({ effects }) => effects)
		.filter(({ service }) => service === sender.service && service !== run.service);
	return atMs < Math.max(committedMs, ...arrivals.map(({ startMs }) => startMs));
}

function suspicionOf(
	cause: Action,
	{ write, state }: Cancellation,
	late: RecordedStatement,
): Suspicion {
	const { run, site, committedMs } = late.transaction;
	const other = write.transaction.run as HandlerRun;
	const { name } = run as HandlerRun;
	return {
		check: 'lost-update',
		name: `suspected race in ${name}`,
		summary: `${name} changed a row of '${late.shape.target}' without checking its state. ${other.name} had set it to '${state}', which ${cause.run.name} could not know.`,
		lines: [
			{ role: 'sent', sites: [cause.site], isOwn: false },
			{ role: 'changed', sites: [write.site, write.transaction.site], isOwn: false },
			{ role: 'written', sites: [late.site, site], isOwn: true },
		],
		remedy: 'Add the state that it expects to its `where`.',
		runs: [run as HandlerRun, other],
		atMs: committedMs as number,
	};
}
