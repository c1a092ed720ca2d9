import type { Gauge } from '../../../telemetry/series.ts';
import { eventLimits } from '../limits.ts';
import type { Progress } from '../model/progress.ts';
import { countBacklog } from '../store/parked.ts';
import type { ReaderParts } from './reader-parts.ts';

/** The metrics of the work that waits for one subscriber. */
export class BacklogGauges {
	readonly #parts: ReaderParts;
	readonly #gauges: Readonly<Record<'waiting' | 'age' | 'retrying' | 'failed', Gauge>>;
	/** The time of the next count, on the monotonic clock. */
	#dueMs: number;
	/** The position of the reader at the last count, if that has found nothing. */
	#emptyAt: number | undefined;

	constructor(parts: ReaderParts) {
		this.#parts = parts;
		const { metrics } = parts.telemetry;
		const labels = {
			'messaging.destination.name': parts.database.name,
			'messaging.consumer.group.name': parts.subscriber.service,
		};
		const help = 'Keys whose last delivery to a subscriber has failed.';
		const keys = (state: string) =>
			metrics.gauge('flotilla.events.failing_keys', help, { ...labels, state });
		this.#gauges = {
			waiting: metrics.gauge(
				'flotilla.events.waiting',
				'Events that a subscriber has yet to see.',
				labels,
			),
			age: metrics.gauge(
				'flotilla.events.oldest_age[s]',
				'How long the first of them has been waiting.',
				labels,
			),
			retrying: keys('retrying'),
			failed: keys('failed'),
		};
		// An empty log has nothing to count.
		this.#dueMs =
			parts.head === 0 ? parts.clock.monotonicMs() + eventLimits.countIntervalMs : -Infinity;
	}

	/** Counts only at intervals, which grow with the parked keys, because it reads all of those. */
	async updateIfDue(progress: Progress, mayHaveParked: boolean): Promise<void> {
		const { clock, database, subscriber, events, claim } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (nowMs < this.#dueMs) return;
		this.#dueMs = nowMs + eventLimits.countIntervalMs;
		const { position, read } = progress;
		// Another instance may park a key without a new event.
		const isAlone = (claim?.count ?? 1) === 1;
		if (this.#emptyAt === read && isAlone && !mayHaveParked) return;
		const { waiting, oldestAtMs, keys } = await database.snapshot(
			(session) => countBacklog(session, { reader: subscriber.service, events, position }),
			'read-committed',
		);
		this.#dueMs += keys.retrying + keys.failed + keys.backlogged;
		this.#emptyAt = waiting + keys.retrying + keys.failed === 0 ? position : undefined;
		const gauges = this.#gauges;
		gauges.waiting.value = waiting;
		gauges.age.value =
			oldestAtMs === undefined ? 0 : Math.max(0, (clock.wallMs() - oldestAtMs) / 1_000);
		gauges.retrying.value = keys.retrying;
		gauges.failed.value = keys.failed;
	}

	/** Another instance may deliver from now on, and the last count would keep an alert firing. */
	clear(): void {
		for (const gauge of Object.values(this.#gauges)) gauge.value = 0;
	}
}
