import { InFlight } from '../../../host/in-flight.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from './event.ts';
import { idleKey, type KeyStep, next } from './key-life.ts';
import { keyOfRow, type ParkedKey } from './parked-key.ts';
import type { Progress } from './progress.ts';

/** The events of one ordering key for a subscriber, which are delivered one after another. */
export interface KeyQueue {
	readonly key: string;
	/** Whether the key has a row in the database. Otherwise the cursor waits for its events. */
	readonly hasRow: boolean;
	/** The next events, in order. */
	readonly waiting: StoredEvent[];
	/** The positions of the events after them, which did not fit into memory. */
	readonly overflow: number[];
	/** The position of the next event. Only missed events come before it. */
	position: number;
	/** Its last transition. */
	step: KeyStep;
}

/** The keys of one reader that are in memory, and their events. An event leaves when it is delivered, or its key is parked. */
export class KeyQueues {
	readonly #progress: Progress;
	readonly #queues = new InFlight<string, KeyQueue>();
	#events = 0;

	constructor(progress: Progress) {
		this.#progress = progress;
	}

	get isEmpty(): boolean {
		return this.#queues.size === 0;
	}

	/** How many more events fit into memory. Keys that catch up may make it negative. */
	get room(): number {
		return eventLimits.readAhead - this.#events;
	}

	/** The number of parked keys that were resumed. */
	get resumed(): number {
		return this.#queues.values().filter(({ hasRow }) => hasRow).length;
	}

	has(key: string): boolean {
		return this.#queues.has(key);
	}

	/** Adds the next event of the log. Returns the queue of its key if that was `idle`. */
	add(event: StoredEvent): KeyQueue | undefined {
		const queue = this.#queues.get(event.orderingKey);
		if (queue === undefined) {
			const { orderingKey: key, position } = event;
			const step = next(idleKey, { type: 'arrived' });
			this.#events++;
			return this.#open({ key, hasRow: false, waiting: [event], overflow: [], position, step });
		}
		if (queue.waiting.length < eventLimits.readAheadPerKey && queue.overflow.length === 0) {
			queue.waiting.push(event);
			this.#events++;
		} else queue.overflow.push(event.position);
		return undefined;
	}

	/** Opens an empty queue for a parked key that is due. */
	resume(row: ParkedKey): KeyQueue {
		const { key, position } = row;
		const step = next(keyOfRow(row), { type: 'due' });
		return this.#open({ key, hasRow: true, waiting: [], overflow: [], position, step });
	}

	/** Adds events that were read for a key that catches up. */
	refill(queue: KeyQueue, events: readonly StoredEvent[]): void {
		queue.waiting.push(...events);
		this.#events += events.length;
	}

	/** Removes the first event of a queue, which has taken effect. Returns where the next one is. */
	shift(queue: KeyQueue): 'inMemory' | 'inLog' | 'none' {
		const { position } = queue.waiting.shift() as StoredEvent;
		queue.position = Math.max(queue.position, position + 1);
		this.#events--;
		if (!queue.hasRow) this.#progress.seen(position);
		if (queue.waiting.length > 0) return 'inMemory';
		return queue.overflow.length > 0 ? 'inLog' : 'none';
	}

	/** Drops a queue that is empty, or whose key is parked in the database. The cursor passes its events. */
	remove({ key, hasRow, waiting, overflow }: KeyQueue): void {
		this.#queues.delete(key);
		this.#events -= waiting.length;
		if (hasRow) return;
		for (const { position } of waiting) this.#progress.seen(position);
		for (const position of overflow) this.#progress.seen(position);
	}

	#open(queue: KeyQueue): KeyQueue {
		this.#queues.set(queue.key, queue);
		return queue;
	}
}

/** The position at which a key continues after it was parked. */
export function parkingPosition({ waiting, overflow, position }: KeyQueue): number {
	return Math.max(waiting[0]?.position ?? overflow[0] ?? 0, position);
}
