import { assignedValue } from './assignments.ts';
import { changedBy } from './changed-columns.ts';
import type { RecordedStatement } from './records.ts';
import { isStateColumn } from './values.ts';

/** Whether a write deletes its rows, or gives them another state that is known, also by an upsert. */
export function changesState(write: RecordedStatement): boolean {
	const isSet = (column: string): boolean => typeof assignedValue(write, column) === 'string';
	return write.shape.verb === 'delete' || changedBy(write).filter(isStateColumn).some(isSet);
}
