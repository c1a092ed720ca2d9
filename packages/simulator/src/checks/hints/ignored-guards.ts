import type { SqlValue } from 'flotilla/engine';
import { hasPhrase } from 'flotilla/internal/sql';
import { namesIn, parsedSql } from '../../database/parsed-sql.ts';
import { memoized } from '../../kernel/collections.ts';
import { type Recording, textOf } from '../../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	isWriteOfApp,
	type RecordedStatement,
	type RecordedTransaction,
	writesOf,
} from '../../recording/records.ts';
import { assignedValue } from '../../recording/statements/assignments.ts';
import { type Binding, bindingsOf } from '../../recording/statements/bindings.ts';
import {
	concernOtherRows,
	concernSameRows,
	isKeyOf,
} from '../../recording/statements/identifiers.ts';
import { insertedValues } from '../../recording/statements/inserted-values.ts';
import { isQuantity, isState, scalarsIn } from '../../recording/values.ts';
import { addsRow, countersOf, movedColumnsOf } from '../counters.ts';
import { movementsOf, reverses } from '../movements.ts';
import type { Suspicion } from '../suspicion.ts';
import { isMainWrite } from './main-write.ts';

/** A committed write whose condition may have prevented it. */
interface Guard {
	readonly write: RecordedStatement;
	readonly run: HandlerRun;
	/** Something that should happen only together with the write. */
	readonly consequence: RecordedStatement | Action;
	/** Whether that does no harm if the handler itself has made the change before. */
	readonly isRepeatable: boolean;
}

/**
 * Finds handlers that do the same whether or not a conditional write has changed a row. It compares two runs instead of
 * watching who reads the count, because query libraries always read it.
 */
export function ignoredGuards({ transactions }: Recording): Suspicion[] {
	const writes = transactions.flatMap(writesOf);
	const alike = Map.groupBy(transactions.flatMap(guardsOf), behaviourOf);
	return [...alike.values()].flatMap((guards) => {
		const passed = guards.filter(({ write }) => write.changes !== 0);
		for (const failed of guards.filter(({ write }) => write.changes === 0)) {
			const other = counterpartOf(failed, passed);
			if (other !== undefined) return suspicionOf(failed, other, writes);
		}
		return [];
	});
}

/** Returns a run that has changed a row, and has then done the same as one that has not. */
function counterpartOf(failed: Guard, passed: readonly Guard[]): Guard | undefined {
	const earlier = passed.findLast(({ write }) => isEarlierChange(write, failed.write));
	if (earlier === undefined) {
		if (!('statement' in failed.consequence)) return undefined;
		if (failed.consequence === debitOf(failed.write)) return passed[0];
		return passed.find((other) => amountsOf(other) === amountsOf(failed));
	}
	// Equal inputs may lead to other numbers, as with `changes === 0 ? 100 : 50`.
	const hasReacted =
		textOf(failed.run.input) === textOf(earlier.run.input) &&
		amountsOf(failed) !== amountsOf(earlier);
	return hasReacted || failed.isRepeatable ? undefined : earlier;
}

function isEarlierChange(other: RecordedStatement, write: RecordedStatement): boolean {
	return other.order < write.order && concernSameRows(write, other);
}

function amountsOf({ consequence }: Guard): string {
	const values = 'statement' in consequence ? consequence.statement.values : consequence.input;
	return textOf(scalarsIn(values).filter(isQuantity));
}

function guardsOf({ run, committedMs, statements }: RecordedTransaction): Guard[] {
	if (run === undefined || committedMs === undefined) return [];
	return statements.filter(isWriteOfApp).flatMap((write) => {
		if (write.changes === undefined) return [];
		const certain = consequenceOf(write, run);
		const consequence = certain ?? releaseAfter(write, run);
		return consequence === undefined ? [] : { write, run, consequence, isRepeatable: !certain };
	});
}

function consequenceOf(
	write: RecordedStatement,
	run: HandlerRun,
): Guard['consequence'] | undefined {
	const { shape, transaction } = write;
	const others = writesOf(transaction).filter((other) => other.shape !== shape);
	const isChecked = (column: string): boolean => shape.compared.has(column);
	// Such as `stock = stock - 1 where stock > 0`, or the check of a version.
	if (shape.verb === 'update' && shape.incremented.some(isChecked)) {
		// `unread = unread - 1 where unread > 0` may be meant to do nothing, but hardly in the step of a saga.
		const isOptional =
			hasPhrase(parsedSql(write.statement.strings).condition, '> 0') &&
			run.cause?.run.kind !== 'step';
		const waiting = run.cause?.kind === 'call' && !isOptional ? run.cause : undefined;
		return others[0] ?? transaction.actions[0] ?? waiting;
	}
	const increments = others.filter((other) => countersOf(other).length > 0);
	const debit = debitOf(write);
	if (debit !== undefined) return debit;
	if (!isMainWrite(write)) return increments.find((other) => isTotalOf(other, write));
	if (shape.verb === 'update')
		return shape.assigned.some(isChecked) ? (increments[0] ?? transaction.actions[0]) : undefined;
	// An insert may only create the row that the next statement changes.
	return increments.some((other) => other.shape.target === shape.target)
		? undefined
		: increments[0];
}

