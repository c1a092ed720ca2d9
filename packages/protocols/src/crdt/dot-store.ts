// One delta-state CRDT, from which `data-types.ts` makes all others: a map from paths to values, in which a write
// replaces exactly the writes that it has seen. Almeida, Shoker and Baquero, "Delta State Replicated Data Types" (2018):
// a DotFun with its causal context. Unlike there, nested maps are flattened into paths, so merging needs no types.
//
// Invariants: `merge` is commutative, associative and idempotent; equal states have equal JSON; a removal leaves no
// tombstone. A writer must not use a dot twice, so it stores each change before it sends it.
import { compareDots, type Dot, type Dots, includes, joined, nextDot } from './dots.ts';

/** The place of a value: the keys from the outermost map inwards. */
export type CrdtPath = readonly string[];

/** A write that no other has replaced. */
export interface CrdtEntry {
	readonly dot: Dot;
	readonly path: CrdtPath;
	/** The value as JSON. */
	readonly json: string;
	/** Higher than that of the writes which it has replaced: a Lamport clock. */
	readonly rank: number;
}

/** A state, or a difference between states: both merge alike, in any order and any number of times. */
export interface CrdtState {
	/** Sorted by their dots. */
	readonly entries: readonly CrdtEntry[];
	/** All known writes. One that has no entry was replaced or removed. */
	readonly known: Dots;
}

/** The operations on states. None changes its arguments. */
export interface DotStore {
	readonly empty: CrdtState;
	/** Returns the entries at a path and below it. */
	under(state: CrdtState, path: CrdtPath): readonly CrdtEntry[];
	/** Returns the difference that replaces all at a path and below it by a value, or by nothing. */
	write(
		state: CrdtState,
		write: { readonly writer: string; readonly path: CrdtPath; readonly json: string | undefined },
	): CrdtState;
	/** Returns the least state that includes both. */
	merge(a: CrdtState, b: CrdtState): CrdtState;
	/** Whether parsed JSON has the shape of a state. */
	isState(value: unknown): value is CrdtState;
}

/** The CRDT below `counter`, `set`, `register` and `mapOf`. */
export const dotStore: DotStore = {
	empty: { entries: [], known: [] },

	under: ({ entries }, path) =>
		entries.filter((entry) => path.every((key, at) => entry.path[at] === key)),

	write(state, { writer, path, json }) {
		const replaced = dotStore.under(state, path);
		const rank = replaced.reduce((most, entry) => Math.max(most, entry.rank), 0) + 1;
		const entries =
			json === undefined ? [] : [{ dot: nextDot(state.known, writer), path, json, rank }];
		return { entries, known: joined([...replaced, ...entries].map(({ dot }) => [...dot, dot[1]])) };
	},

	merge(a, b) {
		const entries = [
			...a.entries.filter(({ dot }) => !includes(b.known, dot)),
			...b.entries.filter(({ dot }) => !includes(a.known, dot)),
			...inBoth(a, b),
		];
		return { entries: entries.sort(byDot), known: joined([...a.known, ...b.known]) };
	},

	isState(value): value is CrdtState {
		const { entries, known } = (value ?? {}) as Partial<CrdtState>;
		if (!Array.isArray(known) || !known.every((range) => isNumbered(range, 3))) return false;
		return Array.isArray(entries) && entries.every(isEntry);
	},
};

/** Compares whole entries: if a writer has used a dot twice, as after a restored backup, the replicas still converge. */
function inBoth(a: CrdtState, b: CrdtState): readonly CrdtEntry[] {
	const others = new Set(b.entries.map((entry) => JSON.stringify(entry)));
	return a.entries.filter(
		(entry) => includes(b.known, entry.dot) && others.has(JSON.stringify(entry)),
	);
}

function byDot(a: CrdtEntry, b: CrdtEntry): number {
	return compareDots(a.dot, b.dot);
}

function isEntry(value: unknown): boolean {
	const { dot, path, json, rank } = (value ?? {}) as Partial<CrdtEntry>;
	const isPath = Array.isArray(path) && path.every((key) => typeof key === 'string');
	return isPath && isNumbered(dot, 2) && typeof json === 'string' && Number.isSafeInteger(rank);
}

/** Whether it is a writer with numbers behind it. */
function isNumbered(value: unknown, length: number): boolean {
	if (!Array.isArray(value) || value.length !== length) return false;
	return typeof value[0] === 'string' && value.slice(1).every(Number.isSafeInteger);
}
