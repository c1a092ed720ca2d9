import { assignedValue } from '../recording/assignments.ts';
import { changedBy } from '../recording/changed-columns.ts';
import { namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	enqueuesAtOnce,
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	statementsOf,
	writesByTable,
} from '../recording/records.ts';
import type { Sources } from '../recording/sources.ts';
import { mentions } from '../recording/sql-shape.ts';
import { isCancelled } from '../recording/values.ts';
import { type Cancellation, cancellationOf, isUnaware, mayHaveNoticed } from './cancellations.ts';
import { ignoresChange } from './ignored-columns.ts';
import { movementsOf, reverses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** Finds subscribers, jobs and sagas that revive a row, or continue its work, because they do not check whether it was cancelled. */
export function cancelledRows({ transactions, sources }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((write, index) => {
			const { run } = write.transaction;
			const cause = run?.kind === 'step' ? outermostOf(run).cause : run?.cause;
			if (cause === undefined || cause.kind === 'call') return [];
			if (write.shape.assigned.length === 0 || !namesRows(write)) return [];
			const earlier = writes.slice(0, index);
			const cancelled = cancellationOf(write, earlier);
			if (cancelled === undefined || mayHaveChecked(write, cancelled, sources)) return [];
			if (givesBack(write, earlier)) return [];
			const isHarmful = revives(write, cancelled) || continuesWork(write, cause, cancelled);
			return isHarmful && isUnaware(cause, cancelled) ? suspicionOf(cause, cancelled, write) : [];
		}),
	);
}

function mayHaveChecked(
	late: RecordedStatement,
	cancelled: Cancellation,
	sources: Sources,
): boolean {
	if (changedBy(cancelled.write).some((column) => mentions(late.shape.condition, column)))
		return true;
	return statementsOf(late.transaction.run as HandlerRun).some(
		(query) =>
			query.order < late.order &&
			mayHaveNoticed(query, cancelled) &&
			!ignoresChange(query, cancelled, sources),
	);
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
	const changed = changedBy(late);
	const erases = changed.some((one) => assignedValue(late, one) === null);
	return isTimer && !erases && !changed.includes(column) && late.transaction.actions.length > 0;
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
