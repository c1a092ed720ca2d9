import { lastingAddress } from '../../../context/identity.ts';
import { tenantOfId } from '../../../context/tenant-ids.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import { backoffMs } from '../../../host/backoff.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { type KeyEvent, next } from '../model/key-life.ts';
import { type KeyQueue, KeyQueues } from '../model/key-queues.ts';
import type { ParkedKey } from '../model/parked-key.ts';
import { type Claim, ClaimLost, isInShare } from '../model/share.ts';
import { BacklogGauges } from './backlog-gauges.ts';
import { Deliveries } from './deliveries.ts';
import { ParkedKeys } from './parked-keys.ts';
import { ReaderCursor } from './reader-cursor.ts';
import type { ReaderParts } from './reader-parts.ts';
import { TenantBacklogs } from './tenant-backlogs.ts';

/**
 * Delivers the log of one service to one subscriber: at least once, in order for each key, many keys at once. It feeds
 * the events of the log to their keys, and hands the action of each transition to the part that performs it. See `key-life.ts`.
 *
 * A single loop reads the log and changes the parked keys, so that no event overtakes a key that is being parked or released.
 */
export class ReaderQueue {
	/** The addresses of the events that the subscriber wants. A change takes a new queue. */
	readonly events: readonly string[];
	readonly #parts: ReaderParts;
	readonly #cursor: ReaderCursor;
	readonly #queues: KeyQueues;
	readonly #deliveries: Deliveries;
	readonly #parked: ParkedKeys;
	readonly #backlogs: TenantBacklogs;
	readonly #gauges: BacklogGauges;
	readonly #task: BackgroundTask;
	/** The keys whose action needs the database, and so waits for the loop. */
	readonly #unsettled: KeyQueue[] = [];
	/** When the log must be read again, on the monotonic clock. */
	#readDueMs = Number.NEGATIVE_INFINITY;
	/** The consecutive reads that have stopped at the same gap. */
	#heldBackReads = 0;

