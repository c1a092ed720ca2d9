import { reportFailure } from '../../../admin/failed-work.ts';
import { sleep } from '../../../call/sleep.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import { errorText } from '../../../errors/error-text.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock, Timer } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { FaultPoints } from '../../../host/faults.ts';
import type { Host } from '../../../host/host.ts';
import { InFlight } from '../../../host/in-flight.ts';
import type { RandomSource } from '../../../host/random.ts';
import type { Limits } from '../../../limits.ts';
import type { Gauge } from '../../../telemetry/series.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { AttemptLog } from '../../../work/attempt-log.ts';
import { eventLimits } from '../limits.ts';
import {
	type DeliveryRetries,
	deliveryDelayMs,
	isOutage,
	longestDelayMs,
} from '../model/delivery-retries.ts';
import type { StoredEvent } from '../model/event.ts';
import type { RetryPolicies } from '../model/event-messages.ts';
import { failedEventId, neverMs } from '../model/parked-key.ts';
import { Progress } from '../model/progress.ts';
import { type Claim, ClaimLost, isInShare } from '../model/share.ts';
import {
	countBacklog,
	listParked,
	parkKey,
	readParked,
	releaseKey,
	removeMissed,
} from '../store/parked.ts';
import { moveReader } from '../store/readers.ts';
import { holdClaim, moveShare } from '../store/shares.ts';
import type { LogReads } from './log-reads.ts';

/** A service that subscribes to events of another one. */
export interface Subscriber {
	readonly service: string;
	/**
	 * Resolves when the event has taken effect, now or earlier. Rejects when it must be delivered again.
	 *
	 * @param isFirst A hint that the subscriber has not seen it, which saves a round trip to its database.
	 */
	deliver(event: StoredEvent, isFirst?: boolean): Promise<void>;
}

export interface ReaderQueueParts {
	/** The database of the emitting service. */
	readonly database: Database;
	/** Shared by all readers of the log. */
	readonly reads: LogReads;
	readonly subscriber: Subscriber;
	/** The addresses of the subscribed events, sorted; at least one. */
	readonly events: readonly string[];
	/** The reader has seen the log up to this position, except for parked keys. */
	readonly position: number;
	/** The end of the log when this queue opened. A predecessor may have started to deliver the events up to it. */
	readonly head: number;
	/** The keys to deliver, if instances share them. */
	readonly claim?: Claim | undefined;
	/** Called when another queue has claimed them. This one has stopped by then. */
	readonly onClaimLost?: () => void;
	readonly attempts: AttemptLog;
	/** See `AttemptOptions`. A former holder of the keys may still be delivering. */
	readonly isRunning?: (worker: string) => boolean;
	/** Returns the current retry policies of the subscriber. */
	readonly policies: () => RetryPolicies;
	readonly clock: Clock;
	readonly random: RandomSource;
	readonly telemetry: Telemetry;
	/** The fault points of the host, in simulations and drills. */
	readonly faults?: FaultPoints | undefined;
	readonly onState?: Host['onState'];
	readonly limits: Limits;
}

/** The events of one ordering key for the subscriber, delivered one after another. */
interface KeyQueue {
	readonly key: string;
	/** Whether the key is parked in the database. Reading the log then skips it. */
	readonly isParked: boolean;
	/** The next events, in order. */
	readonly waiting: StoredEvent[];
	/** Positions of events that did not fit into memory. */
	readonly overflow: number[];
	/** The position of the next event. Only missed events come before it. */
	next: number;
	/** The number of consecutive failures of the first event. */
	attempts: number;
	/** Whether the first event was delivered without success, even if an outage made that not count. */
	isRetry: boolean;
	error: string;
	/** The delay after the last failure; `undefined` if the event has failed. */
	delayMs: number | undefined;
	timer: Timer | undefined;
}

function newQueue(key: string, isParked: boolean, next: number): KeyQueue {
	return {
		key,
		isParked,
		next,
		waiting: [],
		overflow: [],
		attempts: 0,
		isRetry: false,
		error: '',
		delayMs: 0,
		timer: undefined,
	};
}

