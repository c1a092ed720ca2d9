/** A map is replaced after this many deletions for each entry that it holds, so copying costs little for each. */
const deletionsPerEntry = 4;
const deletionsMin = 64;

/**
 * Work in progress, by key or as a set, in the order of arrival. Use it instead of a long-lived `Map` or `Set`
 * that gains and loses an entry for each request.
 *
 * V8 gives a `Map` a new hash table whenever it has grown, shrunk or collected enough holes. A replaced table keeps
 * its entries, and points to its successor. Once one table is in the old generation, it therefore keeps all later
 * ones alive until the next full collection, and every finished request in them is promoted. This collection
 * regularly moves to a new `Map`, which ends that chain.
 */
export class InFlight<Key, Value = Key> {
	#entries = new Map<Key, Value>();
	#deletions = 0;

	get size(): number {
		return this.#entries.size;
	}

	/** The value that arrived first; `undefined` if there is none. */
	get oldest(): Value | undefined {
		return this.#entries.values().next().value;
	}

	/** The key of `oldest`. */
	get oldestKey(): Key | undefined {
		return this.#entries.keys().next().value;
	}

	has(key: Key): boolean {
		return this.#entries.has(key);
	}

	get(key: Key): Value | undefined {
		return this.#entries.get(key);
	}

	set(key: Key, value: Value): void {
		this.#entries.set(key, value);
	}

	/** Adds a member of a set, which is its own key. */
	add(member: Key & Value): void {
		this.#entries.set(member, member);
	}

	/** @returns Whether the key was there. */
	delete(key: Key): boolean {
		if (!this.#entries.delete(key)) return false;
		if (++this.#deletions >= deletionsMin + deletionsPerEntry * this.#entries.size) this.#move();
		return true;
	}

	clear(): void {
		this.#entries = new Map();
		this.#deletions = 0;
	}

	/** A copy, oldest first. Later changes do not show in it. */
	values(): Value[] {
		return [...this.#entries.values()];
	}

	/** A copy, like `values`. */
	keys(): Key[] {
		return [...this.#entries.keys()];
	}

	#move(): void {
		this.#entries = new Map(this.#entries);
		this.#deletions = 0;
	}
}
