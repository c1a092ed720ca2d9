import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Limits } from '../../../limits.ts';
import type { Gauge } from '../../../telemetry/series.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { jobLimits } from '../limits.ts';
import { type CountedJobs, countJobs, deleteRejected, type JobCounts } from '../store/queue.ts';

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
	readonly #age: Gauge;
	readonly #sweeper: BackgroundTask;
	#countedMs = Number.NEGATIVE_INFINITY;
	#sweptUntilMs = 0;
	#tookMs = 0;
	#total = 0;
	/** The jobs that this instance has enqueued since the last count. */
	#added = 0;
	/** The attempts that it has recorded since then. */
	#ended = 0;

	constructor(parts: JobCountParts) {
		this.#parts = parts;
		const { database, telemetry } = parts;
		const gaugeOf = (state: string): Gauge =>
			telemetry.metrics.gauge('flotilla.jobs', 'Jobs of a service that have not ended.', {
				'messaging.destination.name': database.name,
				state,
			});
		this.#gauges = Object.fromEntries(states.map((state) => [state, gaugeOf(state)])) as never;
		this.#age = telemetry.metrics.gauge(
			'flotilla.jobs.oldest_age[s]',
			'How long the oldest due job has waited for its first attempt.',
			{ 'messaging.destination.name': database.name },
		);
		this.#sweeper = new BackgroundTask({
			clock: parts.clock,
			run: () => this.#sweep(),
			onError: (error) => {
				const fields = { service: database.name, error: String(error) };
				telemetry.log('warn', 'rejected jobs could not be deleted', fields);
			},
		});
		this.#sweeper.start(Infinity);
	}

	close(): Promise<void> {
		return this.#sweeper.close();
	}

	/** Whether the service has as many jobs as it may. */
	get isFull(): boolean {
		return this.#total >= this.#parts.limits.pendingJobs;
	}

	/** Called after a commit that has enqueued jobs. */
	added(count: number): void {
		this.#added += count;
		// Without a count, the limit holds from the next one on.
		if (this.#isDue) this.refresh().catch(() => {});
	}

	/** Called after a commit that has recorded attempts. */
	ended(count: number): void {
		this.#ended += count;
	}

	/** A long queue is counted less often, unless it changes fast or is near its limit. So is one with many dead rows. */
	get #isDue(): boolean {
		const { clock, limits } = this.#parts;
		const sinceMs = clock.monotonicMs() - this.#countedMs;
		if (sinceMs < jobLimits.countIntervalMs) return false;
		if (this.#total + this.#added >= limits.pendingJobs) return true;
		const affordable = (sinceMs / 1_000) * jobLimits.countedPerSecond + this.#added + this.#ended;
		const restMs = Math.min(this.#tookMs / jobLimits.surveyShare, jobLimits.surveyIntervalMaxMs);
		return affordable >= this.#total && sinceMs >= restMs;
	}

	/** Counts the jobs, unless that was done recently. */
	async refresh(): Promise<void> {
		if (!this.#isDue) return;
		const { clock } = this.#parts;
		this.#countedMs = clock.monotonicMs();
		this.#added = 0;
		this.#ended = 0;
		const counts = await this.#count();
		this.#tookMs = clock.monotonicMs() - this.#countedMs;
		for (const state of states) this.#gauges[state].value = counts[state];
		this.#age.value = counts.waitedMs / 1_000;
		this.#total = states.reduce((sum, state) => sum + counts[state], 0);
		if (counts.failed > 0) this.#sweeper.wake();
	}

	/** Takes a turn of the event loop for each batch, because an embedded database blocks it. */
	async #count(): Promise<CountedJobs> {
		const { database, clock } = this.#parts;
		const sum = { due: 0, delayed: 0, retrying: 0, failed: 0, waitedMs: 0 };
		for (let after = 0; ;) {
			const now = sharedNow(database, clock);
			const batch = await database.snapshot(
				(session) => countJobs(session, now, after),
				'read-committed',
			);
			for (const state of states) sum[state] += batch[state];
			sum.waitedMs = Math.max(sum.waitedMs, batch.waitedMs);
			if (batch.rest === undefined) return sum;
			after = batch.rest;
			await new Promise<void>((resolve) => clock.defer(resolve));
		}
	}

	/** Goes on until none is left, however rare the counts are. */
	async #sweep(): Promise<void> {
		const { database, clock, limits } = this.#parts;
		const batch = { retentionMs: limits.rejectedJobRetentionMs, fromMs: this.#sweptUntilMs };
		const nextMs = await database.transaction(
			(session) => deleteRejected(session, sharedNow(database, clock), batch),
			'read-committed',
		);
		this.#sweptUntilMs = nextMs ?? 0;
		if (nextMs !== undefined) this.#sweeper.wake();
	}
}
