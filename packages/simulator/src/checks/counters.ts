import type { Token } from 'flotilla/internal/sql';
import { namesIn, parsedSql } from '../database/parsed-sql.ts';
import { outermostOf, type RecordedStatement } from '../recording/records.ts';
import { assignedValue, returnedValue, sumOf } from '../recording/statements/assignments.ts';
import { bindingsOf } from '../recording/statements/bindings.ts';
import { readBefore } from '../recording/statements/identifiers.ts';
import { assignsTime } from '../recording/statements/stored-times.ts';
import { isQuantity, scalarsIn } from '../recording/values.ts';

/** Whether a statement adds a row whatever is there, to a table that is no log of calls. */
export function addsRow({ shape, statement }: RecordedStatement): boolean {
	const { onConflict, condition, plain } = parsedSql(statement.strings);
	if (shape.verb !== 'insert' || onConflict !== 'fail') return false;
	// The `where` of a `select` may only find the values in another table.
	const query = namesIn(plain.slice(0, plain.indexOf(condition.at(-1) as Token) + 1));
	const readsItself = query.filter((name) => name === shape.target).length > 1;
	return !readsItself && !query.includes('exists') && !shape.known[0]?.isLog;
}

/** The columns that a statement increments, except its revisions. */
export function countersOf(write: RecordedStatement): readonly string[] {
	return write.shape.incremented.filter((column) => !isRevision(write, column));
}

/** Whether a write raises a column by 1 beside its real change, as it does with a version or a number of attempts. */
export function isRevision(write: RecordedStatement, column: string): boolean {
	const isChange = (other: string): boolean =>
		!raisesByOne(write, other) && !assignsTime(write, other);
	return raisesByOne(write, column) && write.shape.assigned.some(isChange);
}

function raisesByOne(write: RecordedStatement, column: string): boolean {
	const sum = sumOf(write, column);
	// A query library passes even a constant as a parameter.
	if (sum?.isPlain) return sum.sign === 1 && sum.amount === 1 && (sum.isLiteral || isRaw(write));
	return bindingsOf(write.statement).some(
		(one) =>
			one.role === 'selecting' &&
			one.column.toLowerCase() === column &&
			Number(one.value) + 1 === assignedValue(write, column),
	);
}

function isRaw({ original }: RecordedStatement): boolean {
	return original.isRaw === true;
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
		const change = isRevision(write, column) ? 0 : (computedChangeOf(write, column) ?? 0);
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
	const computed = write.shape.assigned.flatMap((column) => computedChangeOf(write, column) ?? []);
	const operands = countersOf(write).length > 0 ? write.statement.values.filter(isQuantity) : [];
	return [...computed, ...operands].map(Math.abs).filter((amount) => amount > 1);
}
