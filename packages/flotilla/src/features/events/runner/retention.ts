import { ExpiryClock } from '../../../database/clocks/expiry-clock.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Limits } from '../../../limits.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { eventLimits } from '../limits.ts';
import type { Reader } from '../model/subscriptions.ts';
import { deleteOldEvents } from '../store/log-deletion.ts';
import { dropReader, listReaders } from '../store/readers.ts';
import { expireStartPoints } from '../store/start-points.ts';

export interface RetentionParts {
	/** The database of the emitting service. */
	readonly database: Database;
	readonly clock: Clock;
	readonly telemetry: Telemetry;
	/** Whether this instance delivers the log. The others do not sweep it. */
	readonly isInCharge: () => boolean;
	/** Called after a reader has been dropped. */
	readonly dropped: (reader: string) => void;
	readonly limits: Limits;
}

const dayMs = 86_400_000;

/**
 * Deletes old events that every reader has passed. A reader that no longer runs would keep
 * the log forever, so it is dropped after `inactiveReaderRetentionMs`, after a daily warning.
 */
export class Retention {
	readonly #parts: RetentionParts;
	readonly #expiry: ExpiryClock;
	readonly #task: BackgroundTask;
	#warnedMs = Number.NEGATIVE_INFINITY;
	/** The readers that had not renewed for too long at the last poll. */
	#silent: ReadonlySet<string> = new Set();

	constructor(parts: RetentionParts) {
		this.#parts = parts;
		this.#expiry = new ExpiryClock(parts.clock);
		this.#task = new BackgroundTask({
			clock: parts.clock,
			intervalMs: eventLimits.sweepIntervalMs,
			run: () => this.#sweep(),
			onError: (error) => {
				const fields = { service: parts.database.name, error: String(error) };
				parts.telemetry.log('warn', 'old events could not be deleted', fields);
			},
		});
	}

	start(): void {
		this.#task.start(eventLimits.sweepIntervalMs);
	}

	close(): Promise<void> {
		return this.#task.close();
	}

	async #sweep(): Promise<void> {
		const { database, isInCharge, limits } = this.#parts;
		const keptMs = limits.eventRetentionMs;
		const nowMs = this.#expiry.nowMs();
		if (!isInCharge()) return;
		await this.#checkReaders(await database.snapshot(listReaders), nowMs);
		await database.transaction((session) => expireStartPoints(session, nowMs));
		if (keptMs === Number.POSITIVE_INFINITY) return;
		let deleted: number;
		do {
			deleted = await database.transaction((session) => deleteOldEvents(session, nowMs - keptMs));
		} while (deleted === eventLimits.sweepBatchSize && isInCharge());
	}

	async #checkReaders(readers: readonly Reader[], nowMs: number): Promise<void> {
		const { database, telemetry, dropped, limits } = this.#parts;
		const isWarning = nowMs - this.#warnedMs >= dayMs;
		const before = this.#silent;
		const isTooSilent = ({ renewedAtMs }: Reader) =>
			nowMs - renewedAtMs >= limits.inactiveReaderRetentionMs;
		this.#silent = new Set(readers.filter(isTooSilent).map(({ reader }) => reader));
		for (const { reader, renewedAtMs } of readers) {
			const silentMs = nowMs - renewedAtMs;
			if (silentMs < dayMs) continue;
			const fields = { service: database.name, reader, silent_days: Math.floor(silentMs / dayMs) };
			// The clock may have jumped, after a machine slept for example: a running reader renews before the next poll.
			if (this.#silent.has(reader) && before.has(reader)) {
				await database.transaction((session) => dropReader(session, reader));
				telemetry.log(
					'warn',
					'a reader was dropped, and its unread events are no longer kept',
					fields,
				);
				dropped(reader);
			} else if (isWarning) {
				telemetry.log('warn', 'events are kept for a reader that is not running', fields);
				this.#warnedMs = nowMs;
			}
		}
	}
}
