import { insertsValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { concernOtherRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import { type RecordedStatement, writesByTable } from '../recording/records.ts';
import {
	creates,
	historiesOf,
	type RowHistory,
	type StateWrite,
	stateWriteOf,
} from '../recording/row-histories.ts';
import { isCalledOff, isCancelled } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

/** A reset or a shutdown may well include the rows that have ended. */
const NO_PROGRESS =
	/^(?:new|created|draft|open|to.?do|not.?started|ready|pending|queued|waiting|(?:in)?active|free|(?:un)?available|scheduled|superseded|obsolete|outdated|stale|disabled|deactivated|suspended|paused|frozen|blocked|hidden)$/i;

/** Only such a condition shows which rows it selects. */
const ONLY_EQUALITIES = /^ where (?:\w+\.)*\w+ ?= ?\$?[?\d]+(?: and (?:\w+\.)*\w+ ?= ?\$?[?\d]+)*$/;

/**
 * Finds an update of all rows of a parent that forgets their states: at the end of a course, the cancelled enrolments
 * pass too.
 */
export function bulkUpdates({ transactions }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) => {
		const bulks = writes
			.filter(({ changes = 0 }) => changes > 1)
			.flatMap((write) => stateWriteOf(write) ?? [])
			.filter(isUncheckedProgress);
		if (bulks.length === 0) return [];
		const rows = historiesOf(writes).filter(({ changes }) =>
			changes.some(({ state }) => isCalledOff(state)),
		);
		return bulks.flatMap((bulk) => {
			const earlier = writes.slice(0, writes.indexOf(bulk.write));
			const [ending] = rows.flatMap((row) => includedEndingOf(row, bulk, earlier) ?? []);
			return ending === undefined ? [] : suspicionOf(ending, bulk);
		});
	});
}

function isUncheckedProgress({ write, state }: StateWrite): boolean {
	if (isCancelled(state) || isCalledOff(state) || NO_PROGRESS.test(state)) return false;
	return ONLY_EQUALITIES.test(write.shape.condition);
}

/** Returns the write that has called a row off, if the row is still in that state, and the bulk update selects it. */
function includedEndingOf(
	{ creation, changes }: RowHistory,
	{ write, column, state }: StateWrite,
	earlier: readonly RecordedStatement[],
): StateWrite | undefined {
	const keys = bindingsOf(write.statement).filter(({ role }) => role === 'selecting');
	// A literal is no binding.
	if (keys.length !== write.shape.condition.split(' and ').length) return undefined;
	if (creation === undefined || !creates(creation, keys)) return undefined;
	if (insertsValue(creation, state)) return undefined;
	const ending = changes.findLast((one) => earlier.includes(one.write));
	if (ending?.column !== column || !isCalledOff(ending.state)) return undefined;
	// Rows of several parents may have the same `id`.
	if (concernOtherRows(ending.write, write)) return undefined;
	const since = (from: RecordedStatement) =>
		earlier.slice(earlier.indexOf(from) + 1).filter((one) => !concernOtherRows(one, creation));
	const mayHaveLeft = since(creation).some(
		({ shape }) =>
			shape.verb === 'delete' ||
			keys.some((key) => shape.assigned.includes(key.column.toLowerCase())),
	);
	const mayBeRestored = since(ending.write).some(({ shape }) => shape.assigned.includes(column));
	return mayHaveLeft || mayBeRestored ? undefined : ending;
}

function suspicionOf(ending: StateWrite, { run, write, state }: StateWrite): Suspicion {
	return {
		check: 'ignored-condition',
		name: `${run.name} also changes rows that have ended`,
		summary: `${run.name} updated ${write.changes} rows of '${write.shape.target}' without a condition on their state. That changed one from '${ending.state}' to '${state}'.`,
		lines: [
			{ role: 'ended', sites: [ending.write.site, ending.write.transaction.site], isOwn: false },
			{ role: 'changed', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Add the states in which it applies to its `where`.',
		runs: [run, ending.run],
		atMs: write.transaction.committedMs as number,
	};
}
