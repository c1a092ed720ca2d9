import type { Clock } from '../../host/clock.ts';
import type { FollowedLog } from '../event-streaming/followed-log.ts';
import type { Page, PageRequest } from '../event-streaming/log-pages.ts';
import { eventLimits } from '../events/limits.ts';
import type { Mark } from '../events/model/epochs.ts';
import { Watcher } from '../events/runner/watcher.ts';

export interface PacedLogParts {
	readonly log: FollowedLog;
	/** The addresses of the events that any projection of the service handles. */
	readonly events: readonly string[];
	readonly clock: Clock;
	/** The limit `projectionIntervalMs`. */
	readonly intervalMs: number;
}

/**
 * A log as the projections of one service see it. Its head advances once in an interval, so they get their events in
 * batches, and nothing is read in between. Every page ends at that head at the latest. So projections that are up to
 * date have the same cursor, and share their next page.
 */
export class PacedLog {
	readonly #parts: PacedLogParts;
	readonly #rest: Watcher;
	#head: Mark | undefined;
	/** The earliest time of the next poll, on the monotonic clock. */
	#dueMs = 0;
	#poll: Promise<void> | undefined;
	#isClosed = false;

	constructor(parts: PacedLogParts) {
		this.#parts = parts;
		this.#rest = new Watcher(parts.clock);
	}

	/** The newest position at the last poll; `undefined` while the log is unavailable. */
	get head(): number | undefined {
		return this.#head?.position;
	}

	/** The same with its epoch. */
	get headMark(): Mark | undefined {
		return this.#head;
	}

	/** Resolves when `head` may have changed. Never rejects. */
	changed(): Promise<void> {
		this.#poll ??= this.#restAndPoll().finally(() => (this.#poll = undefined));
		return this.#poll;
	}

	/** Ends the current rest, or skips the next one. */
	hurry(): void {
		this.#rest.wake();
	}

	/** Forgets a head that nobody has watched, and that may therefore be old. */
	refresh(): void {
		if (this.#poll === undefined) this.#head = undefined;
	}

	/** Reads the next events up to `head`. */
	async page({ after, events, count }: Omit<PageRequest, 'key'>): Promise<Page> {
		const { log, events: all } = this.#parts;
		const head = this.head ?? Number.POSITIVE_INFINITY;
		// A smaller page searches for a poison event, so it must count only the events of its projection.
		const isShared = count === eventLimits.readBatchSize;
		const page = await log.page({ after, events: isShared ? all : events, count });
		// The log was restored from a backup, or the last poll has failed.
		if (page.head < head) this.hurry();
		const end = Math.max(head, after, page.first - 1);
		return {
			...page,
			events: page.events.filter(
				({ event, position }) => position <= end && events.includes(event),
			),
			until: Math.min(page.until, end),

			head: Math.min(page.head, end),
		};
	}

	close(): void {
		this.#isClosed = true;
		this.#rest.wake();
	}

	async #restAndPoll(): Promise<void> {
		const { log, clock, intervalMs } = this.#parts;
		const restMs = Math.ceil(this.#dueMs - clock.monotonicMs());
		if (restMs > 0) await this.#rest.idle(restMs);
		if (this.#isClosed) return;
		const known = this.#head;
		await log.changed(known);
		this.#head = log.head;
		const grown = known === undefined ? 0 : (this.head ?? 0) - known.position;
		// A rest would not make full batches any larger.
		const shouldRest = grown > 0 && grown < eventLimits.readBatchSize;
		this.#dueMs = shouldRest ? clock.monotonicMs() + intervalMs : 0;
	}
}
