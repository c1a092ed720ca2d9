import { sharedNow } from '../../database/shared-clock.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import type { Gauge } from '../../telemetry/series.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { countJobs, deleteRejected, type JobCounts } from './job-store.ts';
import { jobLimits } from './limits.ts';

export interface JobCountParts {
	/** The database of the sending service. */
	readonly database: Database;
	readonly clock: Clock;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

const states = ['due', 'delayed', 'retrying', 'failed'] as const;

/** Counts the jobs of a service at intervals, because counting many is slow, and deletes old rejected ones. */
export class JobCount {
	readonly #parts: JobCountParts;
	readonly #gauges: Readonly<Record<keyof JobCounts, Gauge>>;
	#countedMs = Number.NEGATIVE_INFINITY;
	#isFull = false;

	constructor(parts: JobCountParts) {
		this.#parts = parts;
		const { database, telemetry } = parts;
		const gaugeOf = (state: string): Gauge =>
			telemetry.metrics.gauge('flotilla.jobs', 'Jobs of a service that have not ended.', {
				'messaging.destination.name': database.name,
				state,
			});
		this.#gauges = Object.fromEntries(states.map((state) => [state, gaugeOf(state)])) as never;
	}

	/** Whether the service has as many jobs as it may. */
	get isFull(): boolean {
		return this.#isFull;
	}

	/** Counts the jobs, unless that was done a moment ago. */
	async refresh(): Promise<void> {
		const { database, clock, limits } = this.#parts;
		const sinceMs = clock.monotonicMs() - this.#countedMs;
		if (sinceMs < jobLimits.countIntervalMs) return;
		this.#countedMs = clock.monotonicMs();
		const now = sharedNow(database, clock);
		const counts = await database.snapshot((session) => countJobs(session, now), 'read-committed');
		for (const state of states) this.#gauges[state].value = counts[state];
		this.#isFull = states.reduce((sum, state) => sum + counts[state], 0) >= limits.pendingJobs;
		if (counts.failed === 0) return;
		await database.transaction(
			(session) => deleteRejected(session, now, limits.rejectedJobRetentionMs),
			'read-committed',
		);
	}
}
