import type { SqlRow } from 'flotilla/engine';

/** Makes `balance_minor` and `balanceMinor` equal. */
export function fieldKeyOf(name: string): string {
	return name.replaceAll('_', '').toLowerCase();
}

/** Notes which fields of decoded rows a handler reads. `select *` returns many that no decision depends on. */
export class UsedColumns {
	readonly #used = new Set<string>();

	/** Turns the fields of rows into accessors. Returns `undefined` if a schema has made them something else than plain data. */
	static watch(decoded: unknown): UsedColumns | undefined {
		const rows: readonly unknown[] = Array.isArray(decoded) ? decoded : [decoded];
		if (rows.length === 0 || !rows.every(isPlainRow)) return undefined;
		const columns = new UsedColumns();
		for (const row of rows) columns.#watch(row);
		return columns;
	}

	/** Returns the values that matter. A field that is no column may have been computed from all of them. */
	valuesOf(row: SqlRow): readonly unknown[] {
		const keys = Object.keys(row).map(fieldKeyOf);
		const isDerived = [...this.#used].some((key) => !keys.includes(key));
		return Object.values(row).filter(
			(_, index) => isDerived || this.#used.has(keys[index] as string),
		);
	}

	#watch(row: object): void {
		for (const [name, given] of Object.entries(row)) {
			let value = given;
			Object.defineProperty(row, name, {
				get: () => {
					this.#used.add(fieldKeyOf(name));
					return value;
				},
				set: (next) => {
					value = next;
				},
			});
		}
	}
}

function isPlainRow(row: unknown): row is object {
	if (!(row instanceof Object) || Object.getPrototypeOf(row) !== Object.prototype) return false;
	return Object.values(Object.getOwnPropertyDescriptors(row)).every(
		({ configurable, writable }) => configurable && writable,
	);
}
