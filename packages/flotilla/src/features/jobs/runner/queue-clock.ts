import { databaseLimits } from '../../../database/limits.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { jobLimits } from '../limits.ts';

/** Estimates the clock of a database without asking it. Only the database decides whether a job is due. */
export class QueueClock {
	readonly #database: Database;
	readonly #clock: Clock;
	readonly #telemetry: Telemetry;
	/** The difference between that clock and the monotonic one at the last reading. */
	#offsetMs: number | undefined;
	#readMs = Infinity;
	#lastPlace = 0;

	constructor(database: Database, clock: Clock, telemetry: Telemetry) {
		this.#database = database;
		this.#clock = clock;
		this.#telemetry = telemetry;
	}

	/** The current time in whole milliseconds since 1970. For a server it lags by the time that a response takes. */
	nowMs(): number {
		const isOnServer = this.#database.kind === 'server';
		if (isOnServer && this.#offsetMs !== undefined) {
			return Math.floor(this.#clock.monotonicMs() + this.#offsetMs);
		}
		return Math.floor(this.#database.nowMs?.() ?? this.#clock.wallMs());
	}

	/** The place in line of a job that is enqueued now. A small correction of the estimate does not change the order. */
	nextPlace(): number {
		const nowMs = this.nowMs();
		const isCorrection = nowMs < this.#lastPlace && this.#lastPlace - nowMs < jobLimits.claimLagMs;
		if (!isCorrection) this.#lastPlace = nowMs;
		return this.#lastPlace;
	}

	/**
	 * Takes a reading that has just arrived.
	 *
	 * @returns Whether it is the first one, or the clock was set back.
	 */
	read(nowMs: number): boolean {
		const offsetMs = nowMs - this.#clock.monotonicMs();
		this.#reportJump(offsetMs - (this.#offsetMs ?? offsetMs));
		const isEarlier = nowMs < this.#readMs;
		this.#offsetMs = offsetMs;
		this.#readMs = nowMs;
		return isEarlier;
	}

	/** Jobs follow the clock, because it may be right now: after a correction, or a sleep of the machine. */
	#reportJump(jumpMs: number): void {
		if (Math.abs(jumpMs) <= databaseLimits.clockJumpMs) return;
		this.#telemetry.log('error', 'the clock of jobs has jumped', {
			service: this.#database.name,
			days: Math.round(jumpMs / 86_400_000),
			remedy:
				'Delayed jobs and sleeping sagas run early or late by that much. Correct a wrong clock, and check their times with `flotilla jobs list`.',
		});
	}
}
