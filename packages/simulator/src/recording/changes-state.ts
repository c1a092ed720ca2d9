import { assignedValue } from './assignments.ts';
import type { RecordedStatement } from './records.ts';
import { isStateColumn } from './values.ts';

/** Whether a write deletes its rows, or gives them a state that is known. */
export function changesState(write: RecordedStatement): boolean {
	const { verb, assigned } = write.shape;
	const isSet = (column: string): boolean => typeof assignedValue(write, column) === 'string';
	return verb === 'delete' || (verb === 'update' && assigned.filter(isStateColumn).some(isSet));
}
