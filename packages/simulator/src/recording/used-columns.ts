import type { SqlRow } from 'flotilla/engine';
import { isWatchable, watchFields } from './watch-fields.ts';

/** Makes `balance_minor` and `balanceMinor` equal. */
export function fieldKeyOf(name: string): string {
	return name.replaceAll('_', '').toLowerCase();
}

/** Notes which fields of decoded rows a handler reads. `select *` returns many that no decision depends on. */
export class UsedColumns {
	/** The number of reads of each field, in all rows together. */
	readonly #reads = new Map<string, number>();
	/** The row or the list; `undefined` once a step has returned it. */
	#original: unknown;
	#fields: readonly string[] = [];
	#usesAll = false;

	/** Turns the fields of rows into accessors. Returns `undefined` if the schema may have combined columns. */
	static watch(schema: unknown, decoded: unknown): UsedColumns | undefined {
		const fields = fieldsOf(schema);
		return fields && UsedColumns.#watch(fields, decoded);
	}

	/** Does the same for the result of a query library. Returns `undefined` unless each field is named after a column of `row`. */
	static watchResult(row: SqlRow, result: unknown): UsedColumns | undefined {
		const columns = Object.keys(row).map(fieldKeyOf);
		const fields = Object.keys([result].flat()[0] ?? {});
		const isPlain = fields.every((name) => columns.includes(fieldKeyOf(name)));
		return isPlain ? UsedColumns.#watch(fields, result) : undefined;
	}

	static #watch(fields: readonly string[], decoded: unknown): UsedColumns | undefined {
		const rows = [decoded].flat();
		if (rows.length === 0 || !rows.every(isWatchable)) return undefined;
		const columns = new UsedColumns();
		columns.#original = decoded;
		columns.#fields = fields;
		const note = (name: string): void => {
			if (columns.#original !== undefined) columns.#count(name, 1);
		};
		for (const row of rows) watchFields(row, note);
		// An optional field is absent for a null, so no accessor sees that the handler checks it.
		for (const name of fields) {
			if (!rows.every((row) => name in row)) columns.#count(name, Infinity);
		}
		return columns;
	}

	watches(value: unknown): boolean {
		return value !== undefined && value === this.#original;
	}

	/** Ignores further reads of the original rows. */
	leave(): void {
		this.#original = undefined;
	}

	/** Also watches a copy of the rows. If a schema has renamed their fields, every column counts. */
	follow(copy: unknown): void {
		for (const row of [copy].flat()) {
			if (isWatchable(row) && Object.keys(row).every((name) => this.#fields.includes(name)))
				watchFields(row, (name) => this.#count(name, 1));
			else this.#usesAll = true;
		}
	}

	has(column: string): boolean {
		return this.#usesAll || this.#reads.has(fieldKeyOf(column));
	}

	/**
	 * Returns the values of the used columns.
	 *
	 * @param harmless The number of reads of a field that are no use of it.
	 */
	valuesOf(row: SqlRow, harmless?: ReadonlyMap<string, number>): readonly unknown[] {
		const isUsed = (key: string): boolean =>
			this.#usesAll || (this.#reads.get(key) ?? 0) > (harmless?.get(key) ?? 0);
		return Object.entries(row)
			.filter(([name]) => isUsed(fieldKeyOf(name)))
			.map(([, value]) => value);
	}

	#count(name: string, reads: number): void {
		const key = fieldKeyOf(name);
		this.#reads.set(key, (this.#reads.get(key) ?? 0) + reads);
	}
}

/** The fields of an object of Zod or Valibot, unless it is transformed as a whole. */
function fieldsOf(schema: unknown): readonly string[] | undefined {
	const { type, pipe, shape, entries = shape } = schema as Readonly<Record<string, unknown>>;
	const isPlain = type === 'object' && !Array.isArray(pipe);
	return isPlain && entries ? Object.keys(entries) : undefined;
}
