import { textOf } from '../recording/recording.ts';
import type { Execution, Reply } from './reference-run.ts';
import { columnsOf, type RowChange } from './tables.ts';

/**
 * An outcome in a form that can be compared: for each field, its values as text. It ignores which row has which value, and
 * their order. So it is the same if a ledger has its entries in another order, or an allocation has picked another free seat.
 */
export type Facts = ReadonlyMap<string, string>;

/** Unlike a time, which two columns may share by chance. */
const RANDOM_ID = /^(?=.*[a-z])[\w-]{16,}$/i;

/** Ends the name of a fact about the times in a field. */
const DEADLINES = ' from now';
/** Times count in steps that are far longer than an execution. No round delay ends near the end of a step. */
const STEP = { ms: 600_000, offsetMs: 133_000 };
const DEADLINE_MAX_MS = 10 * 365 * 86_400_000;

/** One value of a row or a response. */
export interface Cell {
	readonly field: string;
	readonly value: unknown;
}

/** The facts of the rows that an execution has changed. */
export function factsOfEffect({ changes, originMs }: Execution): Facts {
	return new Map([...factsOfRows(changes), ...deadlinesIn(cellsOf(changes), originMs)]);
}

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
	return new Map([...texts.filter(([, text]) => text !== ''), ...sharedIdsIn(cellsOf(changes))]);
}

/** The values that some changes have written. */
export function cellsOf(changes: readonly RowChange[]): readonly Cell[] {
	return changes.flatMap((change) =>
		columnsOf(change).map((column) => ({
			field: `${change.table}.${column}`,
			value: change.after?.[column],
		})),
	);
}

/** A time differs in each execution, but its distance from the clock does not. Lists those that lie ahead. */
function deadlinesIn(
	cells: readonly Cell[],
	originMs: number,
): readonly (readonly [string, string])[] {
	const deadlines = cells.flatMap(({ field, value }) =>
		readingsOf(value)
			.map((ms) => ms - originMs + STEP.offsetMs)
			.filter((ms) => ms >= STEP.ms && ms < DEADLINE_MAX_MS)
			.map((ms) => ({ field, steps: Math.floor(ms / STEP.ms) })),
	);
	return [...Map.groupBy(deadlines, ({ field }) => field)].map(([field, own]) => [
		field + DEADLINES,
		own
			.map(({ steps }) => steps)
			.sort()
			.join(),
	]);
}

/** The times that a value may stand for, in milliseconds since 1970. */
function readingsOf(value: unknown): readonly number[] {
	if (typeof value === 'number') return [value, value * 1_000];
	const [text] = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d/.exec(textOf(value)) ?? [];
	return text === undefined ? [] : [Date.parse(`${text.replace(' ', 'T')}Z`)];
}

/** Random ids differ in each execution, but the fields that share one do not. Counts the ids of each such set of fields. */
export function sharedIdsIn(cells: readonly Cell[]): readonly (readonly [string, string])[] {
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

/**
 * For each path in a response, without the indexes of lists: its values.
 *
 * @param originMs Without it, times that vary are left out.
 */
export function factsOfReply(
	operation: string,
	{ status, code, value }: Reply,
	originMs?: number,
): Facts {
	const cells = leavesOf({ status, code, value }).map((leaf) => ({
		field: `${operation} ${fieldOf(leaf.path)}`,
		value: leaf.value,
	}));
	const values = [...Map.groupBy(cells, ({ field }) => field)].map(
		([field, own]) =>
			[
				field,
				own
					.map((cell) => textOf(cell.value))
					.sort()
					.join(),
			] as const,
	);
	return new Map([...values, ...(originMs === undefined ? [] : deadlinesIn(cells, originMs))]);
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

	/** Takes the outcomes of one schedule in three variants. A field is volatile if no two of them agree on it, and a deadline unless all do. */
	learn(variants: readonly Facts[]): void {
		for (const field of new Set(variants.flatMap((facts) => [...facts.keys()]))) {
			const { size } = new Set(variants.map((facts) => facts.get(field)));
			if (field.endsWith(DEADLINES) ? size > 1 : size === variants.length) this.#fields.add(field);
		}
	}

	/** The fields for which none of the references has the same values. */
	unexplained(facts: Facts, references: readonly Facts[]): readonly string[] {
		const fields = new Set([facts, ...references].flatMap((one) => [...one.keys()]));
		return [...fields]
			.filter(
				(field) =>
					!this.has(field) && references.every((one) => one.get(field) !== facts.get(field)),
			)
			.map((field) => field.replace(DEADLINES, ''));
	}

	areEqual(left: Facts, right: Facts): boolean {
		return this.unexplained(left, [right]).length === 0;
	}
}
