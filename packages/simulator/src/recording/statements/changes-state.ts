import type { RecordedStatement } from '../records.ts';
import { isState, scalarsIn } from '../values.ts';
import { assignedValue } from './assignments.ts';
import { changedBy } from './changed-columns.ts';

/** Whether a write deletes its rows, or gives them another state that is known, also by an upsert. */
export function changesState(write: RecordedStatement): boolean {
	const given = scalarsIn(write.transaction.run?.input);
	const isNewState = (value: unknown): boolean =>
		typeof value === 'string' && isState(value) && !given.includes(value);
	if (write.shape.verb === 'delete') return true;
	return changedBy(write).some((column) => isNewState(assignedValue(write, column)));
}
