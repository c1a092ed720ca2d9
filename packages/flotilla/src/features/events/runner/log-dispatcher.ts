import { uuidV7 } from '../../../context/identifiers.ts';
import { taskLease } from '../../../database/leases/lease.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Database } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import type { Limits } from '../../../limits.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { AttemptLog } from '../../../work/attempt-log.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { commitMessageOf } from '../model/notifications.ts';
import type { Claim } from '../model/share.ts';
import { isSameShare } from '../model/share.ts';
import type { Reader } from '../model/subscriptions.ts';
import { hasPending, isLogEmpty, numberPending } from '../store/append.ts';
import { alignCursor, type Backfill } from '../store/backfill.ts';
import { settleLog } from '../store/horizon.ts';
import { listReaders } from '../store/readers.ts';
import { Deliverers, type Poll } from './deliverers.ts';
import type { LogEpochs } from './log-epochs.ts';
import { LogReads } from './log-reads.ts';
import type { Subscriber } from './reader-parts.ts';
import { ReaderQueue } from './reader-queue.ts';
import { Retention } from './retention.ts';

export interface LogDispatcherParts {
	/** The database of the emitting service. */
	readonly database: Database;
	readonly attempts: AttemptLog;
	/** Connects to a subscribing service. @param versionOf See `Reader.emitterVersion`. */
	readonly subscriberOf: (service: string, versionOf: () => number | undefined) => Subscriber;
	/** The name of this instance. */
	readonly instance: string;
	/** Whether this version of the service has durable events or aggregates. */
	readonly hasEvents: boolean;
	/** Has begun if `hasEvents`. */
	readonly epochs: LogEpochs;
	readonly host: Pick<Host, 'clock' | 'random' | 'faults' | 'onState'>;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

/**
 * Delivers the log of one service to its readers, each at its own pace. On a database server, each instance delivers a
 * share of the ordering keys; on a replicated database, the holder of a lease delivers all. A successor continues at the
 * saved cursors, and subscribers ignore events that they have already seen.
 */
export class LogDispatcher {
	readonly #parts: LogDispatcherParts;
	readonly #queues = new Map<string, ReaderQueue>();
	/** The readers whose queues are being opened or replaced. */
	readonly #replacing = new Map<string, Promise<void>>();
	/** Those of them whose subscriptions or shares may have changed in the meantime. */
	readonly #unchecked = new Set<string>();
	readonly #reads: LogReads;
	readonly #retention: Retention;
	/** Keeps a queue for each reader. It is active while this instance delivers. */
	readonly #readers: BackgroundTask;
	/** Assigns positions to pending events. */
	readonly #numbering: BackgroundTask;
	/** Makes the gaps of the log final. It runs only on a server. */
	readonly #settling: BackgroundTask;
	/** Whether events are known to be pending. */
	#hasPending = false;
	/** Set on a database server. */
	readonly #deliverers: Deliverers | undefined;
	/** Starts the deliverers of a service without events, if another version has written to its log. */
	readonly #awaitingEvents: BackgroundTask;
	/** Whether a queue waits for the next poll to be replaced. */
	#hasLostClaim = false;
	#renewals: ReadonlyMap<string, Reader> = new Map();

