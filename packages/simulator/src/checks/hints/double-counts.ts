import { parsedSql } from '../../database/parsed-sql.ts';
import { type Recording, textOf } from '../../recording/recording.ts';
import {
	type HandlerRun,
	hasCommitted,
	type RecordedStatement,
	type RecordedTransaction,
	writesByTable,
	writesOf,
} from '../../recording/records.ts';
import {
	assignedValue,
	assignSameValue,
	conditionHas,
	sumOf,
} from '../../recording/statements/assignments.ts';
import { constantOf } from '../../recording/statements/bindings.ts';
import {
	concernOtherRows,
	concernSameRows,
	isKeyOf,
	namesRows,
	readBefore,
} from '../../recording/statements/identifiers.ts';
import { setsTime } from '../../recording/statements/moved-deadlines.ts';
import { assignsTime } from '../../recording/statements/stored-times.ts';
import { isQuantity, isState, scalarsIn } from '../../recording/values.ts';
import { addsRow, amountsOf, countersOf } from '../counters.ts';
import { movesCounter } from '../movements.ts';
import type { Suspicion } from '../suspicion.ts';
import { isMainWrite } from './main-write.ts';

const ID_OR_TIME = /^[\w:-]*[0-9a-f]{8}|^\d{4}-\d\d-\d\d/i;

/** Finds handlers that give a row the state that it already has, and change a counter for it again: a second refund of a cancelled order. */
export function doubleCounts({ transactions }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((writes) =>
		writes.flatMap((again, index) => {
			if (!isTransition(again) || recurs(again) || companionsOf(again).length < 2) return [];
			const first = writes.slice(0, index).findLast((other) => mayAffect(other, again));
			if (first === undefined || !setSameState(first, again)) return [];
			const isFinal = !isOngoing(again, writes);
			const moved = isFinal ? movedAgain(first, again) : undefined;
			const count = isMainWrite(again)
				? (repeatedCount(first, again) ?? repeatedRow(first, again) ?? moved)
				: (moved ?? (isFinal && isAlone(again) ? repeatedRow(first, again) : undefined));
			return count === undefined ? [] : suspicionOf(first, again, count);
		}),
	);
}

/** Whether its handler also gives other states. It may then stay in this one for several instalments of the same amount. */
function isOngoing(write: RecordedStatement, writes: readonly RecordedStatement[]): boolean {
	const own = writes.filter((one) => one.transaction.run?.name === write.transaction.run?.name);
	return stateColumnsOf(write).some((column) =>
		own.some(
			(one) =>
				one.shape.assigned.includes(column) &&
				isState(assignedValue(one, column)) &&
				!assignSameValue(one, write, column),
		),
	);
}

/** Whether a handler only sets a state, and announces it. The rest of its input, such as a grade, travels in the event. */
function isAlone(write: RecordedStatement): boolean {
	return writesOf(write.transaction).length === 1;
}

/** An amount from the input may be another one of the same size, but not one from the row that has got the state. */
function movedAgain(
	first: RecordedStatement,
	again: RecordedStatement,
): RecordedStatement | undefined {
	const { statements, run } = again.transaction;
	const own = statements.filter((one) => one.order <= again.order && concernSameRows(again, one));
	const given = scalarsIn(run?.input);
	const amounts = own
		.flatMap(({ rows = [] }) => rows.flatMap(Object.entries))
		.filter(([name, value]) => !isKeyOf(again, name) && isQuantity(value) && !given.includes(value))
		.map(([, value]) => value);
	const moveOf = (write: RecordedStatement) => {
		const moves = companionsOf(write).filter((one) =>
			amountsOf(one).some((by) => amounts.includes(by)),
		);
		return moves.find((move) => !moves.some((other) => mayCancel(move, other)));
	};
	const move = moveOf(again);
	return move && moveOf(first)?.shape.text === move.shape.text ? move : undefined;
}

function repeatedCount(
	first: RecordedStatement,
	again: RecordedStatement,
): RecordedStatement | undefined {
	const earlier = countsOf(first).map(({ statement }) => textOf(statement));
	return countsOf(again).find(({ statement }) => earlier.includes(textOf(statement)));
}

/** A row for each change of state, such as an invoice or a shipment. It has a new id each time. */
function repeatedRow(
	first: RecordedStatement,
	again: RecordedStatement,
): RecordedStatement | undefined {
	const given = scalarsIn(again.transaction.run?.input);
	const isOwnState = (value: unknown): boolean =>
		typeof value === 'string' && isState(value) && !given.includes(value);
	if (again.shape.verb !== 'update') return undefined;
	if (!stateColumnsOf(again).some((column) => isOwnState(assignedValue(again, column))))
		return undefined;
	const [earlier, later] = [companionsOf(first), companionsOf(again)];
	// Another write to the table may have retired the earlier row.
	const isOnlyAdded = ({ shape }: RecordedStatement): boolean =>
		later.every((one) => one.shape.target !== shape.target || one.shape.verb === 'insert');
	const contents = earlier.map(contentOf);
	return later
		.filter((one) => addsRow(one) && isOnlyAdded(one) && !isHistoryOf(one, again))
		.find((one) => contents.includes(contentOf(one)));
}

/** Whether a new row notes the state that a write has set, or who has set it. */
function isHistoryOf({ statement }: RecordedStatement, write: RecordedStatement): boolean {
	const states = stateColumnsOf(write).map((column) => assignedValue(write, column));
	const noted = [...states, write.transaction.run?.principal?.subject];
	return parsedSql(statement.strings)
		.plain.map((token) => constantOf([token], statement.values))
		.some((value) => typeof value === 'string' && noted.includes(value));
}

