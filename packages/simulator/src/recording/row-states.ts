import { assignedValue, conditionStringsOf, returnedValue } from './assignments.ts';
import { bindingsOf } from './bindings.ts';
import { isKeyColumn, readBefore } from './identifiers.ts';
import type { HandlerRun, RecordedStatement } from './records.ts';
import { isState, isStateColumn } from './values.ts';

/** An update that has given a single row a state. */
export interface StateWrite {
	readonly write: RecordedStatement;
	readonly run: HandlerRun;
	/** The values of the keys that name the row. */
	readonly keys: readonly string[];
	readonly column: string;
	/** `undefined` unless its transaction has read the old state, or its condition allows only one. */
	readonly from: string | undefined;
	readonly to: string;
}

/**
 * Returns the states of each row, the oldest first. An update that names its row by another key begins a separate list.
 *
 * @param writes Those of one table, in the order of their commits.
 */
export function statesByRow(
	writes: readonly RecordedStatement[],
): readonly (readonly StateWrite[])[] {
	const all = writes.flatMap(stateWritesOf);
	return [...Map.groupBy(all, ({ column, keys }) => [column, ...keys].join()).values()];
}

function stateWritesOf(write: RecordedStatement): readonly StateWrite[] {
	const { run } = write.transaction;
	if (run === undefined || write.shape.verb !== 'update' || (write.changes ?? 1) !== 1) return [];
	const keys = bindingsOf(write.statement)
		.filter(({ role, column }) => role === 'selecting' && isKeyColumn(column))
		.map(({ column, value }) => ({ column, value: String(value) }));
	// Beside an `id`, other keys only check its owner.
	const id = keys.find(({ column }) => column === 'id')?.value ?? returnedValue(write, 'id');
	const values = id === undefined ? keys.map(({ value }) => value).sort() : [String(id)];
	if (values.length === 0) return [];
	return write.shape.assigned.filter(isStateColumn).flatMap((column) => {
		const to = assignedValue(write, column);
		if (typeof to !== 'string' || !isState(to)) return [];
		return { write, run, keys: values, column, from: oldStateOf(write, column), to };
	});
}

function oldStateOf(write: RecordedStatement, column: string): string | undefined {
	const read = readBefore(write);
	const seen = read?.rows?.length === 1 ? returnedValue(read, column) : undefined;
	if (typeof seen === 'string') return seen;
	if (!new RegExp(`\\b${column} ?=`).test(write.shape.condition)) return undefined;
	const ofOtherColumns = bindingsOf(write.statement)
		.filter((one) => one.role === 'selecting' && one.column.toLowerCase() !== column)
		.map(({ value }) => value);
	const states = conditionStringsOf(write).filter((text) => !ofOtherColumns.includes(text));
	return states.length === 1 ? states[0] : undefined;
}
