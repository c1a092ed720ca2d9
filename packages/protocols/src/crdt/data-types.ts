import type { CrdtEntry, CrdtPath } from './dot-store.ts';

/** The replica that a data type reads and writes. */
export interface CrdtReplica {
	/** A name that no other replica has. */
	readonly writer: string;
	under(path: CrdtPath): readonly CrdtEntry[];
	/** Applies a write at once, and resolves when it is stored. `undefined` removes. */
	write(path: CrdtPath, json: string | undefined): Promise<void>;
}

/** A data type whose replicas take writes on their own, and agree once they have the same ones. */
export interface Crdt<Handle> {
	/** Such as `map of counter`. */
	readonly name: string;
	/** Returns the value at a path. The next key of its entries is that of a map, or empty. */
	open(replica: CrdtReplica, path: CrdtPath): Handle;
}

/** A whole number, at first 0. Concurrent changes add up. */
export interface CrdtCounter {
	get(): number;
	/** @param amount A safe integer, which may be negative. Otherwise it rejects with a `TypeError`. */
	add(amount: number): Promise<void>;
}

/** A set of strings. Adding wins over a concurrent removal. */
export interface CrdtSet {
	/** Returns the elements, sorted. */
	get(): string[];
	has(element: string): boolean;
	add(element: string): Promise<void>;
	remove(element: string): Promise<void>;
}

/** A JSON value, at first `undefined`. All replicas keep the same one of concurrent writes; no clock decides. */
export interface CrdtRegister<T> {
	get(): T | undefined;
	/** Rejects with a `TypeError` if the value has no JSON. */
	set(value: T): Promise<void>;
}

/** Values of one type by string keys. */
export interface CrdtMap<Handle> {
	/** Returns the keys that were written and not removed, sorted. */
	keys(): string[];
	at(key: string): Handle;
	/** Removes the writes that this replica has seen. A concurrent `add` to a counter keeps the whole share of its replica. */
	remove(key: string): Promise<void>;
}

/** Each replica writes only its own share of the sum. */
export const counter: Crdt<CrdtCounter> = {
	name: 'counter',
	open: (replica, path) => ({
		get() {
			// An older share stays beside the newest while the difference between them is missing.
			const shares = Map.groupBy(replica.under([...path, '']), ({ dot }) => dot[0]);
			return [...shares.values()].reduce((sum, share) => sum + Number(share.at(-1)?.json), 0);
		},
		async add(amount) {
			const own = [...path, '', replica.writer];
			const share = Number(replica.under(own).at(-1)?.json ?? 0) + amount;
			if (!Number.isSafeInteger(amount) || !Number.isSafeInteger(share)) {
				throw new TypeError(`A counter holds a safe integer, so it cannot add ${amount}.`);
			}
			await replica.write(own, String(share));
		},
	}),
};

/** An observed-remove set of strings. */
export const set: Crdt<CrdtSet> = {
	name: 'set',
	open: (replica, path) => ({
		get: () => keysUnder(replica, [...path, '']),
		has: (element) => replica.under([...path, '', checked(element)]).length > 0,
		add: async (element) => replica.write([...path, '', checked(element)], 'true'),
		remove: async (element) => replica.write([...path, '', checked(element)], undefined),
	}),
};

/** A register of a JSON value: `register<number>()`. */
export function register<T>(): Crdt<CrdtRegister<T>> {
	return {
		name: 'register',
		open: (replica, path) => ({
			get() {
				// The sort is stable, so the dots decide between equal ranks.
				const winner = replica
					.under([...path, ''])
					.toSorted((a, b) => a.rank - b.rank)
					.at(-1);
				return winner && JSON.parse(winner.json);
			},
			async set(value) {
				const json = JSON.stringify(value);
				if (json === undefined)
					throw new TypeError(`A register holds JSON, unlike ${typeof value}.`);
				await replica.write([...path, ''], json);
			},
		}),
	};
}

/** An observed-remove map of another type, which may be a map too: `mapOf(counter)`. */
export function mapOf<Handle>(values: Crdt<Handle>): Crdt<CrdtMap<Handle>> {
	return {
		name: `map of ${values.name}`,
		open: (replica, path) => ({
			keys: () => keysUnder(replica, path),
			at: (key) => values.open(replica, [...path, checked(key)]),
			remove: async (key) => replica.write([...path, checked(key)], undefined),
		}),
	};
}

function keysUnder(replica: CrdtReplica, path: CrdtPath): string[] {
	return [...new Set(replica.under(path).map((entry) => entry.path[path.length] ?? ''))].sort();
}

function checked(key: string): string {
	if (typeof key === 'string') return key;
	throw new TypeError(`Keys and elements of CRDTs are strings, unlike ${typeof key}.`);
}
