import { list, sql } from '../../../database/statements/sql.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import { keyOfRun, type Schedule } from '../model/schedule.ts';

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
		for (const schedule of this.#schedules.values()) {
			const { id, service, operation, version, next } = schedule;
			const dueMs = next(nowMs);
			await session.query(sql`
				insert into flotilla_jobs (id, service, operation, ordering_key, input, context,
					idempotency_key, priority, state, due_ms, attempts, error, sent_at_ms, run_ms, version, since_version)
				values (${id}, ${service}, ${operation}, null, '', '{}', ${keyOfRun(id, dueMs)}, 1, 'waiting', ${dueMs}, 0, '', ${nowMs},
					${dueMs}, ${version}, 1)
				on conflict (id) do update set version = excluded.version, since_version = 1`);
			await replan(session, schedule, nowMs);
		}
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
		const planned = sql`
			select id, due_ms from flotilla_jobs
			where id in (${list([...this.#schedules.keys()])}) and attempts = 0 and due_ms > ${nowMs}`;
		const { rows } = await this.#database.snapshot(
			(session) => session.query(planned),
			'read-committed',
		);
		let hasChanged = false;
		for (const row of rows) {
			const schedule = this.#schedules.get(String(row.id)) as Schedule;
			const [plannedMs, ownMs] = [Number(row.due_ms), schedule.next(nowMs)];
			// A run may have ended since the clock was read.
			if (
				plannedMs === ownMs ||
				(plannedMs === schedule.next(ownMs) && ownMs - nowMs < jobLimits.countIntervalMs)
			)
				continue;
			if (plannedMs < ownMs && this.#postponed.get(schedule.id) === plannedMs) continue;
			await this.#database.transaction(
				(session) => replan(session, schedule, nowMs),
				'read-committed',
			);
			if (plannedMs < ownMs) this.#postponed.set(schedule.id, plannedMs);
			hasChanged = true;
		}
		return hasChanged;
	}
}

/** A run that is due stays due: it was missed, or an operator has asked for it. */
async function replan(session: SqlSession, { id, next }: Schedule, nowMs: number): Promise<void> {
	const dueMs = next(nowMs);
	await session.query(sql`
		update flotilla_jobs set idempotency_key = ${keyOfRun(id, dueMs)}, run_ms = ${dueMs}, due_ms = ${dueMs}, place = null
		where id = ${id} and attempts = 0 and started_ms is null and due_ms > ${nowMs} and due_ms <> ${dueMs}`);
}
