/** Caches the result of a pure function for as long as its argument lives. */
export function memoized<K extends object, V>(compute: (key: K) => V): (key: K) => V {
	const results = new WeakMap<K, V>();
	return (key) => results.getOrInsertComputed(key, compute);
}

/** Keeps the last items of a series; none with a limit of 0. */
export class Latest<T> {
	readonly #limit: number;
	readonly #items: T[] = [];

	constructor(limit: number) {
		this.#limit = limit;
	}

	get keeps(): boolean {
		return this.#limit > 0;
	}

	get items(): readonly T[] {
		return this.keeps ? this.#items.slice(-this.#limit) : [];
	}

	add(item: T): void {
		if (this.#items.length >= this.#limit * 2) this.#items.splice(0, this.#limit);
		this.#items.push(item);
	}

	clear(): void {
		this.#items.length = 0;
	}
}

/** Returns an object with the same keys, and mapped values. */
export function mapped<T, R>(
	members: { readonly [name: string]: T },
	map: (name: string, member: T) => R,
): Record<string, R> {
	return Object.fromEntries(
		Object.entries(members).map(([name, member]) => [name, map(name, member)]),
	);
}

/** Caches the result of a pure function of a text. It begins anew once its texts together exceed a length. */
export function memoizedByText<V>(
	compute: (text: string) => V,
	lengthMax: number,
): (text: string) => V {
	const results = new Map<string, V>();
	let length = 0;
	const add = (text: string): V => {
		length += text.length;
		return compute(text);
	};
	return (text) => {
		if (length > lengthMax) {
			results.clear();
			length = 0;
		}
		return results.getOrInsertComputed(text, add);
	};
}
