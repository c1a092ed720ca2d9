import { hasPhrase } from 'flotilla/internal/sql';
import { namesIn, parsedSql } from '../../database/parsed-sql.ts';
import type { Recording } from '../../recording/recording.ts';
import { type HandlerRun, type RecordedStatement, writesByTable } from '../../recording/records.ts';
import {
	assignedValue,
	assignSameValue,
	conditionHas,
	returnedValue,
} from '../../recording/statements/assignments.ts';
import { bindingsOf } from '../../recording/statements/bindings.ts';
import { concernSameRows, namesRows } from '../../recording/statements/identifiers.ts';
import { setsTime } from '../../recording/statements/moved-deadlines.ts';
import { assignsTime } from '../../recording/statements/stored-times.ts';
import { isState, scalarsIn } from '../../recording/values.ts';
import { counterRemedyOf, movedColumnsOf } from '../counters.ts';
import type { Suspicion } from '../suspicion.ts';

/**
 * Finds jobs and steps that overwrite a row that their trace has written, without looking at it, although somebody else has changed
 * it since. Their decision is as old as a read in another transaction.
 */
export function lateWrites({ transactions }: Recording): Suspicion[] {
	return writesByTable(transactions).flatMap((ofTable) =>
		ofTable.flatMap((write, index) => {
			if (!isLateUpdate(write)) return [];
			const earlier = ofTable
				.slice(0, index)
				.filter(
					(other) => other.transaction !== write.transaction && concernSameRows(write, other),
				);
			const own = earlier.findLastIndex((other) => traceOf(other) === traceOf(write));
			const change = earlier.slice(own + 1).findLast((other) => isOverwritten(other, write));
			const first = earlier[own];
			if (first === undefined || change === undefined) return [];
			const isChecked =
				mayHaveChecked(write, change) ||
				comparesToken(write, first) ||
				updatesBefore(write).some((one) => comparesToken(one, first) || looksAt(one, change));
			return isChecked ? [] : suspicionOf(first, change, write);
		}),
	);
}

function isLateUpdate(write: RecordedStatement): boolean {
	const { run } = write.transaction;
	const isLater = run?.kind === 'step' || run?.cause?.kind === 'enqueue';
	return isLater && write.shape.verb === 'update' && namesRows(write);
}

/** A repository may update one column at a time. */
function updatesBefore(write: RecordedStatement): readonly RecordedStatement[] {
	return write.transaction.statements.filter(
		(one) => one.order < write.order && one.shape.verb !== 'select' && concernSameRows(write, one),
	);
}

/** Whether an update has a condition on what has changed, or returns it to the handler. */
function looksAt(update: RecordedStatement, { shape }: RecordedStatement): boolean {
	const isReturned = (column: string): boolean => returnedValue(update, column) !== undefined;
	return shape.assigned.some((column) => update.shape.compared.has(column) || isReturned(column));
}

/** Whether a write requires the token that its trace has left in the row, such as the id of a reservation. */
function comparesToken(write: RecordedStatement, first: RecordedStatement): boolean {
	return first.shape.assigned.some((column) => {
		const token = assignedValue(first, column);
		const isGiven = scalarsIn(first.transaction.run?.input).includes(token);
		const isToken = typeof token === 'string' && (isGiven || !isState(token));
		return isToken && write.shape.compared.has(column) && conditionHas(write, token);
	});
}

/** A query of another table may be a check too, as for a payment of the row. */
function mayHaveChecked(write: RecordedStatement, change: RecordedStatement): boolean {
	const readsOthers = ({ shape }: RecordedStatement): boolean =>
		shape.tables.some((table) => table !== write.shape.target);
	return write.transaction.statements
		.filter(
			({ order, shape }) => order < write.order && shape.verb === 'select' && !shape.isPlatform,
		)
		.some((query) => readsOthers(query) || mayHaveSeen(query, change));
}

/** Whether the result of a query may have shown its handler an earlier change. */
function mayHaveSeen({ shape, statement }: RecordedStatement, change: RecordedStatement): boolean {
	const { verb, target, assigned } = change.shape;
	if (!shape.tables.includes(target as string)) return false;
	const { tokens } = parsedSql(statement.strings);
	if (shape.hasView || verb !== 'update' || hasPhrase(tokens, '*')) return true;
	return namesIn(tokens).some((name) => assigned.includes(name));
}

function isOverwritten(other: RecordedStatement, write: RecordedStatement): boolean {
	const [change, shape] = [other.shape, write.shape];
	if (isRepetition(other, write)) return false;
	if (change.assigned.some((column) => shape.compared.has(column))) return false;
	const replaced = shape.assigned.filter((column) => !shape.incremented.includes(column));
	return replaced.some(
		(column) =>
			change.assigned.includes(column) &&
			!isStamp(other, column) &&
			!assignSameValue(other, write, column),
	);
}

/** Whether a write notes the current time or its caller in a column, as every write may. */
function isStamp(write: RecordedStatement, column: string): boolean {
	const caller = write.transaction.run?.principal?.subject;
	if (caller !== undefined && assignedValue(write, column) === caller) return true;
	return assignsTime(write, column) && !setsTime(write);
}

/** An equal text is not enough: a query library passes even a constant state as a parameter. */
function isRepetition(other: RecordedStatement, write: RecordedStatement): boolean {
	if (other.statement.strings.join() !== write.statement.strings.join()) return false;
	const setsState = bindingsOf(write.statement).some(
		({ role, value }) => role === 'assigned' && isState(value),
	);
	return !setsState || other.transaction.run?.name === write.transaction.run?.name;
}

function suspicionOf(
	first: RecordedStatement,
	change: RecordedStatement,
	write: RecordedStatement,
): Suspicion {
	const runs = [write, change, first].flatMap(({ transaction }) => transaction.run ?? []);
	const { name } = write.transaction.run as HandlerRun;
	const counter = [change, first]
		.flatMap(movedColumnsOf)
		.find(
			(column) =>
				write.shape.assigned.includes(column) && !write.shape.incremented.includes(column),
		);
	return {
		check: 'lost-update',
		name: `suspected race in ${name}`,
		summary: `${name} overwrote a row of '${write.shape.target}' without a condition on its state. Since the last write of its trace, ${change.transaction.run?.name ?? 'a projection'} had changed that row.`,
		lines: [
			{ role: 'written', sites: [first.site, first.transaction.site], isOwn: false },
			{ role: 'changed', sites: [change.site, change.transaction.site], isOwn: false },
			{ role: 'overwritten', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: counter ? counterRemedyOf(counter) : 'Add the state that it expects to its `where`.',
		runs,
		atMs: write.transaction.committedMs as number,
	};
}

function traceOf({ transaction }: RecordedStatement): string | undefined {
	return transaction.run?.traceId;
}
