import { assignedValue } from './assignments.ts';
import { bindingsOf } from './bindings.ts';
import { isKeyColumn } from './identifiers.ts';
import type { HandlerRun, RecordedStatement } from './records.ts';
import { isState, isStateColumn } from './values.ts';

/** The writes that have created a row and changed its state. An update that names it by another key has a separate history. */
export interface RowHistory {
	readonly keys: readonly Cell[];
	/** Absent for a row of a migration, and if the insert neither gives nor returns the keys. */
	readonly creation: RecordedStatement | undefined;
	/** The oldest first. */
	readonly changes: StateWrite[];
}

export interface StateWrite {
	readonly write: RecordedStatement;
	readonly run: HandlerRun;
	readonly column: string;
	readonly state: string;
}

interface Cell {
	/** Empty in an insert that does not name its columns. */
	readonly column: string;
	readonly value: unknown;
}

/** @param writes Those of one table, in the order of their commits. */
export function historiesOf(writes: readonly RecordedStatement[]): readonly RowHistory[] {
	const inserts = new Map<string, RecordedStatement[]>();
	const histories = new Map<string, RowHistory>();
	for (const write of writes) {
		for (const { value } of insertedBy(write))
			inserts.getOrInsertComputed(String(value), () => []).push(write);
		const change = stateWriteOf(write);
		if (change === undefined) continue;
		for (const keys of rowsOf(write)) {
			const creation = inserts.get(String(keys[0]?.value))?.findLast((one) => creates(one, keys));
			const name = [
				creation?.order,
				change.column,
				...keys.map(({ value }) => value).sort(),
			].join();
			histories
				.getOrInsertComputed(name, () => ({ keys, creation, changes: [] }))
				.changes.push(change);
		}
	}
	return [...histories.values()];
}

/** Returns the state that an update of a handler sets, if it sets one. */
export function stateWriteOf(write: RecordedStatement): StateWrite | undefined {
	const { run } = write.transaction;
	if (run === undefined || write.shape.verb !== 'update') return undefined;
	for (const column of write.shape.assigned.filter(isStateColumn)) {
		const state = assignedValue(write, column);
		if (typeof state === 'string' && isState(state)) return { write, run, column, state };
	}
	return undefined;
}

/** The keys of each row that an update has changed, as far as it shows them. */
function rowsOf({
	statement,
	rows = [],
	changes = 1,
}: RecordedStatement): readonly (readonly Cell[])[] {
	if (rows[0]?.id !== undefined) return rows.map(({ id }) => [{ column: 'id', value: id }]);
	const keys = bindingsOf(statement).filter(
		({ role, column }) => role === 'selecting' && isKeyColumn(column),
	);
	// Beside an `id`, other keys only check its owner.
	const ids = keys.filter(({ column }) => column === 'id');
	if (ids.length > 0) return ids.length === changes ? ids.map((id) => [id]) : [];
	return keys.length > 0 && changes === 1 ? [keys] : [];
}

function insertedBy({ shape, statement, rows = [] }: RecordedStatement): readonly Cell[] {
	if (shape.verb !== 'insert') return [];
	const returned = rows.flatMap(Object.entries).map(([column, value]) => ({ column, value }));
	// Numbers are often equal by chance, and a key usually comes first.
	const given = bindingsOf(statement).filter(
		({ column, value }, index) => column !== '' || index === 0 || typeof value === 'string',
	);
	return [...given, ...returned].filter(({ column }) => column === '' || isKeyColumn(column));
}

/** Whether an insert has given or returned all of some keys. */
export function creates(insert: RecordedStatement, keys: readonly Cell[]): boolean {
	const cells = insertedBy(insert);
	return keys.every((key) =>
		cells.some(
			({ column, value }) =>
				['', key.column].includes(column) && String(value) === String(key.value),
		),
	);
}
