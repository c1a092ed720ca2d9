import { assignedValue } from '../recording/assignments.ts';
import { type RecordedStatement, tableOf } from '../recording/records.ts';
import { isStateColumn } from '../recording/values.ts';
import { computedChangeOf, countersOf } from './counters.ts';

/** A change that another write can reverse. */
export interface Movement {
	readonly write: RecordedStatement;
	/** A table and one of its numbers; or a table alone, whose rows are occupied and freed. */
	readonly resource: string;
	/** 1 raises the number or occupies a row, -1 does the opposite. */
	readonly direction: number;
}

const FREE = /^(?:free|available|vacant|idle|released|refunded)$/i;
const HELD = /^(?:reserved|held|on.?hold|allocated|locked|occupied|claimed)$/i;
const HOLDS = /(?:^|_)(?:hold|reservation|lock|lease|allocation)s?$/;
/** Such as `last_order_id` or `updated_by`. */
const OF_HISTORY = /^(?:last|latest|first|prev|created|updated|changed|modified)/;
const HOLDER = /_(?:by|id)$|holder/;

/** Returns what a write moves, or would if it found its rows. */
export function movementsOf(write: RecordedStatement): readonly Movement[] {
	const table = tableOf(write);
	const ofNumbers = write.shape.assigned.map((column) => ({
		write,
		resource: `${table} ${column}`,
		direction: Math.sign(differenceOf(write, column)),
	}));
	const ofRows = { write, resource: table, direction: occupationOf(write) };
	return [...ofNumbers, ofRows].filter(({ direction }) => Math.abs(direction) === 1);
}

/** The columns with which an update occupies a row: it names a holder, or sets a state such as `reserved`. */
export function occupyingColumnsOf(write: RecordedStatement): readonly string[] {
	if (write.shape.verb !== 'update' || occupationOf(write) !== 1) return [];
	return write.shape.assigned.filter((column) => {
		const value = assignedValue(write, column);
		if (isStateColumn(column)) return isHeld(value);
		return HOLDER.test(column) && !OF_HISTORY.test(column) && value !== undefined;
	});
}

/** Whether a state says that a row is only set aside for somebody. */
function isHeld(state: unknown): boolean {
	return typeof state === 'string' && HELD.test(state);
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
export function certainChangeOf(write: RecordedStatement, column: string): number {
	const sum = `\\b${column}"?\\s*[-+]\\s*\\??\\d+\\s*(?:::\\w+\\s*)?(?:,|where\\b|returning\\b|$)`;
	const isCertain =
		!write.shape.incremented.includes(column) || new RegExp(sum, 'i').test(numberedText(write));
	return isCertain ? differenceOf(write, column) : 0;
}

/** Whether a write changes one of its counters. A helper may pass 0 for some of them, or for all. */
export function movesCounter(write: RecordedStatement): boolean {
	const hasZero = write.statement.values.includes(0);
	return countersOf(write).some((column) => !hasZero || certainChangeOf(write, column) !== 0);
}

function numberedText({ statement }: RecordedStatement): string {
	return statement.strings.reduce((all, part, index) => `${all}?${index - 1} ${part}`);
}

function incrementOf(write: RecordedStatement, column: string): number {
	const { values } = write.statement;
	const sum = new RegExp(`\\b${column}"?\\s*([-+])\\s*(?:\\?(\\d+)|([1-9]\\d*))?`, 'i');
	const [, operator, index, literal = 1] = sum.exec(numberedText(write)) ?? [];
	if (operator === undefined) return 0;
	const operand = Number(index === undefined ? literal : values[Number(index)]);
	return operator === '+' ? operand : -operand;
}

function occupationOf(write: RecordedStatement): number {
	const { verb, target = '', assigned } = write.shape;
	if (verb === 'insert') return 1;
	if (verb === 'delete') return HOLDS.test(target) ? -1 : 0;
	const values = assigned
		.filter((column) => isStateColumn(column) || HOLDER.test(column))
		.map((column) => assignedValue(write, column));
	if (values.some((value) => value === null || FREE.test(String(value)))) return -1;
	return Number(values.some((value) => value !== undefined));
}
