import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import type { KeyQueues } from '../model/key-queues.ts';
import type { Progress } from '../model/progress.ts';
import type { ParkedKeys } from './parked-keys.ts';
import type { ReaderParts } from './reader-parts.ts';

export interface TenantBacklogsState {
	readonly progress: Progress;
	readonly queues: KeyQueues;
	readonly parked: ParkedKeys;
	/** Hands an event to its key. */
	readonly add: (event: StoredEvent) => void;
}

/**
 * Keeps the backlog of one tenant from filling the memory of a reader. Beyond its share, the events of a tenant stay in the
 * log and hold the cursor. The reader goes on for the others, and returns to them when the tenant has room.
 *
 * A successor repeats all events after the cursor, and subscribers remember an event only for a time. So a backlog that
 * has been overtaken for `overtakingMs` is parked, which lets the cursor pass.
 */
export class TenantBacklogs {
	readonly #parts: ReaderParts;
	readonly #state: TenantBacklogsState;
	/** An event that had been seen at a time of the monotonic clock. The cursor may not have passed it. */
	#overtaker = { position: 0, atMs: 0 };

	constructor(parts: ReaderParts, state: TenantBacklogsState) {
		this.#parts = parts;
		this.#state = state;
	}

	/** Decides whether the next event of a tenant stays in the log. The progress must have read up to it. */
	leavesInLog(tenant: string, position: number): boolean {
		const { progress, queues } = this.#state;
		if (progress.behind.has(tenant)) return true;
		if (queues.roomOf(tenant) > 0 || progress.behind.size >= eventLimits.tenantsBehind)
			return false;
		progress.readTenantTo(tenant, position - 1);
		return true;
	}

	/** Whether a tenant is behind, and has room for enough events to be worth a read. */
	wantsRead(tenant: string): boolean {
		const { progress, queues } = this.#state;
		return progress.behind.has(tenant) && queues.room > 0 && queues.isRunningLow(tenant);
	}

	/** Reads once for each tenant that needs it. Returns whether one needs another read at once. */
	async read(): Promise<boolean> {
		const { progress, queues } = this.#state;
		if (progress.behind.size === 0) return false;
		const overdueUntil = this.#overdueUntil();
		for (const [tenant, after] of [...progress.behind]) {
			const isOverdue = after < overdueUntil;
			if (!isOverdue && !this.wantsRead(tenant)) continue;
			const room = isOverdue ? Infinity : Math.min(queues.room, queues.roomOf(tenant));
			const { reads, subscriber, events: wanted, claim } = this.#parts;
			const { events, position } = await reads.alone({
				reader: subscriber.service,
				events: wanted,
				after,
				until: isOverdue ? overdueUntil : progress.read,
				count: Math.min(room, eventLimits.readBatchSize),
				tenant,
				claim,
			});
			const taken = isOverdue ? await this.#parkNewKeys(events) : events;
			for (const event of taken) this.#state.add(event);
			progress.readTenantTo(tenant, position);
		}
		return [...progress.behind].some(
			([tenant, after]) => after < overdueUntil || this.wantsRead(tenant),
		);
	}

	/** The position that the cursor should have passed by now; 0 if there is none. */
	#overdueUntil(): number {
		const { progress } = this.#state;
		const nowMs = this.#parts.clock.monotonicMs();
		if (progress.position >= this.#overtaker.position)
			this.#overtaker = { position: progress.newestSeen, atMs: nowMs };
		const { position, atMs } = this.#overtaker;
		return nowMs - atMs >= eventLimits.overtakingMs ? position : 0;
	}

	/** Returns the events of the other keys, which are in memory. */
	async #parkNewKeys(events: readonly StoredEvent[]): Promise<readonly StoredEvent[]> {
		const { queues, parked } = this.#state;
		const { known = [], others = [] } = Object.groupBy(events, ({ orderingKey }) =>
			queues.has(orderingKey) ? 'known' : 'others',
		);
		if (others.length > 0) await parked.parkBacklog(others);
		return known;
	}
}
