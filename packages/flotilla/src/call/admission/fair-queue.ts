/** The owner of a request: a member of a group, such as a principal of a tenant. */
export interface Owner {
	readonly group: string;
	readonly member: string;
}

/**
 * A queue that serves groups in turn, the members of each group in turn, and the items of each member in order. So the wait
 * of an item depends on how many others have items, but not on how many items they have.
 */
export class FairQueue<Item extends Owner> {
	/** In the order of their turns. No group or member is empty. */
	readonly #groups = new Map<string, Map<string, Item[]>>();
	#length = 0;

	get length(): number {
		return this.#length;
	}

	push(item: Item): void {
		const members = this.#groups.get(item.group) ?? new Map<string, Item[]>();
		const items = members.get(item.member) ?? [];
		items.push(item);
		members.set(item.member, items);
		this.#groups.set(item.group, members);
		this.#length++;
	}

	shift(): Item | undefined {
		const [next] = this.#groups;
		if (next === undefined) return undefined;
		const [group, members] = next;
		const [member, items] = members.entries().next().value as [string, Item[]];
		const item = items.shift();
		this.#length--;
		members.delete(member);
		if (items.length > 0) members.set(member, items);
		this.#groups.delete(group);
		if (members.size > 0) this.#groups.set(group, members);
		return item;
	}

	/** The most items that leave before a new item of this owner, unless further owners arrive. */
	ahead({ group, member }: Owner): number {
		const members = this.#groups.get(group);
		const own = members?.get(member)?.length ?? 0;
		const otherMembers = (members?.size ?? 0) - Number(own > 0);
		const otherGroups = this.#groups.size - Number(members !== undefined);
		const inGroup = own + (own + 1) * otherMembers;
		return Math.min(this.#length, inGroup + (inGroup + 1) * otherGroups);
	}

	/** Removes and returns the items that match. */
	remove(matches: (item: Item) => boolean): Item[] {
		const removed: Item[] = [];
		for (const [group, members] of this.#groups) {
			for (const [member, items] of members) {
				const kept: Item[] = [];
				for (const item of items) (matches(item) ? removed : kept).push(item);
				if (kept.length > 0) members.set(member, kept);
				else members.delete(member);
			}
			if (members.size === 0) this.#groups.delete(group);
		}
		this.#length -= removed.length;
		return removed;
	}
}
