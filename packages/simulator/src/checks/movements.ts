import { type RecordedStatement, tableOf } from '../recording/records.ts';
import { sumOf } from '../recording/statements/assignments.ts';
import { computedChangeOf, countersOf } from './counters.ts';

/** A change that another write can reverse. */
export interface Movement {
	readonly write: RecordedStatement;
	/** A table and one of its numbers. */
	readonly resource: string;
	/** 1 raises the number, and -1 lowers it. */
	readonly direction: number;
}

/** Returns the numbers that a write moves, or would if it found its rows. */
export function movementsOf(write: RecordedStatement): readonly Movement[] {
	return write.shape.assigned
		.map((column) => ({
			write,
			resource: `${tableOf(write)} ${column}`,
			direction: Math.sign(differenceOf(write, column)),
		}))
		.filter(({ direction }) => Math.abs(direction) === 1);
}

export function reverses(one: Movement, other: Movement): boolean {
	return one.resource === other.resource && one.direction !== other.direction;
}

/** Only its sign is reliable, because the sum may have further terms. 0 if it is unknown. */
function differenceOf(write: RecordedStatement, column: string): number {
	if (write.shape.incremented.includes(column)) return incrementOf(write, column);
	return computedChangeOf(write, column) ?? 0;
}

/** The change of a number in each row, if a write adds or subtracts nothing but one value. Otherwise 0. */
function certainChangeOf(write: RecordedStatement, column: string): number {
	const sum = sumOf(write, column);
	const isCertain =
		!write.shape.incremented.includes(column) || (sum?.isPlain && sum.amount !== undefined);
	return isCertain ? differenceOf(write, column) : 0;
}

/** Whether a write changes one of its counters. A helper may pass 0 for some of them, or for all. */
export function movesCounter(write: RecordedStatement): boolean {
	const hasZero = write.statement.values.includes(0);
	return countersOf(write).some((column) => !hasZero || certainChangeOf(write, column) !== 0);
}

function incrementOf(write: RecordedStatement, column: string): number {
	const sum = sumOf(write, column);
	return sum === undefined ? 0 : sum.sign * Number(sum.amount ?? 1);
}