	constructor(parts: ReaderParts) {
		this.events = parts.events;
		this.#parts = parts;
		this.#cursor = new ReaderCursor(parts);
		this.#queues = new KeyQueues(this.#cursor.progress);
		this.#deliveries = new Deliveries(parts, {
			delivered: (queue) => this.#delivered(queue),
			failed: (queue, failure) => this.#advance(queue, failure),
		});
		this.#parked = new ParkedKeys(parts, this.#cursor);
		this.#backlogs = new TenantBacklogs(parts, {
			progress: this.#cursor.progress,
			queues: this.#queues,
			parked: this.#parked,
			add: (event) => this.#add(event),
		});
		this.#gauges = new BacklogGauges(parts);
		this.#task = new BackgroundTask({
			clock: parts.clock,
			run: () => this.#round(),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => this.#roundFailed(error),
			onInactive: () => this.#deliveries.stop(),
		});
	}

	get claim(): Claim | undefined {
		return this.#parts.claim;
	}

	get mayHaveParked(): boolean {
		return this.#parked.mayExist;
	}

	start(): void {
		this.#task.start();
	}

	/**
	 * Takes committed events, which saves reading them. Reads the log instead if other events come before them,
	 * or if some of their keys may be parked.
	 *
	 * @param keys The ordering keys of the commit; empty if they are unknown. Those of other shares are no reason to read.
	 */
	offer(events: readonly StoredEvent[], keys: readonly string[]): void {
		if (!this.#canTake(events)) {
			if (keys.length === 0 || keys.some((key) => isInShare(this.claim, key))) this.#readSoon();
			return;
		}
		const wasIdle = !this.#isBusy;
		this.#take(
			events.at(-1)?.position ?? 0,
			events.filter(
				({ event, orderingKey }) =>
					this.events.includes(lastingAddress(event)) && isInShare(this.claim, orderingKey),
			),
		);
		if (wasIdle) this.#task.wakeIn(this.#idleMs());
	}

	/**
	 * Called after each poll of a database server. Catches up with the log, and saves the cursor.
	 *
	 * @param head The horizon of the log.
	 * @param shareHead The events after this position belong to other shares, so they need no read.
	 */
	polled(head: number, shareHead: number): void {
		const { progress } = this.#cursor;
		const { read } = progress;
		if (head <= read && this.#cursor.isSaved) return;
		// A read in flight would move the progress back.
		const maySkip = shareHead <= read && !this.#task.isRunning;
		if (head > read && maySkip) progress.readTo(head);
		this.#cursor.makeDue();
		if (head > progress.read) this.#readSoon();
		else this.#task.wake();
	}

	/** Called when parked keys may have become due. */
	retryParked(): void {
		this.#parked.makeDue();
		this.#task.wake();
	}

	/** Stops reading, waits for the deliveries in progress, and saves the cursor. */
	async close(): Promise<void> {
		await this.#task.close();
		this.#gauges.clear();
		await this.#deliveries.ended();
		await this.#cursor.save().catch(() => {});
	}

	async #round(): Promise<void> {
		for (let first = this.#unsettled[0]; first !== undefined; first = this.#unsettled[0]) {
			await this.#settle(first);
			this.#unsettled.shift();
		}
		for (const row of await this.#parked.poll(this.#queues)) await this.#resume(row);
		const hasMore = await this.#readLog();
		const hasMoreBehind = await this.#backlogs.read();
		if (hasMore || hasMoreBehind) await this.#continueInNewTurn();
		await this.#gauges.updateIfDue(this.#cursor.progress, this.mayHaveParked);
		if (this.#cursor.isDue) await this.#cursor.save();
		this.#task.wakeIn(this.#idleMs());
	}

	/** An embedded database responds within the turn, so one turn would read a whole backlog. */
	#continueInNewTurn(): Promise<void> {
		this.#task.wake();
		return new Promise((resolve) => this.#parts.clock.defer(resolve));
	}

	#roundFailed(error: unknown): void {
		const { database, subscriber, telemetry, onClaimLost } = this.#parts;
		if (error instanceof ClaimLost) {
			this.#task.stop();
			onClaimLost?.();
			return;
		}
		const fields = { service: database.name, subscriber: subscriber.service, error: String(error) };
		telemetry.log('warn', 'events could not be read', fields);
	}

	/** Whether events are in progress, or the cursor must be saved. */
	get #isBusy(): boolean {
		return !this.#queues.isEmpty || !this.#cursor.isSaved;
	}

	/** How long nothing is due if no event comes. The dispatcher wakes the queue for events. */
	#idleMs(): number {
		if (this.#isBusy) return eventLimits.cursorSaveIntervalMs;
		return Math.min(this.#parked.dueInMs, eventLimits.countIntervalMs);
	}

	#readSoon(): void {
		this.#readDueMs = Number.NEGATIVE_INFINITY;
		this.#task.wake();
	}

	/** Returns whether more may follow. */
	async #readLog(): Promise<boolean> {
		const { reads, subscriber, faults, clock, claim } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (nowMs < this.#readDueMs) return false;
		const most = faults?.strikes('point.small-batch') === true ? 1 : eventLimits.readBatchSize;
		const count = Math.min(most, this.#queues.room);
		if (count <= 0) return false;
		// With a claim, `polled` announces new events. The periodic read only detects a lost claim.
		if (claim !== undefined) this.#readDueMs = nowMs + eventLimits.countIntervalMs;
		const after = this.#cursor.progress.read;
		const range = { reader: subscriber.service, events: this.events, after, count, claim };
		const { events, position, isFull, isHeldBack } = await (this.mayHaveParked
			? reads.alone(range)
			: reads.shared(range));
		this.#take(position, events);
		if (position > after || !isHeldBack) this.#heldBackReads = 0;
		if (isFull) this.#readSoon();
		else if (isHeldBack) this.#readAfterGap();
		return isFull;
	}

	/** The commit that fills a gap may concern another share, and one that fails announces nothing. */
	#readAfterGap(): void {
		const { heldBackDelayMs } = eventLimits;
		this.#readDueMs = Number.NEGATIVE_INFINITY;
		this.#task.wakeIn(
			backoffMs(++this.#heldBackReads, heldBackDelayMs, databaseLimits.pollIntervalMs),
		);
	}

	#canTake(events: readonly StoredEvent[]): boolean {
		if (!this.#task.isActive || this.#task.isRunning || this.mayHaveParked) return false;
		if (events.length > this.#queues.room) return false;
		if (this.#parts.faults?.strikes('point.small-batch') === true) return false;
		const { read } = this.#cursor.progress;
		return events[0]?.position === read + 1 && events.at(-1)?.position === read + events.length;
	}

	/** Takes the wanted events of the log up to `position`. */
	#take(position: number, events: readonly StoredEvent[]): void {
		this.#cursor.progress.readTo(position);
		for (const event of events) {
			const tenant = tenantOfId(event.orderingKey);
			if (tenant === undefined || !this.#backlogs.leavesInLog(tenant, event.position))
				this.#add(event);
		}
	}

	#add(event: StoredEvent): void {
		const opened = this.#queues.add(event);
		if (opened !== undefined) this.#act(opened);
	}

	#delivered(queue: KeyQueue): void {
		const wasFull = this.#queues.room <= 0;
		this.#advance(queue, { type: 'delivered', rest: this.#queues.shift(queue) });
		if (wasFull || (queue.tenant !== undefined && this.#backlogs.wantsRead(queue.tenant)))
			this.#task.wake();
	}

	#advance(queue: KeyQueue, event: KeyEvent): void {
		queue.step = next(queue.step, event);
		this.#act(queue);
	}

	#act(queue: KeyQueue): void {
		const { step } = queue;
		switch (step.action) {
			case 'deliver':
				this.#deliveries.deliver(queue);
				break;
			case 'retry':
				this.#deliveries.deliverAfter(queue, step.delayMs);
				break;
			case 'awaitRecovery':
				this.#deliveries.deliverAfterOutage(queue);
				break;
			case 'forget':
				this.#queues.remove(queue);
				break;
			case 'read':
			case 'park':
			case 'release':
				this.#unsettled.push(queue);
				this.#task.wake();
		}
	}

	/** Performs an action that needs the database. After an error the key keeps its step, so it can be settled again. */
	async #settle(queue: KeyQueue): Promise<void> {
		let { step } = queue;
		if (step.action === 'read') {
			const events = await this.#parked.read(queue);
			this.#queues.refill(queue, events);
			step = next(step, { type: 'read', hasFound: events.length > 0 });
		}
		if (step.action === 'park') await this.#parked.park(queue, step);
		else if (step.action === 'release') await this.#parked.release(queue);
		queue.step = step;
		if (step.action === 'deliver') this.#act(queue);
		else this.#queues.remove(queue);
	}

	async #resume(row: ParkedKey): Promise<void> {
		const queue = this.#queues.resume(row);
		try {
			await this.#settle(queue);
		} catch (error) {
			// The key is still parked in the database. In memory, nothing would ever deliver or release it.
			this.#queues.remove(queue);
			this.#parked.makeDue();
			throw error;
		}
	}
}
