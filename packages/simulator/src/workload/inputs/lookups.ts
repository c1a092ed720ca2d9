import { type RecordedStatement, rootOf } from '../../recording/records.ts';
import { bindingsOf } from '../../recording/statements/bindings.ts';
import { fieldKeyOf } from '../../recording/statements/known-table.ts';
import { fieldsWith } from '../entity.ts';

/**
 * Learns from the SQL of an app which values a field of an input needs, whatever its name. If a call with
 * `{ sponsor: 'x' }` leads to `where owner = 'x'` and finds no row, later calls should use a value of that column.
 */
export class Lookups {
	/** By column: the strings that were written to it, or read from it. */
	readonly #values = new Map<string, Set<string>>();
	/** By operation and field: the columns in which its value was missing. */
	readonly #columns = new Map<string, Set<string>>();

	/** Takes a statement of the app with its result. */
	returned(recorded: RecordedStatement): void {
		const { rows = [], changes, shape } = recorded;
		const hasFoundNothing = rows.length === 0 && (shape.verb === 'select' || changes === 0);
		if (hasFoundNothing) this.#missed(recorded);
		else this.#found(recorded);
	}

	/** Whether a value would have been found where an earlier value of a field was missing. */
	wouldFind(address: string, field: string, value: unknown): boolean {
		const columns = this.#columns.get(`${address} ${field}`);
		if (columns === undefined || typeof value !== 'string') return false;
		return columns.values().some((column) => this.#values.get(column)?.has(value));
	}

	#missed({ statement, shape, transaction }: RecordedStatement): void {
		if (transaction.run === undefined) return;
		const { address, input } = rootOf(transaction.run);
		for (const { role, column, value } of bindingsOf(statement)) {
			if (role !== 'selecting' || column === '' || typeof value !== 'string') continue;
			const [field, other] = new Set(fieldsWith(value, input));
			// With the same value in two fields, either may be the one that was looked up.
			if (field === undefined || other !== undefined) continue;
			const columns = this.#columns.getOrInsertComputed(`${address} ${field}`, () => new Set());
			for (const table of shape.tables) {
				columns.add(columnKeyOf(transaction.database, table, column));
				columns.add(columnKeyOf(transaction.database, table, UNNAMED));
			}
		}
	}

	#found({ statement, shape, rows = [], transaction }: RecordedStatement): void {
		const add = (table: string, column: string, value: unknown): void => {
			if (typeof value !== 'string') return;
			const key = columnKeyOf(transaction.database, table, column);
			this.#values.getOrInsertComputed(key, () => new Set()).add(value);
		};
		if (shape.target !== undefined) {
			for (const { role, column, value } of bindingsOf(statement))
				if (role !== 'selecting') add(shape.target, column, value);
		}
		const [table, joined] = shape.tables;
		if (table === undefined || joined !== undefined) return;
		for (const row of rows) for (const column in row) add(table, column, row[column]);
	}
}

/** Stands for all columns of an insert that names none. */
const UNNAMED = '';

export function columnKeyOf(database: string, table: string, column: string): string {
	return `${database} ${table} ${fieldKeyOf(column)}`;
}
