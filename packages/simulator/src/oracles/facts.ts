import { textOf } from '../recording/recording.ts';
import type { Reply } from './reference-run.ts';
import { columnsOf, type RowChange } from './tables.ts';

/**
 * An outcome in a form that can be compared: for each field, its values as text. It ignores which row has which value, and
 * their order. So it is the same if a ledger has its entries in another order, or an allocation has picked another free seat.
 */
export type Facts = ReadonlyMap<string, string>;

/** Unlike a time, which two columns may share by chance. */
const RANDOM_ID = /^(?=.*[a-z])[\w-]{16,}$/i;

/** For each `SERVICE.TABLE.COLUMN`, the values that it has gained and lost. For each table, the growth of its rows. */
export function factsOfRows(changes: readonly RowChange[]): Facts {
	const fields = new Map<string, Map<string, number>>();
	const count = (field: string, value: unknown, by: number): void => {
		if (value === undefined) return;
		const counts = fields.getOrInsertComputed(field, () => new Map());
		counts.set(textOf(value), (counts.get(textOf(value)) ?? 0) + by);
	};
	for (const change of changes) {
		const { table, before, after } = change;
		count(table, 'rows', Number(after !== undefined) - Number(before !== undefined));
		for (const column of columnsOf(change)) {
			count(`${table}.${column}`, before?.[column], -1);
			count(`${table}.${column}`, after?.[column], 1);
		}
	}
	const texts = [...fields].map(([field, counts]) => {
		const net = [...counts].filter(([, times]) => times !== 0);
		return [field, net.map(String).sort().join()] as const;
	});
	return new Map([...texts.filter(([, text]) => text !== ''), ...sharedIdsIn(changes)]);
}

/** Random ids differ in each execution, but the columns that share one do not. Counts the ids of each such set of columns. */
function sharedIdsIn(changes: readonly RowChange[]): readonly (readonly [string, string])[] {
	const cells = changes.flatMap((change) =>
		columnsOf(change).map((column) => ({
			field: `${change.table}.${column}`,
			value: change.after?.[column],
		})),
	);
	const ids = cells.filter(({ value }) => typeof value === 'string' && RANDOM_ID.test(value));
	const sets = [...Map.groupBy(ids, ({ value }) => value).values()]
		.map((own) => [...new Set(own.map(({ field }) => field))].sort())
		.filter(({ length }) => length > 1);
	return [...Map.groupBy(sets, (set) => set.join(' = '))].map(([name, { length }]) => [
		name,
		String(length),
	]);
}

/** The fields that some changes have written. */
export function fieldsOf(changes: readonly RowChange[]): readonly string[] {
	return changes.flatMap((change) => columnsOf(change).map((name) => `${change.table}.${name}`));
}

/** For each path in a response, without the indexes of lists: its values. */
export function factsOfReply(operation: string, { status, code, value }: Reply): Facts {
	const leaves = leavesOf({ status, code, value });
	const byPath = Map.groupBy(leaves, ({ path }) => `${operation} ${fieldOf(path)}`);
	return new Map(
		[...byPath].map(([field, own]) => [
			field,
			own
				.map((leaf) => textOf(leaf.value))
				.sort()
				.join(),
		]),
	);
}

export interface Leaf {
	readonly path: readonly string[];
	readonly value: unknown;
}

export function leavesOf(value: unknown, path: readonly string[] = []): readonly Leaf[] {
	if (value === undefined) return [];
	const isPlain = typeof value === 'object' && value !== null;
	if (!isPlain || ArrayBuffer.isView(value) || 'toJSON' in value) return [{ path, value }];
	return Object.entries(value).flatMap(([key, member]) => leavesOf(member, [...path, key]));
}

/** The same for all items of a list. */
export function fieldOf(path: readonly string[]): string {
	return path.filter((key) => !/^\d+$/.test(key)).join('.');
}

/** Knows the fields that hold times, random values or generated ids, and compares facts without them. */
export class VolatileFields {
	readonly #fields = new Set<string>();

	has(field: string): boolean {
		return this.#fields.has(field);
	}

	/** Takes the outcomes of one schedule in three variants. A field is volatile if no two of them agree on it. */
	learn(variants: readonly Facts[]): void {
		for (const field of variants[0]?.keys() ?? []) {
			const values = new Set(variants.map((facts) => facts.get(field)));
			if (values.size === variants.length) this.#fields.add(field);
		}
	}

	/** The fields for which none of the references has the same values. */
	unexplained(facts: Facts, references: readonly Facts[]): readonly string[] {
		const fields = new Set([facts, ...references].flatMap((one) => [...one.keys()]));
		return [...fields].filter(
			(field) => !this.has(field) && references.every((one) => one.get(field) !== facts.get(field)),
		);
	}

	areEqual(left: Facts, right: Facts): boolean {
		return this.unexplained(left, [right]).length === 0;
	}
}
