import { Lease } from '../../database/lease.ts';
import { singleStatement } from '../../database/single-statement.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import { limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { alignCursor, type Backfill } from './backfill.ts';
import { hasUnnumbered, numberEvents, type StoredEvent } from './log.ts';
import { ReaderQueue, type Subscriber } from './reader-queue.ts';
import { listReaders } from './readers.ts';
import { Retention } from './retention.ts';

export interface LogDispatcherParts {
	/** The database of the emitting service. */
	readonly database: Database;
	/** Connects to a subscribing service. */
	readonly subscriberOf: (service: string) => Subscriber;
	/** See `ServiceOptions.keepEventsMs`. */
	readonly keptMs?: number | undefined;
	/** The unique name of this instance. */
	readonly instance: string;
	readonly host: Pick<Host, 'clock' | 'random' | 'faults'>;
	readonly telemetry: Telemetry;
}

/**
 * Delivers the log of one service to its readers, each at its own pace. If several instances share
 * the database, only the holder of a lease delivers. A successor continues at the saved cursors;
 * subscribers ignore events that they have already seen.
 */
export class LogDispatcher {
	readonly #parts: LogDispatcherParts;
	readonly #clock: Clock;
	readonly #queues = new Map<string, ReaderQueue>();
	/** The readers whose queues are being opened or replaced. */
	readonly #replacing = new Map<string, Promise<void>>();
	readonly #retention: Retention;
	readonly #lease: Lease | undefined;
	#looking: Promise<void> | undefined;
	#lookAgain = false;
	#lookAtMs = Infinity;
	#numbering: Promise<void> | undefined;
	#numberAgain = false;
	#timer: Timer | undefined;
	#numberTimer: Timer | undefined;
	#ending: Promise<unknown> = Promise.resolve();
	#closed = false;

