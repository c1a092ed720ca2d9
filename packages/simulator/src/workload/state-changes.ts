import { outermostOf, type RecordedTransaction, writesOf } from '../recording/records.ts';
import { assignedValue } from '../recording/statements/assignments.ts';
import { bindingsOf } from '../recording/statements/bindings.ts';
import { isState } from '../recording/values.ts';
import { identifiersIn, isKeyColumn } from '../story/word-lists.ts';
import type { Scalar } from './entity.ts';
import { type Field, wordsOf } from './inputs/names.ts';

/** A row that has got a new state. */
export interface StateChange {
	readonly field: Field;
	readonly id: Scalar;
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
		const name = write.rows?.[0]?.id === undefined ? (key?.column as string) : 'id';
		const field = { name, topic: wordsOf(write.shape.target as string) };
		return { field, id: typeof id === 'number' ? id : String(id), state: String(state) };
	});
}