/** Finds the write that takes from a counter what an update adds to it in another row. Without that row, the amount is lost. */
function debitOf(credit: RecordedStatement): RecordedStatement | undefined {
	if (credit.shape.verb !== 'update' || countersOf(credit).length === 0) return undefined;
	if (credit.transaction.statements.some((one) => insertsRowOf(one, credit))) return undefined;
	const credits = movementsOf(credit);
	return debitsOf(credit.transaction).find(
		(debit) =>
			credits.some((one) => reverses(one, debit)) &&
			concernOtherRows(debit.write, credit, () => true),
	)?.write;
}

/** Whether a statement creates the row of an earlier update, in case that has missed it. */
function insertsRowOf(other: RecordedStatement, update: RecordedStatement): boolean {
	return (
		other.shape.verb === 'insert' && other.order > update.order && concernSameRows(update, other)
	);
}

const debitsOf = memoized((transaction: RecordedTransaction) =>
	writesOf(transaction)
		.filter((write) => movedColumnsOf(write).length > 0)
		.flatMap(movementsOf)
		.filter(({ direction }) => direction < 0),
);

/** Whether a counter totals the rows of an insert: it has some of their values, and lacks one of their ids. */
function isTotalOf(counter: RecordedStatement, insert: RecordedStatement): boolean {
	if (insert.shape.verb !== 'insert' || insert.shape.assigned.length > 0) return false;
	if (counter.shape.target === insert.shape.target || counter.order < insert.order) return false;
	// It may count the rows of another insert, as it counts messages and not their authors.
	if (writesOf(insert.transaction).some((one) => one !== insert && addsRow(one))) return false;
	const [own, counted] = [insert.statement.values, variablesOf(counter)];
	const keys = (insert.shape.known[0]?.columns ?? [])
		.filter((column) => isKeyOf(insert, column))
		.flatMap((column) => insertedValues(insert, column));
	const isOwnId = (value: unknown): boolean =>
		keys.some((one) => one === value || (typeof one === 'string' && one.endsWith(`${value}`))) &&
		!counted.some((one) => one === value);
	return (
		counted.some((value) => own.includes(value)) &&
		counted.every((value) => value === 1 || own.includes(value)) &&
		Object.values(insert.transaction.run?.input ?? {}).some(isOwnId)
	);
}

/** The parameters of a counter without the constants of its first row, which a query library passes as parameters too. */
function variablesOf({ statement, original }: RecordedStatement): readonly SqlValue[] {
	const key = namesIn(parsedSql(statement.strings).conflictKey);
	const mayBeConstant = ({ role, column, value }: Binding): boolean =>
		role === 'inserted' && !key.includes(column.toLowerCase()) && (value === 0 || isState(value));
	return bindingsOf(statement)
		.filter((binding) => !(original.isRaw && mayBeConstant(binding)))
		.map(({ value }) => value);
}

/** The update with which a timer frees something, after it has tried to expire its holder. */
function releaseAfter(
	write: RecordedStatement,
	{ cause }: HandlerRun,
): RecordedStatement | undefined {
	const { assigned, compared, target } = write.shape;
	if (cause?.kind !== 'enqueue' || !isMainWrite(write)) return undefined;
	if (!assigned.some((column) => compared.has(column))) return undefined;
	const setsState = (other: RecordedStatement): boolean =>
		other.shape.assigned.some((column) => isState(assignedValue(other, column)));
	return writesOf(write.transaction).find(
		(other) => other.shape.target !== target && setsState(other),
	);
}

/** Equal for runs that took the same path through their code. It ignores ids and amounts, but not states or a zero. */
function behaviourOf({ write, run }: Guard): string {
	const { statements, actions } = write.transaction;
	const names = statements.filter(isWriteOfApp).flatMap(namesOfRows);
	const statesIn = (value: unknown) =>
		scalarsIn(value).filter((one) => (isState(one) || one === 0) && !names.includes(one));
	// The platform discards the result of a subscriber.
	const result = run.kind !== 'subscriber' && run.end && 'result' in run.end && run.end.result;
	return textOf([
		run.name,
		write.shape.text,
		statements
			.filter(({ shape }) => !shape.isPlatform)
			.map(({ shape, statement }) => [shape.text, statesIn(statement.values)]),
		actions.map(({ target, input }) => [target, statesIn(input)]),
		[scalarsIn(result).length, statesIn(result)],
	]);
}

/** The strings by which a write selects its rows. One without a digit, such as the name of a user, looks like a state. */
function namesOfRows(write: RecordedStatement): readonly unknown[] {
	const { statement, shape } = write;
	return bindingsOf(statement)
		.filter(({ role, value }) => role === 'selecting' && typeof value === 'string')
		.filter(({ column }) => isKeyOf(write, column))
		.filter(({ column }) => !shape.assigned.includes(column.toLowerCase()))
		.map(({ value }) => value);
}

function suspicionOf(
	{ write, run, consequence }: Guard,
	passed: Guard,
	writes: readonly RecordedStatement[],
): Suspicion {
	const last = writes.findLast((other) => isEarlierChange(other, write));
	const { site, committedMs } = write.transaction;
	return {
		check: 'ignored-condition',
		name: `${run.name} ignores that a statement changed no row`,
		summary: `Its ${write.shape.verb} changed no row of '${write.shape.target}'. ${run.name} continued exactly as it does after a change.`,
		lines: [
			{ role: 'no change', sites: [write.site, site], isOwn: true },
			{ role: 'relies on it', sites: [consequence.site, site], isOwn: false },
		],
		remedy: 'Check the number of changed rows, and throw or return if it is 0.',
		runs: [run, last?.transaction.run ?? passed.run],
		atMs: committedMs as number,
	};
}