/**
 * Delivers the log of one service to one subscriber: at least once, in order for each key, many keys at
 * once. A failed event is retried soon. After a few failures its key is parked: its events wait in
 * the database, the cursor moves on, and the key is retried as its policy says. A key with more events
 * than fit into memory is parked too.
 *
 * A single loop reads the log and changes the parked keys, so that no event overtakes a key that
 * is being parked or released.
 */
export class ReaderQueue {
	/** The addresses of the events that the subscriber wants. A change takes a new queue. */
	readonly events: readonly string[];
	readonly #parts: ReaderQueueParts;
	readonly #progress: Progress;
	/** See `Continuity`. */
	readonly #breaks: number | undefined;
	readonly #queues = new InFlight<string, KeyQueue>();
	/** Queues whose first event can be delivered. */
	readonly #ready: KeyQueue[] = [];
	/** Queues that the loop must park, refill or release. */
	readonly #unsettled: KeyQueue[] = [];
	/** The number of events in memory. */
	#buffered = 0;
	#inFlight = 0;
	/** Whether keys may be parked; unknown before the first poll. */
	#mayHaveParked = true;
	/** The time of the next poll of the parked keys, on the wall clock. */
	#parkedDueMs = 0;
	/** When the events that met an outage are retried, on the monotonic clock. */
	#outageRetryAtMs = Number.NEGATIVE_INFINITY;
	/** When the log must be read again, on the monotonic clock. */
	#readDueMs = Number.NEGATIVE_INFINITY;
	#savedPosition: number;
	/** When the cursor must be saved, on the monotonic clock. */
	#saveDueMs: number;
	readonly #task: BackgroundTask;
	#idle: (() => void) | undefined;
	#countedMs = Number.NEGATIVE_INFINITY;
	readonly #waiting: Gauge;
	readonly #age: Gauge;
	readonly #retryingKeys: Gauge;
	readonly #failedKeys: Gauge;