	constructor(parts: LogDispatcherParts) {
		const { database, host, telemetry } = parts;
		const { clock } = host;
		this.#parts = parts;
		this.#reads = new LogReads(database);
		if (database.kind === 'server') {
			this.#deliverers = new Deliverers({
				database,
				clock,
				holder: `${parts.instance}/${parts.attempts.worker}`,
				leaseMs: parts.limits.leaseMs,
				onPoll: (poll, previous) => this.#polled(poll, previous),
			});
		}
		this.#retention = new Retention({
			database,
			clock,
			telemetry,
			limits: parts.limits,
			isInCharge: () => this.#isDelivering && (this.#deliverers?.share?.index ?? 0) === 0,
			dropped: (reader) => void this.#closeQueue(reader),
		});
		this.#readers = new BackgroundTask({
			clock,
			lease: this.#deliverers ? undefined : taskLease('delivery', parts),
			// Another instance may have added a reader.
			intervalMs: eventLimits.subscriptionPollIntervalMs,
			run: () => this.#findReaders(),
			onError: (error) =>
				this.#log('the readers of the log could not be read', { error: String(error) }),
			onActive: () => this.wake(),
			onInactive: () => this.#closeQueues(),
		});
		this.#numbering = new BackgroundTask({
			clock,
			run: () => this.#number(),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => this.#log('events could not be numbered', { error: String(error) }),
		});
		this.#settling = new BackgroundTask({
			clock,
			run: () =>
				singleStatement(database, 'transaction', (session) => settleLog(session, database.dialect)),
			// The next poll asks again.
			onError: (error) => this.#log('the log could not be settled', { error: String(error) }),
		});
		this.#awaitingEvents = new BackgroundTask({
			clock,
			intervalMs: eventLimits.subscriptionPollIntervalMs,
			run: () => this.#joinUnlessEmpty(),
			onError: (error) => this.#log('the log could not be read', { error: String(error) }),
		});
		database.continuity?.onBreak(() => this.#forgetQueues());
	}

	start(): void {
		this.#retention.start();
		this.#numbering.start(Infinity);
		if (this.#deliverers !== undefined) this.#settling.start(Infinity);
		if (this.#deliverers === undefined) this.#readers.start();
		else if (this.#parts.hasEvents) this.#deliverers.start();
		else this.#awaitingEvents.start();
	}

	/**
	 * Called when events may have been committed.
	 *
	 * @param events Committed events that have positions, which saves reading them.
	 * @param keys The ordering keys of the commit, if they are known.
	 */
	wake(events: readonly StoredEvent[] = [], keys: readonly string[] = []): void {
		this.expectWork();
		if (this.#isReplicated) this.numberSoon();
		else this.#offer(events, keys);
	}

	/** Called when this instance may write to the log. */
	expectWork(): void {
		this.#deliverers?.expectWork();
	}

	/** Called when events may have been committed without positions. */
	numberSoon(): void {
		this.#hasPending = true;
		this.expectWork();
		if (this.#parts.database.kind !== 'embedded') this.#numbering.wake();
		else this.#offer([]);
	}

	/** Called when a transaction may have left a gap, and at intervals of positions. */
	settleSoon(): void {
		this.#settling.wake();
	}

	/** Called when parked keys may have become due. */
	retryParked(): void {
		for (const queue of this.#queues.values()) queue.retryParked();
	}

	/** Called when a service may have subscribed. */
	readersChanged(): void {
		this.#readers.wake();
		// Keys may have waited for its version.
		for (const queue of this.#queues.values()) if (queue.mayHaveParked) queue.retryParked();
	}

	/** Waits for the deliveries in progress, and saves the cursors. */
	async close(): Promise<void> {
		this.#readers.stop();
		const tasks = [this.#awaitingEvents, this.#numbering, this.#settling, this.#retention];
		await Promise.all(tasks.map((task) => task.close()));
		await this.#readers.close();
		await this.#deliverers?.close();
	}

	get #isReplicated(): boolean {
		return this.#parts.database.kind === 'replicated';
	}

	async #joinUnlessEmpty(): Promise<void> {
		const isEmpty = await singleStatement(this.#parts.database, 'snapshot', isLogEmpty);
		if (isEmpty) return;
		await this.#parts.epochs.begin();
		if (!this.#awaitingEvents.isActive) return;
		this.#awaitingEvents.stop();
		this.#deliverers?.start();
	}

	#uniqueName(): string {
		const { instance, host } = this.#parts;
		return `${instance}/${uuidV7(host.clock, host.random)}`;
	}

	/** Notifications may be lost, so a poll also finds the events of other instances. */
	#polled(poll: Poll, previous: Poll | undefined): void {
		if (poll.hasPending) this.numberSoon();
		if (poll.isUnsettled) this.settleSoon();
		if (previous === undefined) this.#readers.start();
		else if (!isSameShare(previous.share, poll.share) || this.#hasLostClaim) this.#readers.wake();
		else this.#passOn(poll);
		this.#hasLostClaim = false;
	}

	/** The cursors may share a transaction, and one order in all instances makes lock conflicts rarer. */
	#passOn({ share, head, shareHead }: Poll): void {
		for (const reader of [...this.#queues.keys()].sort()) {
			const queue = this.#queues.get(reader);
			// A queue keeps an earlier share until it is replaced.
			queue?.polled(head, isSameShare(queue.claim, share) ? shareHead : head);
		}
	}

	get #isDelivering(): boolean {
		return this.#readers.isActive;
	}

	/** Their positions may be lost ones, so new queues begin at the stored cursors. */
	#forgetQueues(): void {
		for (const [reader, queue] of [...this.#queues]) this.#claimLost(reader, queue);
	}

	/** Deliveries in flight end by themselves. */
	#closeQueues(): Promise<unknown> {
		const closing = [...this.#queues.keys()].map((reader) => this.#closeQueue(reader));
		return Promise.all([...closing, ...this.#replacing.values()]);
	}

	async #closeQueue(reader: string): Promise<void> {
		const queue = this.#queues.get(reader);
		this.#queues.delete(reader);
		await queue?.close();
	}

	#offer(events: readonly StoredEvent[], keys: readonly string[] = []): void {
		for (const queue of this.#queues.values()) queue.offer(events, keys);
	}

	/** Assigns positions to pending events, and hands them to the readers. */
	async #number(): Promise<void> {
		const { database } = this.#parts;
		if (this.#isReplicated && !this.#isDelivering) return;
		const isKnown = this.#hasPending;
		this.#hasPending = false;
		if (isKnown || (await singleStatement(database, 'snapshot', hasPending))) {
			const numbered = await singleStatement(database, 'transaction', (session) =>
				numberPending(session, database.dialect),
			);
			if (numbered.length > 0 || !this.#isReplicated) this.#offer(numbered);
			if (numbered.length === eventLimits.numberingBatchSize) this.numberSoon();
			if (!this.#isReplicated) database.notify(commitMessageOf([]));
		}
		// A notification of another instance may be lost.
		if (this.#isReplicated) this.#numbering.wakeIn(databaseLimits.pollIntervalMs);
	}

	async #findReaders(): Promise<void> {
		const readers = await this.#parts.database.snapshot(listReaders, 'read-committed');
		if (!this.#isDelivering) return;
		this.#renewals = new Map(readers.map((one) => [one.reader, one]));
		for (const { reader, events = [] } of readers) {
			const queue = this.#queues.get(reader);
			const isCurrent =
				(queue?.events ?? []).join() === events.join() &&
				(queue === undefined || isSameShare(queue.claim, this.#deliverers?.share));
			if (this.#replacing.has(reader)) this.#unchecked.add(reader);
			else if (!isCurrent) this.#replacing.set(reader, this.#replaceQueue(reader));
		}
	}

	/** Opens the queue for the current subscriptions of a reader. Its deliveries in progress delay no other reader. */
	async #replaceQueue(reader: string): Promise<void> {
		const { database, attempts, subscriberOf, host, telemetry, limits } = this.#parts;
		const { clock, random, faults, onState } = host;
		let delayMs = 0;
		try {
			await this.#closeQueue(reader);
			if (!this.#isDelivering) return;
			const share = this.#deliverers?.share;
			const claim: Claim | undefined = share && { ...share, holder: this.#uniqueName() };
			const cursor = await database.transaction(
				(session) => alignCursor(session, reader, clock.wallMs(), claim),
				'read-committed',
			);
			for (const backfill of cursor?.backfills ?? []) this.#report(reader, backfill);
			if (!this.#isDelivering || cursor === undefined || cursor.events.length === 0) return;
			const { events, position, head } = cursor;
			const subscriber = subscriberOf(reader, () => this.#renewals.get(reader)?.emitterVersion);
			const parts = {
				database,
				reads: this.#reads,
				subscriber,
				events,
				position,
				head,
				isRunning: (worker: string) =>
					this.#deliverers?.others.some((one) => one.endsWith(`/${worker}`)) === true,
				claim,
				onClaimLost: () => this.#claimLost(reader, queue),
				attempts,
				policies: () => this.#renewals.get(reader)?.retry ?? {},
				clock,
				random,
				telemetry,
				faults,
				onState,
				limits,
			};
			const queue: ReaderQueue = new ReaderQueue(parts);
			this.#queues.set(reader, queue);
			queue.start();
		} catch (error) {
			this.#log('the readers of the log could not be read', { error: String(error) });
			this.#unchecked.add(reader);
			delayMs = databaseLimits.pollIntervalMs;
		} finally {
			this.#replacing.delete(reader);
			if (this.#unchecked.delete(reader)) this.#readers.wakeIn(delayMs);
		}
	}

	/** Closes the queue until the next poll of the members. Claiming at once would take the keys back from their new holder. */
	#claimLost(reader: string, queue: ReaderQueue): void {
		if (this.#queues.get(reader) !== queue) return;
		this.#parts.host.onState?.('event.claim-lost');
		const closing = this.#closeQueue(reader).then(() => {
			this.#replacing.delete(reader);
			this.#hasLostClaim = true;
			this.#deliverers?.refresh();
		});
		this.#replacing.set(reader, closing);
	}

	#report(subscriber: string, { event, missed, overtaken, hasExpired }: Backfill): void {
		if (overtaken > 0) {
			this.#log('a new subscription gets events after later ones of the same key', {
				subscriber,
				event,
				events: overtaken,
				remedy: 'Check their effects. To keep the order, update a subscriber before its emitter.',
			});
		} else if (missed > 0) {
			const { database, telemetry } = this.#parts;
			const fields = { service: database.name, subscriber, event, events: missed };
			telemetry.log('info', 'a new subscription gets earlier events', fields);
		}
		if (!hasExpired) return;
		this.#log('a new subscription came too late to get earlier events', {
			subscriber,
			event,
			remedy: 'If the subscriber needs them, read what the log still has with `events()`.',
		});
	}

	#log(message: string, fields: Readonly<Record<string, unknown>>): void {
		const { database, telemetry } = this.#parts;
		telemetry.log('warn', message, { service: database.name, ...fields });
	}
}