/** A statement without its generated ids and its times. */
function contentOf({ shape, statement }: RecordedStatement): string {
	const isStable = (value: unknown): boolean =>
		typeof value === 'string' ? !ID_OR_TIME.test(value) : isQuantity(value);
	return textOf([shape.text, statement.values.filter(isStable)]);
}

/** A write with a condition on the state has checked that it makes a difference, unless that admits the new state. */
function isTransition(write: RecordedStatement): boolean {
	const { assigned, compared } = write.shape;
	const isChecked = (column: string): boolean =>
		compared.has(column) && !conditionHas(write, String(assignedValue(write, column)));
	if (assigned.some(isChecked)) return false;
	if (countersOf(write).length > 0) return false;
	return stateColumnsOf(write).length > 0 && namesRows(write);
}

/** Whether a write belongs to work that comes round again, such as a standing order. */
function recurs(write: RecordedStatement): boolean {
	const { run } = write.transaction;
	const cause = run?.cause;
	const isNextRound = cause?.kind === 'enqueue' && cause.run.name === run?.name;
	return isNextRound || setsTime(write);
}

function stateColumnsOf(write: RecordedStatement): readonly string[] {
	const { assigned, incremented } = write.shape;
	return assigned.filter((column) => !incremented.includes(column) && !assignsTime(write, column));
}

/** A write and those that accompany it, also in a subscriber or a job, unless that is the next run of the same job. */
function companionsOf({ transaction }: RecordedStatement): readonly RecordedStatement[] {
	const caused = transaction.actions
		.flatMap(({ effects }) => effects)
		.filter(({ name }) => name !== transaction.run?.name)
		.flatMap((run) => run.transactions);
	return [...[transaction, ...caused].flatMap(writesOf), ...projectedCountsOf(transaction)];
}

/** The counters that projections move for the events of a transaction. One that never subtracts may be meant to count every event. */
function projectedCountsOf({ run, actions }: RecordedTransaction): readonly RecordedStatement[] {
	const applied = (run?.projected ?? []).filter(
		(one) => hasCommitted(one) && actions.some(({ target }) => target === one.address),
	);
	// A rebuild applies each event again.
	const byEvent = Map.groupBy(applied, ({ key }) => key);
	return [...byEvent.values()].flatMap(([first]) => {
		const writes = (first as HandlerRun).transactions.flatMap(writesOf);
		const counts = writes.filter((write) => countersOf(write).length > 0);
		const subtracts = (count: RecordedStatement): boolean =>
			countersOf(count).some((column) => sumOf(count, column)?.sign === -1) &&
			!counts.some((other) => mayCancel(count, other));
		return counts.some(subtracts) ? counts : [];
	});
}

/** The increments that accompany a write. */
function countsOf(write: RecordedStatement): readonly RecordedStatement[] {
	const counts = companionsOf(write).filter((one) => countersOf(one).length > 0);
	// With two amounts or a function, a repetition may change nothing.
	const hasOneAmount = (count: RecordedStatement): boolean =>
		countersOf(count)
			.map((column) => sumOf(count, column))
			// An upsert often only keeps the latest of many things whose amounts add up.
			.some(
				(sum) =>
					sum?.isPlain && (write.shape.verb !== 'insert' || (sum.isLiteral && sum.amount === 1)),
			);
	return counts.filter(
		(count) =>
			hasOneAmount(count) &&
			movesCounter(count) &&
			!counts.some((other) => mayCancel(count, other)),
	);
}

/** Whether two writes may change the same row, as when a ticket moves from an agent to the same one. A transfer does not. */
function mayCancel(one: RecordedStatement, other: RecordedStatement): boolean {
	if (one === other || one.shape.target !== other.shape.target) return false;
	return !concernOtherRows(one, other, (column) => column !== '');
}

function mayAffect(other: RecordedStatement, write: RecordedStatement): boolean {
	const { verb, assigned } = other.shape;
	const columns = stateColumnsOf(write);
	const isOfState = verb === 'delete' || assigned.some((column) => columns.includes(column));
	return isOfState && !concernOtherRows(write, other);
}

function setSameState(first: RecordedStatement, again: RecordedStatement): boolean {
	const isSame = (column: string): boolean => assignSameValue(first, again, column);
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
	const counter = (count.share ?? count.transaction).run;
	const { target } = count.shape;
	const effect = addsRow(count)
		? `added a row to '${target}'`
		: `changed '${[target, ...countersOf(count).slice(0, 1)].join('.')}'`;
	return {
		check: 'repeated-effect',
		name: `${run.name} counts the same change twice`,
		summary: `${run.name} gave a row of '${again.shape.target}' the state that it already had, and ${counter === run ? '' : `${counter?.name} `}${effect} for it a second time.`,
		lines: [
			{ role: 'set', sites: [first.site, first.transaction.site], isOwn: false },
			{ role: 'read', sites: [readBefore(again)?.site], isOwn: true },
			{ role: 'set again', sites: [again.site, site], isOwn: true },
			{ role: 'counted again', sites: [count.site, count.transaction.site], isOwn: true },
		],
		remedy: 'Check the state in the same transaction, and count only if it changes.',
		runs: [counter, first.transaction.run].filter((one) => one !== undefined),
		atMs: committedMs as number,
	};
}
