import type { Clock } from '../../../host/clock.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import type { Schedule } from '../model/schedule.ts';
import { declareSchedule, readPlannedRuns, replanSchedule } from '../store/schedules.ts';

/** Keeps the stored schedules of a service equal to those that this version declares. */
export class DeclaredSchedules {
	readonly #database: Database;
	readonly #clock: Clock;
	readonly #schedules: ReadonlyMap<string, Schedule>;
	/** The time of the run that this instance has postponed last, by the id of its schedule. */
	readonly #postponed = new Map<string, number>();
	#comparedAtMs = -Infinity;

	/** @param schedules By the ids of their jobs. */
	constructor(database: Database, clock: Clock, schedules: ReadonlyMap<string, Schedule>) {
		this.#database = database;
		this.#clock = clock;
		this.#schedules = schedules;
	}

	/** Inserts the schedules that are new, and corrects those whose version or times have changed, or whose clock was set back. */
	async declare(session: SqlSession, nowMs: number): Promise<void> {
		for (const schedule of this.#schedules.values())
			await declareSchedule(session, schedule, nowMs);
	}

	/**
	 * Corrects, from time to time, the runs that an instance of another version has planned by its own times. It postpones each
	 * run only once, and the other one brings it forward again while it lives: else the two could postpone a run forever.
	 *
	 * @returns Whether it has changed any.
	 */
	async correct(nowMs: number): Promise<boolean> {
		const sinceMs = this.#clock.monotonicMs() - this.#comparedAtMs;
		if (
			this.#database.kind === 'embedded' ||
			this.#schedules.size === 0 ||
			sinceMs < jobLimits.countIntervalMs
		)
			return false;
		this.#comparedAtMs = this.#clock.monotonicMs();
		const planned = await this.#database.snapshot(
			(session) => readPlannedRuns(session, [...this.#schedules.keys()], nowMs),
			'read-committed',
		);
		let hasChanged = false;
		for (const [id, plannedMs] of planned) {
			const schedule = this.#schedules.get(id) as Schedule;
			const ownMs = schedule.next(nowMs);
			// A run may have ended since the clock was read.
			if (
				plannedMs === ownMs ||
				(plannedMs === schedule.next(ownMs) && ownMs - nowMs < jobLimits.countIntervalMs)
			)
				continue;
			if (plannedMs < ownMs && this.#postponed.get(schedule.id) === plannedMs) continue;
			await this.#database.transaction(
				(session) => replanSchedule(session, schedule, nowMs),
				'read-committed',
			);
			if (plannedMs < ownMs) this.#postponed.set(schedule.id, plannedMs);
			hasChanged = true;
		}
		return hasChanged;
	}
}
