/** The place of an event in the order of all events. */
export interface Ordered {
	readonly atMs: number;
	/** The time of the event without the pause of its owner. */
	readonly dueMs: number;
	/** A random number, which decides the order of simultaneous events. */
	readonly priority: number;
	readonly sequence: number;
}

/** Whether `left` runs before `right`. */
export function before(left: Ordered, right: Ordered): boolean {
	if (left.atMs !== right.atMs) return left.atMs < right.atMs;
	// Postponed events of a paused owner keep their original order.
	if (left.dueMs !== right.dueMs) return left.dueMs < right.dueMs;
	if (left.priority !== right.priority) return left.priority < right.priority;
	return left.sequence < right.sequence;
}

/** A binary heap of events. An event must not change its time while it is in the heap. */
export class EventHeap<Event extends Ordered> {
	readonly #events: Event[] = [];

	get size(): number {
		return this.#events.length;
	}

	/** The event that runs first. */
	get first(): Event | undefined {
		return this.#events[0];
	}

	push(event: Event): void {
		const events = this.#events;
		let index = events.push(event) - 1;
		while (index > 0) {
			const above = (index - 1) >> 1;
			if (!before(event, events[above] as Event)) break;
			events[index] = events[above] as Event;
			index = above;
		}
		events[index] = event;
	}

	/** Removes the first event. */
	pop(): Event | undefined {
		const events = this.#events;
		const first = events[0];
		const last = events.pop();
		if (first === undefined || last === undefined || first === last) return first;
		let index = 0;
		for (;;) {
			let below = index * 2 + 1;
			if (below >= events.length) break;
			if (below + 1 < events.length && before(events[below + 1] as Event, events[below] as Event))
				below++;
			if (!before(events[below] as Event, last)) break;
			events[index] = events[below] as Event;
			index = below;
		}
		events[index] = last;
		return first;
	}

	/** Removes all events, and returns them in any order. */
	takeAll(): Event[] {
		return this.#events.splice(0);
	}
}
