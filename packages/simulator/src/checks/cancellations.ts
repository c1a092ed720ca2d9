import { assignedValue, returnedValue } from '../recording/assignments.ts';
import { changedBy, loadedBefore } from '../recording/changed-columns.ts';
import { concernOtherRows, concernSameRows } from '../recording/identifiers.ts';
import type { Action, HandlerRun, RecordedStatement } from '../recording/records.ts';
import { mentions } from '../recording/sql-shape.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import { isCancelled, scalarsIn } from '../recording/values.ts';
import { mayHaveSeen } from './seen-changes.ts';

/** The write that has ended the life of a row. */
export interface Cancellation {
	readonly write: RecordedStatement;
	readonly column: string;
	readonly state: string;
}

const SPREAD = /[{,]\s*\.\.\./g;
const NAME_BUT_NO_KEY = /\b\w+\b(?!:)/g;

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
export function mayHaveNoticed(query: RecordedStatement, { write, state }: Cancellation): boolean {
	const { used, shape, transaction } = query;
	if (used === undefined || shape.verb !== 'select') return mayHaveSeen(query, write);
	const { handler, subscriber, actions } = transaction.run as HandlerRun;
	const code = String(handler ?? subscriber);
	const isPassedOn = actions.some(({ input }) => scalarsIn(input).includes(state));
	const copies = isPassedOn ? 0 : (code.match(SPREAD)?.length ?? 0);
	const named = new Set(code.match(NAME_BUT_NO_KEY)?.map(fieldKeyOf));
	const isOnlyCopied = (column: string): boolean =>
		used.isOnlyCopied(column, copies) &&
		!named.has(fieldKeyOf(column)) &&
		!mentions(shape.condition, column);
	return mayHaveSeen(
		query,
		write,
		changedBy(write).filter((column) => !isOnlyCopied(column)),
	);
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
