import { reportFailure } from '../../../admin/failed-work.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import { longestDelayMs } from '../model/delivery-retries.ts';
import type { StoredEvent } from '../model/event.ts';
import { backlogged, type Key, type Parking } from '../model/key-life.ts';
import { type KeyQueue, type KeyQueues, parkingPosition } from '../model/key-queues.ts';
import { failedEventId, isDue, type ParkedKey, rowOfKey } from '../model/parked-key.ts';
import { listParked, parkKey, readParked, releaseKey } from '../store/parked.ts';
import { holdClaim } from '../store/shares.ts';
import type { ReaderCursor } from './reader-cursor.ts';
import type { ReaderParts } from './reader-parts.ts';

/** Reads and writes the rows of one reader's parked keys, and knows when the next one is due. */
export class ParkedKeys {
	readonly #parts: ReaderParts;
	readonly #cursor: ReaderCursor;
	#mayExist: boolean;
	/** The time of the next poll, on the wall clock. */
	#dueMs: number;

	constructor(parts: ReaderParts, cursor: ReaderCursor) {
		this.#parts = parts;
		this.#cursor = cursor;
		// An empty log has no parked keys.
		this.#mayExist = parts.head > 0;
		this.#dueMs = this.#mayExist ? 0 : parts.clock.wallMs() + eventLimits.parkedPollIntervalMs;
	}

	/** Whether keys may be parked. It is unknown before the first poll. */
	get mayExist(): boolean {
		return this.#mayExist;
	}

	get dueInMs(): number {
		return Math.max(this.#dueMs - this.#parts.clock.wallMs(), 0);
	}

	makeDue(): void {
		this.#dueMs = 0;
	}

	/** Lists the keys to resume, if a poll is due. */
	async poll(queues: KeyQueues): Promise<readonly ParkedKey[]> {
		const { database, subscriber, clock, claim, policies, limits } = this.#parts;
		const nowMs = clock.wallMs();
		const pollAtMs = nowMs + eventLimits.parkedPollIntervalMs;
		// A time beyond the next regular poll comes from a clock that was ahead.
		if (this.#dueMs > nowMs && this.#dueMs <= pollAtMs) return [];
		const longestMs = longestDelayMs({ policies: policies(), limits });
		// Reserve half of the deliveries for healthy keys.
		const most = Math.ceil(limits.subscriberConcurrency / 2);
		const places = most - queues.resumed;
		if (places <= 0) return [];
		const rows = await database.snapshot(
			(session) => listParked(session, subscriber.service, most + 1, claim),
			'read-committed',
		);
		this.#mayExist = rows.length > 0;
		const waiting = rows.filter(({ key }) => !queues.has(key));
		const due = waiting.filter((row) => isDue(row, nowMs, longestMs)).slice(0, places);
		const first = waiting.find((row) => !due.includes(row));
		this.#dueMs = Math.min(first?.nextAtMs ?? pollAtMs, pollAtMs);
		return due;
	}

	/** Reads the next events of a key that catches up, as far as the log was read. */
	read({ key, tenant, position }: KeyQueue): Promise<readonly StoredEvent[]> {
		const { database, subscriber, events } = this.#parts;
		const range = {
			reader: subscriber.service,
			key,
			events,
			from: position,
			until: this.#cursor.progress.readOf(tenant),
			count: eventLimits.readAheadPerKey,
		};
		this.#mayExist = true;
		return database.snapshot((session) => readParked(session, range), 'read-committed');
	}

	/** @throws {ClaimLost} */
	async park(queue: KeyQueue, step: Key & Parking): Promise<void> {
		const { subscriber, clock, onState } = this.#parts;
		const place = { key: queue.key, position: parkingPosition(queue), nowMs: clock.wallMs() };
		const row = rowOfKey(step, place);
		this.#mayExist = true;
		await this.#write((session) => parkKey(session, subscriber.service, row));
		onState?.('event.parked');
		this.#dueMs = Math.min(this.#dueMs, row.nextAtMs);
		if (step.isReported) this.#report(queue, step);
	}

	/**
	 * Parks the keys of events that are not in memory, each at its first event.
	 *
	 * @throws {ClaimLost}
	 */
	async parkBacklog(events: readonly StoredEvent[]): Promise<void> {
		const { subscriber, clock } = this.#parts;
		const nowMs = clock.wallMs();
		const firsts = new Map(events.toReversed().map((one) => [one.orderingKey, one.position]));
		const rows = [...firsts].map(([key, position]) =>
			rowOfKey(backlogged, { key, position, nowMs }),
		);
		this.#mayExist = true;
		this.makeDue();
		await this.#write(async (session) => {
			await Promise.all(rows.map((row) => parkKey(session, subscriber.service, row)));
		});
	}

	/** @throws {ClaimLost} */
	async release({ key }: KeyQueue): Promise<void> {
		const { subscriber, events, onState } = this.#parts;
		await this.#write((session) =>
			releaseKey(session, { reader: subscriber.service, key, events }),
		);
		onState?.('event.released');
	}

	#write(change: (session: SqlSession) => Promise<void>): Promise<void> {
		const { database, subscriber, claim } = this.#parts;
		return database.transaction(async (session) => {
			this.#cursor.checkContinuity();
			await holdClaim(session, subscriber.service, claim);
			await change(session);
		}, 'read-committed');
	}

	#report({ key, waiting }: KeyQueue, { state, attempts, error }: Key & Parking): void {
		const { database, subscriber, telemetry } = this.#parts;
		reportFailure(telemetry, database.name, {
			kind: 'event',
			id: failedEventId(subscriber.service, key),
			name: (waiting[0] as StoredEvent).event,
			state: state === 'failed' ? 'failed' : 'retrying',
			attempts,
			error,
		});
	}
}
