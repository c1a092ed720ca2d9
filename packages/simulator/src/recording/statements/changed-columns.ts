import type { RecordedStatement } from '../records.ts';
import { assignedValue, returnedValue } from './assignments.ts';
import { concernSameRows } from './identifiers.ts';

/** The columns that a write assigns, without those that a `save` of a whole row leaves as they are. */
export function changedBy(write: RecordedStatement): readonly string[] {
	const { assigned } = write.shape;
	const before = loadedBefore(write);
	const columns = Object.keys(before?.rows?.[0] ?? {});
	if (before === undefined || assigned.length * 2 <= Math.max(columns.length, 4)) return assigned;
	return assigned.filter((column) => {
		const value = assignedValue(write, column);
		return value === undefined || value !== returnedValue(before, column);
	});
}

/** The query that has just read the one row of a write. */
function loadedBefore(write: RecordedStatement): RecordedStatement | undefined {
	const { statements } = write.transaction;
	const last = statements.findLast(
		(one) => one.order < write.order && one.shape.tables.includes(write.shape.target as string),
	);
	const isOfRow = last?.shape.verb === 'select' && last.rows?.length === 1;
	return isOfRow && concernSameRows(write, last) ? last : undefined;
}
