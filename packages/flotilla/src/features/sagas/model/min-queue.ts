/** A binary heap. */
export class MinQueue<Item> {
	readonly #items: Item[] = [];
	readonly #compare: (left: Item, right: Item) => number;

	constructor(compare: (left: Item, right: Item) => number) {
		this.#compare = compare;
	}

	get first(): Item | undefined {
		return this.#items[0];
	}

	push(item: Item): void {
		const items = this.#items;
		let at = items.length;
		while (at > 0) {
			const parent = (at - 1) >> 1;
			if (this.#compare(items[parent] as Item, item) <= 0) break;
			items[at] = items[parent] as Item;
			at = parent;
		}
		items[at] = item;
	}

	/** Removes the smallest item. */
	shift(): Item | undefined {
		const items = this.#items;
		const { first } = this;
		const last = items.pop() as Item;
		if (items.length === 0) return first;
		let at = 0;
		for (let child = 1; child < items.length; child = 2 * at + 1) {
			const hasSibling = child + 1 < items.length;
			if (hasSibling && this.#compare(items[child + 1] as Item, items[child] as Item) < 0) child++;
			if (this.#compare(last, items[child] as Item) <= 0) break;
			items[at] = items[child] as Item;
			at = child;
		}
		items[at] = last;
		return first;
	}
}
