// Guesses from names and from the text of SQL. Only the checks of races, of the order of events and of compensations make them.

import { assignedValue } from '../recording/assignments.ts';
import { type RecordedStatement, tableOf } from '../recording/records.ts';
import { isStateColumn } from '../recording/word-lists.ts';
import { type Movement, movementsOf as numbersOf } from './movements.ts';

const FREE = /^(?:free|available|vacant|idle|released|refunded)$/i;
const HELD = /^(?:reserved|held|on.?hold|allocated|locked|occupied|claimed)$/i;
const HOLDS = /(?:^|_)(?:hold|reservation|lock|lease|allocation)s?$/;
/** Such as `last_order_id` or `updated_by`. */
const OF_HISTORY = /^(?:last|latest|first|prev|created|updated|changed|modified)/;
const HOLDER = /_(?:by|id)$|holder/;

/** Whether SQL has a name as a whole word. */
export function mentions(text: string, name: string): boolean {
	return text.includes(name) && text.split(/[^\p{L}\p{N}_]+/u).includes(name);
}

/** Whether the name of a column suggests an optimistic lock. */
export function isVersion(name: string): boolean {
	return /version|revision|^rev$/.test(name);
}

/** Returns the numbers that a write moves, and whether it occupies or frees a row. */
export function movementsOf(write: RecordedStatement): readonly Movement[] {
	const direction = occupationOf(write);
	const ofRows = direction === 0 ? [] : [{ write, resource: tableOf(write), direction }];
	return [...numbersOf(write), ...ofRows];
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
