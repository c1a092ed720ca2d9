import { assignedValue, returnedValue } from '../recording/assignments.ts';
import { readBefore } from '../recording/identifiers.ts';
import { outermostOf, type RecordedStatement } from '../recording/records.ts';
import { mentions } from '../recording/sql-shape.ts';
import { isQuantity, scalarsIn } from '../recording/values.ts';

const COUNTS_CALLS =
	/(?:^|_)(?:version|revision|seq|attempt|retries|edit|update|change|hit|view|visit|click|download|ping|login|request|call)/;

const LISTS_CALLS = /(?:^|_)(?:log|audit|history|trail|event|activit|timeline|notif|outbox|note)/;

/** Whether a statement adds a row whatever is there, to a table whose name does not say that it lists every call. */
export function addsRow({ shape: { verb, text, target = '' } }: RecordedStatement): boolean {
	if (verb !== 'insert' || / on conflict| or (?:replace|ignore) /.test(text)) return false;
	// The `where` of a `select` may only find the values in another table.
	const [query = ''] = text.split(' returning ');
	const readsItself = query.split(/\W+/).filter((word) => word === target).length > 1;
	if (text.includes(' where ') && (readsItself || mentions(text, 'exists'))) return false;
	return !isAboutCalls(target);
}

/** Like `addsRow`, for a statement that has added one this time, whatever its conditions. */
export function hasAddedRow({ shape, changes = 0 }: RecordedStatement): boolean {
	const { verb, assigned, target = '' } = shape;
	return verb === 'insert' && assigned.length === 0 && changes > 0 && !isAboutCalls(target);
}

function isAboutCalls(table: string): boolean {
	return LISTS_CALLS.test(table) || COUNTS_CALLS.test(table);
}

/** The columns that a statement increments, except those whose names say that they count every call. */
export function countersOf({ shape }: RecordedStatement): readonly string[] {
	return shape.incremented.filter((column) => !COUNTS_CALLS.test(column));
}

/** A condition is the wrong remedy for an amount, which a conflict would drop, and the right one for a bid or a serial number. */
export function counterRemedyOf(column: string): string {
	return `To add or return an amount, write \`set ${column} = ${column} + …\` without a condition on the old value or version. Compare those in its \`where\` only if a later change must win.`;
}

/** Also the columns to which a write assigns a number that it has read, changed by a number from the input of its call. */
export function movedColumnsOf(write: RecordedStatement): readonly string[] {
	const { run } = write.transaction;
	const given = scalarsIn(run && outermostOf(run).input).filter(isQuantity);
	const computed = write.shape.assigned.filter((column) => {
		const change = COUNTS_CALLS.test(column) ? 0 : (computedChangeOf(write, column) ?? 0);
		return change !== 0 && given.includes(Math.abs(change));
	});
	return [...countersOf(write), ...computed];
}

/** The difference between the number that a write assigns to a column and the one that its transaction has read there. */
export function computedChangeOf(write: RecordedStatement, column: string): number | undefined {
	const read = readBefore(write);
	const [old, now] = [read && returnedValue(read, column), assignedValue(write, column)];
	return isQuantity(old) && isQuantity(now) ? now - old : undefined;
}

/** The amounts above 1 by which a write may have moved a counter, in SQL or by adding to a number that it has read. */
export function amountsOf(write: RecordedStatement): readonly number[] {
	const computed = write.shape.assigned
		.filter((column) => !COUNTS_CALLS.test(column))
		.flatMap((column) => computedChangeOf(write, column) ?? []);
	const operands = countersOf(write).length > 0 ? write.statement.values.filter(isQuantity) : [];
	return [...computed, ...operands].map(Math.abs).filter((amount) => amount > 1);
}
