import type { Batching } from '../graphql-link.ts';

type Item = Readonly<Record<string, unknown>>;

/** Keys that share a call. */
interface Batch {
	readonly keys: unknown[];
	/** The items of its result, by their keys. */
	readonly items: Promise<ReadonlyMap<unknown, Item>>;
}

/** Collects the keys that one link needs in one turn, and asks for them together. Each key is asked for once. */
export class LinkBatches {
	readonly #batching: Batching;
	readonly #ask: (input: unknown) => Promise<unknown>;
	readonly #known = new Map<unknown, Promise<Item | undefined>>();
	/** The batch that has not been sent yet. */
	#open: Batch | undefined;

	constructor(batching: Batching, ask: (input: unknown) => Promise<unknown>) {
		this.#batching = batching;
		this.#ask = ask;
	}

	/** Resolves to the item with this key; `undefined` if the result has none. Rejects with the error of its call. */
	load(key: unknown): Promise<Item | undefined> {
		let item = this.#known.get(key);
		if (item === undefined) {
			if (this.#open === undefined || this.#open.keys.length >= this.#batching.keysMax) {
				const keys: unknown[] = [];
				this.#open = { keys, items: Promise.resolve(keys).then((all) => this.#send(all)) };
			}
			this.#open.keys.push(key);
			item = this.#open.items.then((items) => items.get(key));
			this.#known.set(key, item);
		}
		return item;
	}

	async #send(keys: readonly unknown[]): Promise<ReadonlyMap<unknown, Item>> {
		this.#open = undefined;
		const { inputOf, list, keyField } = this.#batching;
		const result = await this.#ask(inputOf(keys as never));
		const items = (list === undefined ? result : (result as Item)[list]) ?? [];
		return new Map((items as readonly Item[]).map((item) => [item[keyField], item]));
	}
}
