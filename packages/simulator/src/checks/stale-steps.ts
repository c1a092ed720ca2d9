import { assignedValue, returnedValue } from '../recording/assignments.ts';
import { concernOtherRows, concernSameRows, namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	type RecordedTransaction,
	tableOf,
	writesOf,
} from '../recording/records.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import { isQuantity, scalarsIn } from '../recording/values.ts';
import { mentions } from './guesses.ts';
import { keepsExtreme, pinsChangeOf } from './stale-numbers.ts';
import type { Suspicion } from './suspicion.ts';

/** A step replaces a number that its saga has last seen in an earlier step. */
interface Replacement {
	readonly saga: HandlerRun;
	readonly read: RecordedStatement;
	readonly write: RecordedStatement;
	readonly column: string;
}

/**
 * Finds sagas that read a number in one step and replace it in a later one, while somebody else changes it. `LostUpdates` ends at
 * the first write of a saga, because what it has decided by then may rightly outlast its reasons. A number does not.
 */
export function staleSteps({ transactions }: Recording): Suspicion[] {
	const writes = Map.groupBy(transactions.flatMap(writesOf), tableOf);
	const ofSteps = transactions.filter(
		({ run, isSnapshot, committedMs }) =>
			run?.kind === 'step' && (isSnapshot || committedMs !== undefined),
	);
	return [...Map.groupBy(ofSteps, commandKeyOf).values()]
		.flatMap(replacementsIn)
		.flatMap((replacement) => {
			const others = writes.get(tableOf(replacement.write)) ?? [];
			const change =
				others.find((one) => isLostBy(one, replacement)) ??
				others.find((one) => hasSameNumber(one, replacement));
			return change === undefined ? [] : suspicionOf(replacement, change);
		});
}

function commandKeyOf({ run }: RecordedTransaction): string | undefined {
	return run && outermostOf(run).key;
}

function replacementsIn(ofSaga: readonly RecordedTransaction[]): Replacement[] {
	const statements = ofSaga.flatMap((one) => one.statements);
	const assignments = ofSaga
		.flatMap(writesOf)
		.filter((one) => one.shape.assigned.length > 0 && namesRows(one));
	return assignments.flatMap((write) => {
		const read = statements.findLast((one) => one.order < write.order && mayTouchRowOf(one, write));
		if (read === undefined || read.transaction === write.transaction) return [];
		if (read.rows?.length !== 1 || !concernSameRows(write, read)) return [];
		const saga = outermostOf(write.transaction.run as HandlerRun);
		return write.shape.assigned
			.map((column) => ({ saga, read, write, column }))
			.filter(dependsOnRead);
	});
}

function mayTouchRowOf(statement: RecordedStatement, write: RecordedStatement): boolean {
	return (
		statement.shape.tables.includes(write.shape.target as string) &&
		!concernOtherRows(statement, write)
	);
}

function dependsOnRead({ saga, read, write, column }: Replacement): boolean {
	const [old, value] = [returnedValue(read, column), assignedValue(write, column)];
	if (!isQuantity(old) || !isQuantity(value) || keepsExtreme(write.statement, column)) return false;
	const given = scalarsIn(saga.input);
	if (given.includes(value)) return false;
	// With a query library, often only the arithmetic shows that a column is used.
	return (
		read.used?.has(column) ?? (given.includes(Math.abs(value - old)) || computesFrom(saga, column))
	);
}

/** Whether the code of a saga adds to a field or subtracts from it, as in `row.count + 1`. */
function computesFrom({ handler }: HandlerRun, column: string): boolean {
	const sum = new RegExp(`\\w\\.${fieldKeyOf(column)}\\)? ?[-+] `);
	return sum.test(fieldKeyOf(String(handler)));
}

/**
 * Whether another saga has got the same number from the same write, such as one that takes a slot. Nothing then keeps both from
 * replacing it, although few runs take both that far.
 */
function hasSameNumber(
	other: RecordedStatement,
	{ saga, read, write, column }: Replacement,
): boolean {
	return (
		other.shape.text === read.shape.text &&
		other.order > read.order &&
		other.order < write.order &&
		commandKeyOf(other.transaction) !== saga.key &&
		returnedValue(other, column) === returnedValue(read, column) &&
		concernSameRows(write, other) &&
		computesFrom(saga, column) &&
		!mentions(write.shape.condition, 'select') &&
		!pinsChangeOf(write, other) &&
		!write.shape.assigned.some((one) => mentions(write.shape.condition, one))
	);
}

function isLostBy(change: RecordedStatement, { saga, read, write, column }: Replacement): boolean {
	return (
		change.order > read.order &&
		change.order < write.order &&
		commandKeyOf(change.transaction) !== saga.key &&
		change.shape.assigned.includes(column) &&
		assignedValue(change, column) !== returnedValue(read, column) &&
		concernSameRows(write, change) &&
		!pinsChangeOf(write, change) &&
		!mentions(write.shape.condition, 'select')
	);
}

function suspicionOf(
	{ saga, read, write, column }: Replacement,
	change: RecordedStatement,
): Suspicion {
	const isChange = change.shape.assigned.includes(column);
	return {
		check: 'lost-update',
		name: `suspected race in ${saga.name}`,
		summary: `${saga.name} read '${column}' of '${write.shape.target}' in one step and replaced it in another. In between, ${change.transaction.run?.name ?? 'a projection'} ${isChange ? 'changed it' : 'got the same number'}.`,
		lines: [
			{ role: 'read', sites: [read.site, read.transaction.site], isOwn: true },
			{
				role: isChange ? 'changed' : 'also read',
				sites: [change.site, change.transaction.site],
				isOwn: false,
			},
			{ role: 'written', sites: [write.site, write.transaction.site], isOwn: true },
		],
		remedy: 'Read in the step that writes, or compute the new value in SQL.',
		runs: [read, change, write].flatMap(({ transaction }) => transaction.run ?? []),
		atMs: write.transaction.committedMs as number,
	};
}
