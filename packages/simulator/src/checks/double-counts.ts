import { assignedValue } from '../recording/assignments.ts';
import { concernOtherRows, concernSameRows, namesRows } from '../recording/identifiers.ts';
import { type Recording, textOf } from '../recording/recording.ts';
import {
	type HandlerRun,
	type RecordedStatement,
	writesByTable,
	writesOf,
} from '../recording/records.ts';
import { isTimeOfChange, mentions } from '../recording/sql-shape.ts';
import { isMainWrite } from './main-write.ts';
import type { Suspicion } from './suspicion.ts';

/** These columns are meant to count every write. */
const COUNTS_WRITES =
	/(?:^|_)(?:version|revision|seq|attempt|(?:re)?tries|edit|update|change|hit|view|visit|login|request|call)/;

/** Such as `set n = n + ?`. With two amounts or a function, a repetition may change nothing. */
const ONE_AMOUNT = /= ?[\w.]+ ?[-+] ?[\w.?$]+(?:,| where | returning |$)/;

/** Finds handlers that give a row the state that it already has, and change a counter for it again: a second refund of a cancelled order. */
export function doubleCounts({ transactions }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((again, index) => {
			const count = isTransition(again) ? countOf(again) : undefined;
			if (count === undefined) return [];
			const first = writes.slice(0, index).findLast((other) => mayAffect(other, again));
			if (first === undefined || !setSameState(first, again)) return [];
			const isRepeated = textOf(countOf(first)?.statement) === textOf(count.statement);
			return isRepeated ? suspicionOf(first, again, count) : [];
		}),
	);
}

/** A write with a condition on the state has checked that it makes a difference. */
function isTransition(write: RecordedStatement): boolean {
	const { assigned, incremented, condition } = write.shape;
	if (assigned.some((column) => mentions(condition, column))) return false;
	if (incremented.some((column) => !COUNTS_WRITES.test(column))) return false;
	return stateColumnsOf(write).length > 0 && namesRows(write) && isMainWrite(write);
}

function stateColumnsOf({ shape }: RecordedStatement): readonly string[] {
	return shape.assigned.filter(
		(column) =>
			!shape.incremented.includes(column) &&
			!isTimeOfChange(column) &&
			!/_at(?:_ms)?$/.test(column),
	);
}

/** The increment that accompanies a write. Two in one table may cancel each other out. */
function countOf(write: RecordedStatement): RecordedStatement | undefined {
	const counts = writesOf(write.transaction).filter(({ shape }) =>
		shape.incremented.some((column) => !COUNTS_WRITES.test(column)),
	);
	return counts.find(
		({ shape, statement }) =>
			ONE_AMOUNT.test(shape.text) &&
			!statement.values.includes(0) &&
			counts.filter((other) => other.shape.target === shape.target).length === 1,
	);
}

function mayAffect(other: RecordedStatement, write: RecordedStatement): boolean {
	const { verb, assigned } = other.shape;
	const columns = stateColumnsOf(write);
	const isOfState = verb === 'delete' || assigned.some((column) => columns.includes(column));
	return isOfState && !concernOtherRows(write, other);
}

function setSameState(first: RecordedStatement, again: RecordedStatement): boolean {
	const isSame = (column: string): boolean => {
		const value = assignedValue(again, column);
		return value !== undefined && value === assignedValue(first, column);
	};
	// An upsert that does not name its columns.
	const isEqual =
		again.shape.verb === 'insert' && textOf(first.statement) === textOf(again.statement);
	return isEqual || (concernSameRows(again, first) && stateColumnsOf(again).every(isSame));
}

function suspicionOf(
	first: RecordedStatement,
	again: RecordedStatement,
	count: RecordedStatement,
): Suspicion {
	const { site, committedMs } = again.transaction;
	const run = again.transaction.run as HandlerRun;
	return {
		check: 'repeated-effect',
		name: `${run.name} counts the same change twice`,
		summary: `${run.name} gave a row of '${again.shape.target}' the state that it already had, and changed '${count.shape.target}.${count.shape.incremented[0]}' for it a second time.`,
		lines: [
			{ role: 'set', sites: [first.site, first.transaction.site], isOwn: false },
			{ role: 'set again', sites: [again.site, site], isOwn: true },
			{ role: 'counted again', sites: [count.site, site], isOwn: true },
		],
		remedy: 'Check the state in the same transaction, and count only if it changes.',
		runs: [run, first.transaction.run].filter((one) => one !== undefined),
		atMs: committedMs as number,
	};
}