	constructor(parts: ReaderQueueParts) {
		this.#parts = parts;
		const labels = {
			'messaging.destination.name': parts.database.name,
			'messaging.consumer.group.name': parts.subscriber.service,
		};
		const { metrics } = parts.telemetry;
		this.#waiting = metrics.gauge(
			'flotilla.events.waiting',
			'Events that a subscriber has yet to see.',
			labels,
		);
		this.#age = metrics.gauge(
			'flotilla.events.oldest_age[s]',
			'How long the first of them has been waiting.',
			labels,
		);
		const help = 'Keys whose last delivery to a subscriber has failed.';
		const keys = (state: string) =>
			metrics.gauge('flotilla.events.failing_keys', help, { ...labels, state });
		this.#retryingKeys = keys('retrying');
		this.#failedKeys = keys('failed');
		this.events = parts.events;
		this.#breaks = parts.database.continuity?.breaks;
		this.#progress = new Progress(parts.position);
		this.#savedPosition = parts.position;
		this.#saveDueMs = this.#nextSaveMs();
		if (parts.head === 0) this.#beginWithEmptyLog();
		this.#task = new BackgroundTask({
			clock: parts.clock,
			run: () => this.#round(),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => this.#roundFailed(error),
		});
	}

	get claim(): Claim | undefined {
		return this.#parts.claim;
	}

	get mayHaveParked(): boolean {
		return this.#mayHaveParked;
	}

	/** Without events, no key is parked and there is nothing to count. */
	#beginWithEmptyLog(): void {
		const { clock } = this.#parts;
		this.#mayHaveParked = false;
		this.#parkedDueMs = clock.wallMs() + eventLimits.parkedPollIntervalMs;
		this.#countedMs = clock.monotonicMs();
	}

	#roundFailed(error: unknown): void {
		if (error instanceof ClaimLost) {
			this.#task.stop();
			this.#parts.onClaimLost?.();
		} else this.#log('events could not be read', { error: String(error) });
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
		const last = events.at(-1)?.position ?? 0;
		if (!this.#canTake(events)) {
			if (keys.length === 0 || keys.some((key) => isInShare(this.claim, key))) this.#readSoon();
			return;
		}
		const wasIdle = !this.#isBusy;
		this.#take(
			last,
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
	 * @param head The newest position of the log.
	 * @param shareHead The events after this position belong to other shares, so they need no read.
	 */
	polled(head: number, shareHead: number): void {
		const { read } = this.#progress;
		if (head <= read && this.#progress.position === this.#savedPosition) return;
		// A read in flight would move the progress back.
		const maySkip = shareHead <= read && !this.#task.isRunning;
		if (head > read && maySkip) this.#progress.readTo(head, []);
		this.#saveDueMs = Number.NEGATIVE_INFINITY;
		if (head > this.#progress.read) this.#readSoon();
		else this.#task.wake();
	}

	#readSoon(): void {
		this.#readDueMs = Number.NEGATIVE_INFINITY;
		this.#task.wake();
	}

	#canTake(events: readonly StoredEvent[]): boolean {
		if (!this.#task.isActive || this.#task.isRunning || this.#mayHaveParked) return false;
		if (this.#buffered + events.length > eventLimits.readAhead) return false;
		if (this.#parts.faults?.strikes('point.small-batch') === true) return false;
		const { read } = this.#progress;
		return events[0]?.position === read + 1 && events.at(-1)?.position === read + events.length;
	}

	/** Called when parked keys may have become due. */
	retryParked(): void {
		this.#parkedDueMs = 0;
		this.#task.wake();
	}

	/** Stops reading, waits for the deliveries in progress, and saves the cursor. */
	async close(): Promise<void> {
		this.#task.stop();
		this.#ready.length = 0;
		for (const { timer } of this.#queues.values()) timer?.cancel();
		await this.#task.close();
		// Another instance may deliver from now on, and the last count would keep an alert firing.
		for (const gauge of [this.#waiting, this.#age, this.#retryingKeys, this.#failedKeys])
			gauge.value = 0;
		if (this.#inFlight > 0) await new Promise<void>((resolve) => (this.#idle = resolve));
		await this.#savePosition().catch(() => {});
	}

	/** Whether events are in progress, or the cursor must be saved. */
	get #isBusy(): boolean {
		return this.#queues.size > 0 || this.#progress.position !== this.#savedPosition;
	}

	/** How long nothing is due if no event comes. The dispatcher wakes the queue for events. */
	#idleMs(): number {
		if (this.#isBusy) return eventLimits.cursorSaveIntervalMs;
		const parkedMs = this.#parkedDueMs - this.#parts.clock.wallMs();
		return Math.min(Math.max(parkedMs, 0), eventLimits.countIntervalMs);
	}

	async #round(): Promise<void> {
		for (let next = this.#unsettled[0]; next !== undefined; next = this.#unsettled[0]) {
			await this.#settle(next);
			this.#unsettled.shift();
		}
		await this.#takeParked();
		await this.#readLog();
		await this.#count();
		if (this.#parts.clock.monotonicMs() >= this.#saveDueMs) await this.#savePosition();
		this.#task.wakeIn(this.#idleMs());
	}

	async #readLog(): Promise<void> {
		const { reads, subscriber, faults, clock } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (nowMs < this.#readDueMs) return;
		const most = faults?.strikes('point.small-batch') === true ? 1 : eventLimits.readBatchSize;
		const count = Math.min(most, eventLimits.readAhead - this.#buffered);
		if (count <= 0) return;
		// With a claim, `polled` announces new events. The periodic read only detects a lost claim.
		if (this.claim !== undefined) this.#readDueMs = nowMs + eventLimits.countIntervalMs;
		const range = {
			reader: subscriber.service,
			events: this.events,
			after: this.#progress.read,
			count,
			claim: this.claim,
		};
		const { events, position, isFull } = await (this.#mayHaveParked
			? reads.alone(range)
			: reads.shared(range));
		this.#take(position, events);
		if (isFull) this.#readSoon();
	}

	/** Takes the wanted events of the log up to `position`. */
	#take(position: number, events: readonly StoredEvent[]): void {
		this.#progress.readTo(
			position,
			events.map((event) => event.position),
		);
		for (const event of events) this.#accept(event);
	}

	#accept(event: StoredEvent): void {
		const queue = this.#queues.get(event.orderingKey);
		if (queue === undefined) {
			const { orderingKey: key, position: next } = event;
			this.#begin({ ...newQueue(key, false, next), waiting: [event] });
			this.#buffered++;
		} else if (queue.waiting.length < eventLimits.readAheadPerKey && queue.overflow.length === 0) {
			queue.waiting.push(event);
			this.#buffered++;
		} else queue.overflow.push(event.position);
	}

	#begin(queue: KeyQueue): void {
		this.#queues.set(queue.key, queue);
		this.#ready.push(queue);
		this.#deliverReady();
	}

	#deliverReady(): void {
		while (this.#inFlight < this.#parts.limits.subscriberConcurrency && this.#task.isActive) {
			const queue = this.#ready.shift();
			if (queue === undefined) return;
			void this.#deliverFirst(queue, queue.waiting[0] as StoredEvent);
		}
	}

	async #deliverFirst(queue: KeyQueue, event: StoredEvent): Promise<void> {
		const { database, subscriber, faults, clock } = this.#parts;
		this.#inFlight++;
		if (this.claim !== undefined) this.#parts.onState?.('event.shared');
		try {
			const lateMs = faults?.deliveryDelayMs(subscriber.service, event.event) ?? 0;
			if (lateMs > 0) await sleep(clock, lateMs, undefined);
			await this.#attempt(queue, event);
			if (faults?.strikes('point.delivery-repeated') === true)
				await subscriber.deliver(event, true);
			if (event.position < queue.next) {
				await singleStatement(database, 'transaction', (session) =>
					removeMissed(session, subscriber.service, event),
				);
			}
			this.#delivered(queue, event);
		} catch (error) {
			this.#failed(queue, event, error);
		}
		this.#inFlight--;
		this.#deliverReady();
		if (this.#inFlight === 0) this.#idle?.();
	}

	#attempt({ isRetry }: KeyQueue, event: StoredEvent): Promise<void> {
		const { subscriber, attempts, head, isRunning } = this.#parts;
		if (!isRetry && event.position > head) return subscriber.deliver(event, true);
		this.#parts.onState?.(isRetry ? 'event.retried' : 'event.taken-over');
		const work = `the subscriber '${subscriber.service}' on the event ${event.id}`;
		return attempts.run(work, () => subscriber.deliver(event), {
			request: 'event',
			isRetriedHere: true,
			isRunning,
		});
	}

	#delivered(queue: KeyQueue, event: StoredEvent): void {
		const wasFull = this.#buffered >= eventLimits.readAhead;
		queue.waiting.shift();
		queue.attempts = 0;
		queue.isRetry = false;
		queue.delayMs = 0;
		queue.next = Math.max(queue.next, event.position + 1);
		this.#buffered--;
		if (!queue.isParked) this.#progress.seen(event.position);
		if (queue.waiting.length > 0) this.#ready.push(queue);
		else if (queue.isParked || queue.overflow.length > 0) this.#settleSoon(queue);
		else this.#queues.delete(queue.key);
		if (wasFull) this.#task.wake();
	}

	/**
	 * Retries the event from memory, and parks its key after some failures or for a long delay. While the
	 * subscriber or its database is unavailable, no attempt counts: the event is retried within a second.
	 */
	#failed(queue: KeyQueue, { event }: StoredEvent, error: unknown): void {
		const random = (): number => this.#parts.random.next();
		queue.isRetry = true;
		if (isOutage(error)) {
			this.#retryAfter(this.#outageDelayMs(), queue);
			return;
		}
		const attempts = ++queue.attempts;
		const delayMs = deliveryDelayMs(this.#retries, { event, attempts, error }, random);
		queue.error = errorText(error);
		queue.delayMs = delayMs;
		const isSoon = delayMs !== undefined && delayMs < eventLimits.cursorSaveIntervalMs;
		if (isSoon && !queue.isParked && attempts < eventLimits.attemptsBeforeParking) {
			this.#retryAfter(delayMs, queue);
		} else this.#settleSoon(queue);
	}

	/** All keys retry at the same time during an outage, so that the records of their attempts share transactions. */
	#outageDelayMs(): number {
		const { clock, random } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (this.#outageRetryAtMs <= nowMs) {
			this.#outageRetryAtMs = nowMs + (databaseLimits.pollIntervalMs * (1 + random.next())) / 2;
		}
		return this.#outageRetryAtMs - nowMs;
	}

	get #retries(): DeliveryRetries {
		return { policies: this.#parts.policies(), limits: this.#parts.limits };
	}

	#retryAfter(delayMs: number, queue: KeyQueue): void {
		if (!this.#task.isActive) return;
		queue.timer = this.#parts.clock.setTimer(delayMs, () => {
			this.#ready.push(queue);
			this.#deliverReady();
		});
		queue.timer.keepAlive(false);
	}

	#settleSoon(queue: KeyQueue): void {
		this.#unsettled.push(queue);
		this.#task.wake();
	}

	/** Parks a key that fails or has too many events; refills or releases a parked one. */
	async #settle(queue: KeyQueue): Promise<void> {
		const { database, subscriber, clock } = this.#parts;
		const reader = subscriber.service;
		const { key, isParked, attempts, error, delayMs } = queue;
		this.#mayHaveParked = true;
		if (attempts === 0 && isParked && (await this.#refill(queue))) return;
		const isDone = attempts === 0 && isParked;
		const nextAtMs = delayMs === undefined ? neverMs : clock.wallMs() + delayMs;
		const position = Math.max(queue.waiting[0]?.position ?? queue.overflow[0] ?? 0, queue.next);
		await database.transaction(async (session) => {
			this.#checkContinuity();
			await holdClaim(session, reader, this.claim);
			if (isDone) await releaseKey(session, { reader, key, events: this.events });
			else await parkKey(session, reader, { key, position, attempts, nextAtMs, error });
		}, 'read-committed');
		this.#queues.delete(key);
		this.#buffered -= queue.waiting.length;
		this.#parts.onState?.(isDone ? 'event.released' : 'event.parked');
		if (isDone) return;
		this.#parkedDueMs = Math.min(this.#parkedDueMs, nextAtMs);
		if (attempts > 0 && (!isParked || attempts === 1 || delayMs === undefined)) this.#report(queue);
		if (isParked) return;
		for (const event of queue.waiting) this.#progress.seen(event.position);
		for (const skipped of queue.overflow) this.#progress.seen(skipped);
	}

	#report({ key, waiting, attempts, error, delayMs }: KeyQueue): void {
		const { database, subscriber, telemetry } = this.#parts;
		reportFailure(telemetry, database.name, {
			kind: 'event',
			id: failedEventId(subscriber.service, key),
			name: (waiting[0] as StoredEvent).event,
			state: delayMs === undefined ? 'failed' : 'retrying',
			attempts,
			error,
		});
	}

	/** Reads the next events of a parked key. Returns whether there were any up to the cursor. */
	async #refill(queue: KeyQueue): Promise<boolean> {
		const { database, subscriber } = this.#parts;
		const range = {
			reader: subscriber.service,
			key: queue.key,
			events: this.events,
			from: queue.next,
			until: this.#progress.read,
			count: eventLimits.readAheadPerKey,
		};
		const events = await database.snapshot(
			(session) => readParked(session, range),
			'read-committed',
		);
		if (events.length === 0) return false;
		queue.waiting.push(...events);
		this.#buffered += events.length;
		this.#ready.push(queue);
		this.#deliverReady();
		return true;
	}

	/** Resumes the parked keys that are due. */
	async #takeParked(): Promise<void> {
		const { database, subscriber, clock } = this.#parts;
		const nowMs = clock.wallMs();
		const pollAtMs = nowMs + eventLimits.parkedPollIntervalMs;
		// A time beyond the longest delay comes from a clock that was ahead.
		if (this.#parkedDueMs > nowMs && this.#parkedDueMs <= pollAtMs) return;
		const latestMs = nowMs + longestDelayMs(this.#retries);
		const isDue = (atMs: number) => atMs <= nowMs || (atMs > latestMs && atMs !== neverMs);
		const taken = this.#queues.values().filter(({ isParked }) => isParked).length;
		// Reserve half of the deliveries for healthy keys.
		const most = Math.ceil(this.#parts.limits.subscriberConcurrency / 2);
		if (taken >= most) return;
		const parked = await database.snapshot(
			(session) => listParked(session, subscriber.service, most + 1, this.claim),
			'read-committed',
		);
		this.#mayHaveParked = parked.length > 0;
		const own = parked.filter(({ key }) => isInShare(this.claim, key));
		const others = own.filter(({ key }) => !this.#queues.has(key));
		// Rows without a key hash pass the filter of every share, so those of other shares may have filled this page.
		const mayBeHidden = parked.length > most && own.length < parked.length;
		const due = others.filter(({ nextAtMs }) => isDue(nextAtMs)).slice(0, most - taken);
		this.#parkedDueMs = Math.min(
			others.find((one) => !due.includes(one))?.nextAtMs ?? Infinity,
			mayBeHidden ? nowMs + databaseLimits.pollIntervalMs : pollAtMs,
		);
		for (const { key, position, attempts } of due) {
			const queue = { ...newQueue(key, true, position), attempts, isRetry: attempts > 0 };
			this.#queues.set(key, queue);
			await this.#resume(queue);
		}
	}

	async #resume(queue: KeyQueue): Promise<void> {
		try {
			if (await this.#refill(queue)) return;
			queue.attempts = 0;
			await this.#settle(queue);
		} catch (error) {
			// The key is still parked in the database. In memory, nothing would ever deliver or release it.
			this.#queues.delete(queue.key);
			this.#parkedDueMs = 0;
			throw error;
		}
	}

	/** Updates the gauges at intervals, because counting many events is slow. */
	async #count(): Promise<void> {
		const { clock, database } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (nowMs - this.#countedMs < eventLimits.countIntervalMs) return;
		this.#countedMs = nowMs;
		const reader = this.#parts.subscriber.service;
		const { waiting, oldestAtMs, keys } = await database.snapshot(
			(session) =>
				countBacklog(session, { reader, events: this.events, position: this.#progress.position }),
			'read-committed',
		);
		this.#waiting.value = waiting;
		this.#age.value =
			oldestAtMs === undefined ? 0 : Math.max(0, (clock.wallMs() - oldestAtMs) / 1_000);
		this.#retryingKeys.value = keys.retrying;
		this.#failedKeys.value = keys.failed;
	}

	/** With a claim, each poll saves the cursor, so that all readers share one commit. The time is for polls that fail. */
	#nextSaveMs(): number {
		const { cursorSaveIntervalMs, countIntervalMs } = eventLimits;
		return this.#parts.clock.monotonicMs() + (this.claim ? countIntervalMs : cursorSaveIntervalMs);
	}

	/** Saves the cursor. After a crash, later events are delivered again. */
	async #savePosition(): Promise<void> {
		const { database, subscriber, faults } = this.#parts;
		const { position } = this.#progress;
		this.#saveDueMs = this.#nextSaveMs();
		if (position === this.#savedPosition || faults?.strikes('point.cursor-unsaved') === true)
			return;
		const { claim } = this;
		await singleStatement(database, 'transaction', async (session) => {
			this.#checkContinuity();
			await (claim
				? moveShare(session, subscriber.service, claim, position)
				: moveReader(session, subscriber.service, position, this.events));
		});
		this.#savedPosition = position;
	}

	/** A claim may outlive the events that were read under it. Call it within each transaction that stores a position. */
	#checkContinuity(): void {
		if (this.#parts.database.continuity?.breaks !== this.#breaks) throw new ClaimLost();
	}

	#log(message: string, fields: Readonly<Record<string, unknown>>): void {
		const { database, subscriber, telemetry } = this.#parts;
		const names = { service: database.name, subscriber: subscriber.service };
		telemetry.log('warn', message, { ...names, ...fields });
	}
}
