import type { SqlRow } from 'flotilla/engine';
import { isWatchable, watchFields } from './watch-fields.ts';

/** Makes `balance_minor` and `balanceMinor` equal. */
export function fieldKeyOf(name: string): string {
	return name.replaceAll('_', '').toLowerCase();
}

/** Notes which fields of decoded rows a handler reads. `select *` returns many that no decision depends on. */
export class UsedColumns {
	readonly #used = new Set<string>();
	readonly #usedLate = new Set<string>();

	/**
	 * Turns the fields of rows into accessors. Returns `undefined` if the schema may have combined columns.
	 *
	 * @param hasReturned Whether the handler that has sent the query has returned.
	 */
	static watch(
		schema: unknown,
		decoded: unknown,
		hasReturned = (): boolean => false,
	): UsedColumns | undefined {
		const rows: readonly unknown[] = Array.isArray(decoded) ? decoded : [decoded];
		const fields = fieldsOf(schema);
		if (fields === undefined || rows.length === 0 || !rows.every(isWatchable)) return undefined;
		const columns = new UsedColumns();
		const note = (name: string) =>
			(hasReturned() ? columns.#usedLate : columns.#used).add(fieldKeyOf(name));
		for (const row of rows) watchFields(row, note);
		// An optional field is absent for a null, so no accessor sees that the handler checks it.
		for (const name of fields) {
			if (!rows.every((row) => name in row)) columns.#used.add(fieldKeyOf(name));
		}
		return columns;
	}

	has(column: string): boolean {
		return this.hasBeforeReturn(column) || this.#usedLate.has(fieldKeyOf(column));
	}

	/** Afterwards the platform reads all fields of a result, to store it or to send it. */
	hasBeforeReturn(column: string): boolean {
		return this.#used.has(fieldKeyOf(column));
	}

	/** Returns the values of the used columns. */
	valuesOf(row: SqlRow): readonly unknown[] {
		return Object.entries(row)
			.filter(([name]) => this.has(name))
			.map(([, value]) => value);
	}
}

/** The fields of an object of Zod or Valibot, unless it is transformed as a whole. */
function fieldsOf(schema: unknown): readonly string[] | undefined {
	const { type, pipe, shape, entries = shape } = schema as Readonly<Record<string, unknown>>;
	const isPlain = type === 'object' && !Array.isArray(pipe);
	return isPlain && entries ? Object.keys(entries) : undefined;
}
