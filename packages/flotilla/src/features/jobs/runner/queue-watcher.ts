import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Workers } from '../../../work/workers.ts';
import { jobLimits } from '../limits.ts';
import type { Schedule } from '../model/schedule.ts';
import { takeOver } from '../store/endings.ts';
import { retryFailed } from '../store/queue.ts';
import { poll, type Survey, showsJobs, survey } from '../store/survey.ts';
import { DeclaredSchedules } from './declared-schedules.ts';
import type { QueueClock } from './queue-clock.ts';

/** For so long after its start, a poll lets an instance start new jobs without a claim. A pause takes effect within it. */
export const pollValidityMs: number = 2 * databaseLimits.pollIntervalMs;

export interface QueueWatcherParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly queueClock: QueueClock;
	readonly workers: Workers;
	/** The schedules of the implementation, by the ids of their jobs. */
	readonly schedules: ReadonlyMap<string, Schedule>;
}

export interface Findings extends Survey {
	/** Whether it is the first survey that has begun after a break of the database. See `Continuity`. */
	readonly isAfterBreak: boolean;
}

/**
 * Polls a queue for all that nobody has announced: paused lanes, workers that have crashed, jobs whose notification was lost,
 * and the schedules of other versions. It writes only when it finds something.
 *
 * Every service that needs a command can enqueue it, but most never do. So it polls rarely until it has seen a job.
 */
export class QueueWatcher {
	readonly #parts: QueueWatcherParts;
	readonly #schedules: DeclaredSchedules;
	/** All times are on the monotonic clock. */
	#pollAtMs = -Infinity;
	#surveyAtMs = -Infinity;
	#validUntilMs = -Infinity;
	#lastSurveyMs = 0;
	/** The breaks of the database before the last survey. */
	#breaks = 0;
	/** Whether this instance has started, or the clock was set back, and the times of jobs have not been corrected since. */
	#mustBegin = false;
	#isInUse = false;

	constructor(parts: QueueWatcherParts) {
		this.#parts = parts;
		this.#schedules = new DeclaredSchedules(parts.database, parts.clock, parts.schedules);
	}

	/** The time until the next poll. */
	get waitMs(): number {
		return Math.max(0, this.#pollAtMs - this.#parts.clock.monotonicMs());
	}

	/** Whether no lane can have been paused unnoticed. */
	get isCurrent(): boolean {
		return this.#pollAtMs > -Infinity && this.#parts.clock.monotonicMs() < this.#validUntilMs;
	}

	/** Whether this instance has seen or heard of a job since its start. */
	get isInUse(): boolean {
		return this.#isInUse;
	}

	/** Brings the next poll forward. */
	hurry(): void {
		this.#pollAtMs = Math.min(this.#pollAtMs, this.#parts.clock.monotonicMs());
	}

	/** Called when anything may have changed. */
	invalidate(): void {
		this.#isInUse = true;
		this.#pollAtMs = -Infinity;
		this.#surveyAtMs = -Infinity;
		this.#validUntilMs = -Infinity;
	}

	/** @param onPaused Gets the paused lanes. @returns A survey, if one was due. */
	async poll(onPaused: (operations: readonly string[]) => void): Promise<Findings | undefined> {
		const { database, clock, queueClock, workers } = this.#parts;
		const startMs = clock.monotonicMs();
		this.#pollAtMs = startMs + this.#intervalMs;
		try {
			const { nowMs, paused, leases } = await singleStatement(database, 'snapshot', (session) =>
				poll(session, sharedNow(database, clock), workers.isMember),
			);
			this.#mustBegin = queueClock.read(nowMs) || this.#mustBegin;
			onPaused(paused);
			if (this.#pollAtMs > -Infinity)
				this.#validUntilMs = database.kind !== 'embedded' ? startMs + pollValidityMs : Infinity;
			const hasLostWorker = await workers.observe(leases);
			const hasChanged = (await this.#correctTimes(nowMs)) || hasLostWorker;
			const found = hasChanged || startMs >= this.#surveyAtMs ? await this.#survey() : undefined;
			this.#isInUse ||= leases.length > 0 || (found !== undefined && showsJobs(found));
			this.#pollAtMs = Math.min(this.#pollAtMs, startMs + this.#intervalMs);
			return found;
		} catch (error) {
			this.#pollAtMs = Math.min(this.#pollAtMs, startMs + databaseLimits.pollIntervalMs);
			throw error;
		}
	}

	get #intervalMs(): number {
		const mayMissJobs = this.#parts.database.kind !== 'embedded' && this.#isInUse;
		return mayMissJobs ? databaseLimits.pollIntervalMs : jobLimits.quietPollIntervalMs;
	}

	/** Returns whether it has written. After a start, jobs that have failed run again at once: an update may have fixed them. */
	async #correctTimes(nowMs: number): Promise<boolean> {
		const { database, clock } = this.#parts;
		if (!this.#mustBegin) return this.#schedules.correct(nowMs);
		await database.transaction(async (session) => {
			await retryFailed(session, sharedNow(database, clock));
			await this.#schedules.declare(session, nowMs);
		}, 'read-committed');
		this.#mustBegin = false;
		return true;
	}

	async #survey(): Promise<Findings> {
		const { database, clock, workers } = this.#parts;
		const startMs = clock.monotonicMs();
		const breaks = database.continuity?.breaks ?? 0;
		this.#surveyAtMs = startMs;
		const found = await singleStatement(database, 'snapshot', (session) =>
			survey(session, workers.name),
		);
		// Dead rows make surveys slow, so they become rarer. One slow survey alone may have met a stall.
		const tookMs = clock.monotonicMs() - startMs;
		const restMs = Math.min(tookMs, this.#lastSurveyMs) / jobLimits.surveyShare;
		this.#lastSurveyMs = tookMs;
		const openings = [...found.openings];
		for (const gone of found.gone) {
			openings.push(
				...(await database.transaction((session) => takeOver(session, gone), 'read-committed')),
			);
		}
		// Only now, so that the next poll repeats a survey whose takeover has failed.
		this.#surveyAtMs += Math.min(restMs, jobLimits.surveyIntervalMaxMs);
		const isAfterBreak = breaks !== this.#breaks;
		this.#breaks = breaks;
		const started = found.gone.length === 0 ? found.started : new Map();
		return { ...found, openings, started, isAfterBreak };
	}
}
