import { inspect } from 'node:util';
import type { SqlRow } from 'flotilla/engine';

/** Makes `balance_minor` and `balanceMinor` equal. */
export function fieldKeyOf(name: string): string {
	return name.replaceAll('_', '').toLowerCase();
}

/** Notes which fields of decoded rows a handler reads. `select *` returns many that no decision depends on. */
export class UsedColumns {
	readonly #used = new Set<string>();

	/** Turns the fields of rows into accessors. Returns `undefined` if the schema may have combined columns. */
	static watch(schema: unknown, decoded: unknown): UsedColumns | undefined {
		const rows: readonly unknown[] = Array.isArray(decoded) ? decoded : [decoded];
		const fields = fieldsOf(schema);
		if (fields === undefined || rows.length === 0 || !rows.every(isPlainRow)) return undefined;
		const columns = new UsedColumns();
		for (const row of rows) columns.#watch(row);
		// An optional field is absent for a null, so no accessor sees that the handler checks it.
		for (const name of fields) {
			if (!rows.every((row) => name in row)) columns.#used.add(fieldKeyOf(name));
		}
		return columns;
	}

	/** Returns the values of the used columns. */
	valuesOf(row: SqlRow): readonly unknown[] {
		return Object.entries(row)
			.filter(([name]) => this.#used.has(fieldKeyOf(name)))
			.map(([, value]) => value);
	}

	#watch(row: object): void {
		Object.defineProperty(row, inspect.custom, { value: () => ({ ...row }) });
		for (const [name, given] of Object.entries(row)) {
			let value = given;
			Object.defineProperty(row, name, {
				get: () => {
					this.#used.add(fieldKeyOf(name));
					return value;
				},
				set: (next) => {
					if (Object.isFrozen(row))
						throw new TypeError(`Cannot assign to read only property '${name}'`);
					value = next;
				},
			});
		}
	}
}

/** The fields of an object of Zod or Valibot, unless it is transformed as a whole. */
function fieldsOf(schema: unknown): readonly string[] | undefined {
	const { type, pipe, shape, entries = shape } = schema as Readonly<Record<string, unknown>>;
	const isPlain = type === 'object' && !Array.isArray(pipe);
	return isPlain && entries ? Object.keys(entries) : undefined;
}

function isPlainRow(row: unknown): row is object {
	if (!(row instanceof Object) || Object.getPrototypeOf(row) !== Object.prototype) return false;
	return (
		Object.isExtensible(row) &&
		Object.values(Object.getOwnPropertyDescriptors(row)).every(
			({ configurable, writable }) => configurable && writable,
		)
	);
}
