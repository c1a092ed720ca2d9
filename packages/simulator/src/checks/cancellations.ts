import { assignedValue, returnedValue } from '../recording/assignments.ts';
import { concernOtherRows, concernSameRows } from '../recording/identifiers.ts';
import type { Action, HandlerRun, RecordedStatement } from '../recording/records.ts';
import { mentions } from '../recording/sql-shape.ts';
import { isCancelled } from '../recording/values.ts';
import { mayHaveSeen } from './seen-changes.ts';

/** The write that has ended the life of a row. */
export interface Cancellation {
	readonly write: RecordedStatement;
	readonly column: string;
	readonly state: string;
}

/**
 * Returns the cancellation that is still in force for the row of a statement.
 *
 * @param earlier The writes to its table, in the order of their commits.
 */
export function cancellationOf(
	late: RecordedStatement,
	earlier: readonly RecordedStatement[],
): Cancellation | undefined {
	// A cancellation may have named the row by another column, such as the id of its parent.
	const row = late.transaction.statements.find(
		(one) =>
			one.order <= late.order &&
			/^select \* /.test(one.shape.text) &&
			one.rows?.length === 1 &&
			concernSameRows(late, one),
	);
	const replaced = new Set<string>();
	for (const write of earlier.toReversed()) {
		if (concernOtherRows(late, write) || (row && !concernSameRows(write, row))) continue;
		const isOfRow = concernSameRows(late, write);
		for (const column of changedBy(write).filter((one) => !replaced.has(one))) {
			const state = String(assignedValue(write, column));
			if (isCancelled(state) && (row ? returnedValue(row, column) === state : isOfRow))
				return { write, column, state };
			replaced.add(column);
		}
		// The row may have begun or ended here.
		const { verb } = write.shape;
		if (isOfRow && (verb === 'delete' || (verb !== 'update' && !loadedBefore(write))))
			return undefined;
	}
	return undefined;
}

/** Whether a query may have shown a cancellation to its handler. */
export function mayHaveNoticed(query: RecordedStatement, { write }: Cancellation): boolean {
	if (query.used === undefined || query.shape.verb !== 'select') return mayHaveSeen(query, write);
	const spreads = spreadsIn(query.transaction.run);
	const isOnlyCopied = (column: string): boolean =>
		query.used?.isOnlyCopied(column, spreads) === true && !mentions(query.shape.condition, column);
	return mayHaveSeen(
		query,
		write,
		changedBy(write).filter((column) => !isOnlyCopied(column)),
	);
}

/** The columns that a write has changed. A `save` of a whole row also assigns those that it leaves as they are. */
export function changedBy(write: RecordedStatement): readonly string[] {
	const before = loadedBefore(write);
	return write.shape.assigned.filter((column) => {
		const value = assignedValue(write, column);
		return before === undefined || value === undefined || value !== returnedValue(before, column);
	});
}

function loadedBefore(write: RecordedStatement): RecordedStatement | undefined {
	const { statements } = write.transaction;
	const last = statements.findLast(
		(one) => one.order < write.order && one.shape.tables.includes(write.shape.target as string),
	);
	const isOfRow = last?.shape.verb === 'select' && last.rows?.length === 1;
	return isOfRow && concernSameRows(write, last) ? last : undefined;
}

function spreadsIn(run: HandlerRun | undefined): number {
	return String(run?.handler ?? run?.subscriber).match(/\{\s*\.\.\./g)?.length ?? 0;
}

/** Whether the sender of an event or a job cannot have known of the cancellation. One that knows may mean to reopen the row. */
export function isUnaware({ run: sender, atMs }: Action, { write }: Cancellation): boolean {
	const { run, actions, committedMs = 0 } = write.transaction;
	if (run === undefined || run.traceId === sender.traceId) return false;
	// The sender has asked for both, so their order is its own.
	if (run.service !== sender.service && run.cause?.run.service === sender.service) return false;
	const arrivals = actions
		.flatMap(({ effects }) => effects)
		.filter(({ service }) => service === sender.service && service !== run.service);
	return atMs < Math.max(committedMs, ...arrivals.map(({ startMs }) => startMs));
}
