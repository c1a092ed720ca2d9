import { assignedValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { identifiersIn, isKeyColumn } from '../recording/identifiers.ts';
import { outermostOf, type RecordedTransaction, writesOf } from '../recording/records.ts';
import { isState } from '../recording/values.ts';

/** A row that has got a new state. */
export interface StateChange {
	readonly id: string;
	readonly state: string;
}

/** Returns the changes of a commit that no response shows, such as an offer to the next one on a waiting list. */
export function unrequestedChanges(transaction: RecordedTransaction): readonly StateChange[] {
	if (transaction.run === undefined) return [];
	const { cause, input } = outermostOf(transaction.run);
	const requested = cause === undefined ? identifiersIn(input) : [];
	return writesOf(transaction).flatMap((write) => {
		const state = write.shape.assigned
			.map((column) => assignedValue(write, column))
			.find((value) => typeof value === 'string' && isState(value));
		const key = bindingsOf(write.statement).find(
			({ role, column }) => role === 'selecting' && isKeyColumn(column),
		);
		const id = write.rows?.[0]?.id ?? key?.value;
		if (state === undefined || id === undefined || requested.includes(String(id))) return [];
		return { id: String(id), state: String(state) };
	});
}