	constructor(parts: LogDispatcherParts) {
		const { database, host, instance, telemetry } = parts;
		this.#parts = parts;
		this.#clock = host.clock;
		this.#retention = new Retention({
			database,
			clock: host.clock,
			telemetry,
			keptMs: parts.keptMs,
			dropped: (reader) => void this.#closeQueue(reader),
		});
		if (!database.shared) return;
		this.#lease = new Lease({
			database,
			clock: host.clock,
			name: 'delivery',
			holder: instance,
			gained: () => this.#open(),
			lost: () => this.#stop(),
		});
	}

	start(): void {
		if (this.#lease === undefined) this.#open();
		else this.#lease.start();
	}

	/**
	 * Called when events may have been committed.
	 *
	 * @param events Committed events that have positions, which saves reading them.
	 */
	wake(events: readonly StoredEvent[] = []): void {
		if (!this.#delivers) return;
		if (this.#lease === undefined) this.#offer(events);
		else this.#number();
	}

	/** Called when parked keys may have become due. Another instance that delivers notices within 30 s. */
	retryParked(): void {
		for (const queue of this.#queues.values()) queue.retryParked();
	}

	/** Called when a service may have subscribed. */
	readersChanged(): void {
		if (!this.#delivers) return;
		this.#look();
		this.retryParked();
	}

	/** Waits for the deliveries in progress, and saves the cursors. */
	async close(): Promise<void> {
		this.#closed = true;
		this.#stop();
		await Promise.all([this.#looking, this.#numbering]);
		await Promise.all([this.#ending, ...this.#replacing.values()]);
		await this.#lease?.close();
	}

	get #delivers(): boolean {
		return !this.#closed && (this.#lease === undefined || this.#lease.held);
	}

	#open(): void {
		this.#retention.start();
		this.#look();
		this.wake();
	}

	/** Stops delivering, because the lease is lost. Deliveries in progress end by themselves. */
	#stop(): void {
		this.#timer?.cancel();
		this.#lookAtMs = Infinity;
		this.#numberTimer?.cancel();
		const closing = [...this.#queues.keys()].map((reader) => this.#closeQueue(reader));
		this.#ending = Promise.all([this.#ending, this.#retention.stop(), ...closing]);
	}

	async #closeQueue(reader: string): Promise<void> {
		const queue = this.#queues.get(reader);
		this.#queues.delete(reader);
		await queue?.close();
	}

	#offer(events: readonly StoredEvent[]): void {
		for (const queue of this.#queues.values()) queue.offer(events);
	}

	/** Assigns positions to committed events, and hands them to the readers. */
	#number(): void {
		this.#numberAgain = true;
		this.#numbering ??= this.#numberAll().finally(() => {
			this.#numbering = undefined;
			this.#pollLater();
		});
	}

	/** Polls too, because a notification of another instance may be lost. */
	#pollLater(): void {
		if (!this.#delivers) return;
		this.#numberTimer?.cancel();
		this.#numberTimer = this.#clock.setTimer(limits.pollEveryMs, () => void this.#poll());
		this.#numberTimer.keepAlive(false);
	}

	async #poll(): Promise<void> {
		const look = singleStatement(this.#parts.database, 'snapshot', hasUnnumbered);
		// Without an answer, the attempt to number them reports why.
		if (await look.catch(() => true)) this.#number();
		else this.#pollLater();
	}

	async #numberAll(): Promise<void> {
		const { database } = this.#parts;
		try {
			while (this.#numberAgain && this.#delivers) {
				this.#numberAgain = false;
				const numbered = await singleStatement(database, 'transaction', numberEvents);
				if (numbered.length === 0) continue;
				this.#offer(numbered);
				if (numbered.length === limits.eventsNumberedAtOnce) this.#numberAgain = true;
			}
		} catch (error) {
			this.#log('events could not be numbered', { error: String(error) });
		}
	}

	/** Reads the readers, and again at intervals, because another instance may have added one. */
	#look(): void {
		this.#lookAgain = true;
		this.#looking ??= this.#findReaders().finally(() => {
			this.#looking = undefined;
			if (this.#lookAgain && this.#delivers) this.#look();
			else this.#lookIn(limits.subscriptionsReadEveryMs);
		});
	}

	/** Plans the next look, unless an earlier one is planned. */
	#lookIn(pauseMs: number): void {
		const atMs = this.#clock.monotonicMs() + pauseMs;
		if (!this.#delivers || atMs >= this.#lookAtMs) return;
		this.#timer?.cancel();
		this.#lookAtMs = atMs;
		this.#timer = this.#clock.setTimer(pauseMs, () => {
			this.#lookAtMs = Infinity;
			this.#look();
		});
		this.#timer.keepAlive(false);
	}

	async #findReaders(): Promise<void> {
		const { database } = this.#parts;
		this.#lookAgain = false;
		try {
			const readers = await database.snapshot(listReaders, 'read-committed');
			for (const { reader, events = [] } of readers) {
				const current = this.#queues.get(reader)?.events ?? [];
				if (current.join() === events.join() || this.#replacing.has(reader)) continue;
				this.#replacing.set(reader, this.#replaceQueue(reader));
			}
		} catch (error) {
			this.#log('the readers of the log could not be read', { error: String(error) });
		}
	}

	/** Opens the queue for the current subscriptions of a reader. Its deliveries in progress delay no other reader. */
	async #replaceQueue(reader: string): Promise<void> {
		const { database, subscriberOf, host, telemetry } = this.#parts;
		const { clock, random, faults } = host;
		let pauseMs = 0;
		try {
			await this.#closeQueue(reader);
			if (!this.#delivers) return;
			const cursor = await database.transaction(
				(session) => alignCursor(session, reader, clock.wallMs()),
				'read-committed',
			);
			for (const backfill of cursor?.backfills ?? []) this.#report(reader, backfill);
			if (!this.#delivers || cursor === undefined || cursor.events.length === 0) return;
			const { events, position } = cursor;
			const subscriber = subscriberOf(reader);
			const parts = { database, subscriber, events, position, clock, random, telemetry, faults };
			const queue = new ReaderQueue(parts);
			this.#queues.set(reader, queue);
			queue.wake();
		} catch (error) {
			this.#log('the readers of the log could not be read', { error: String(error) });
			pauseMs = limits.pollEveryMs;
		} finally {
			this.#replacing.delete(reader);
			// The subscriptions may have changed again meanwhile.
			this.#lookIn(pauseMs);
		}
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
