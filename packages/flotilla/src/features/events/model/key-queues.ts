import { tenantOfId } from '../../../context/tenant-ids.ts';
import { InFlight } from '../../../host/in-flight.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from './event.ts';
import { idleKey, type KeyStep, next } from './key-life.ts';
import { keyOfRow, type ParkedKey } from './parked-key.ts';
import type { Progress } from './progress.ts';

/** The events of one ordering key for a subscriber, which are delivered one after another. */
export interface KeyQueue {
	readonly key: string;
	readonly tenant: string | undefined;
	/** Whether the key has a row in the database. Otherwise the cursor waits for its events. */
	readonly hasRow: boolean;
	/** The next events, in order. */
	readonly waiting: StoredEvent[];
	/** The position of the first event that did not fit into memory. The cursor waits there until the key is parked. */
	overflow: number | undefined;
	/** The position of the next event. Only missed events come before it. */
	position: number;
	/** Its last transition. */
	step: KeyStep;
}

/** The keys of one reader that are in memory, and their events. An event leaves when it is delivered, or its key is parked. */
export class KeyQueues {
	readonly #progress: Progress;
	readonly #queues = new InFlight<string, KeyQueue>();
	/** The events of keys without a row, in all and by tenant. The number of resumed keys bounds the others. */
	#events = 0;
	readonly #eventsOf = new InFlight<string, number>();

	constructor(progress: Progress) {
		this.#progress = progress;
	}

	get isEmpty(): boolean {
		return this.#queues.size === 0;
	}

	/** How many more events fit into memory. */
	get room(): number {
		return eventLimits.readAhead - this.#events;
	}

	/** How many more events fit into the share of a tenant. */
	roomOf(tenant: string): number {
		return this.#share - (this.#eventsOf.get(tenant) ?? 0);
	}

	/** Whether a tenant uses at most half of its share. */
	isRunningLow(tenant: string): boolean {
		return 2 * this.roomOf(tenant) >= this.#share;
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
		const { orderingKey: key, position } = event;
		const queue = this.#queues.get(event.orderingKey);
		if (queue === undefined) {
			const opened = this.#open({
				key,
				tenant: tenantOfId(key),
				hasRow: false,
				waiting: [event],
				overflow: undefined,
				position,
				step: next(idleKey, { type: 'arrived' }),
			});
			this.#hold(opened, position);
			return opened;
		}
		if (queue.overflow !== undefined) return undefined;
		if (queue.waiting.length < eventLimits.readAheadPerKey) queue.waiting.push(event);
		else queue.overflow = position;
		this.#hold(queue, position);
		return undefined;
	}

	/** Opens an empty queue for a parked key that is due. */
	resume(row: ParkedKey): KeyQueue {
		const { key, position } = row;
		const step = next(keyOfRow(row), { type: 'due' });
		const tenant = tenantOfId(key);
		return this.#open({
			key,
			tenant,
			hasRow: true,
			waiting: [],
			overflow: undefined,
			position,
			step,
		});
	}

	/** Adds events that were read for a key that catches up. */
	refill(queue: KeyQueue, events: readonly StoredEvent[]): void {
		queue.waiting.push(...events);
	}

	/** Removes the first event of a queue, which has taken effect. Returns where the next one is. */
	shift(queue: KeyQueue): 'inMemory' | 'inLog' | 'none' {
		const { position } = queue.waiting.shift() as StoredEvent;
		queue.position = Math.max(queue.position, position + 1);
		this.#release(queue, position);
		if (queue.waiting.length > 0) return 'inMemory';
		return queue.overflow === undefined ? 'none' : 'inLog';
	}

	/** Drops a queue that is empty, or whose key is parked in the database. The cursor passes its events. */
	remove(queue: KeyQueue): void {
		this.#queues.delete(queue.key);
		for (const { position } of queue.waiting) this.#release(queue, position);
		if (queue.overflow !== undefined) this.#release(queue, queue.overflow);
	}

	/** One share stays free for a tenant that has no event yet. */
	get #share(): number {
		const { readAhead, tenantsBehind } = eventLimits;
		return Math.floor(readAhead / (Math.min(this.#eventsOf.size, tenantsBehind) + 1));
	}

	#hold({ hasRow, tenant }: KeyQueue, position: number): void {
		if (hasRow) return;
		this.#progress.hold(position);
		this.#events++;
		if (tenant !== undefined) this.#eventsOf.set(tenant, (this.#eventsOf.get(tenant) ?? 0) + 1);
	}

	#release({ hasRow, tenant }: KeyQueue, position: number): void {
		if (hasRow) return;
		this.#progress.seen(position);
		this.#events--;
		if (tenant === undefined) return;
		const left = (this.#eventsOf.get(tenant) as number) - 1;
		if (left > 0) this.#eventsOf.set(tenant, left);
		else this.#eventsOf.delete(tenant);
	}

	#open(queue: KeyQueue): KeyQueue {
		this.#queues.set(queue.key, queue);
		return queue;
	}
}

/** The position at which a key continues after it was parked. */
export function parkingPosition({ waiting, overflow, position }: KeyQueue): number {
	return Math.max(waiting[0]?.position ?? overflow ?? 0, position);
}
