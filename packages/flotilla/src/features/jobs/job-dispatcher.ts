import { sleep } from '../../call/sleep.ts';
import { type Lease, onDemandLease } from '../../database/lease.ts';
import { databaseLimits } from '../../database/limits.ts';
import { sharedNow } from '../../database/shared-clock.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { reportFailure } from '../../work/failed-work.ts';
import { type Decision, decide, type Job, type Outcome } from './job.ts';
import type { JobCount } from './job-count.ts';
import { type JobLimits, JobQueue } from './job-queue.ts';
import { newestEntry, readDueJobs, recordDecision, retryFailed } from './job-store.ts';
import { admitDelayed, putBehind } from './key-order.ts';
import { jobLimits } from './limits.ts';
import {
	declareSchedules,
	findRescheduled,
	isScheduled,
	recordRun,
	type Schedule,
} from './schedule.ts';

export interface JobDispatcherParts {
	/** The database of the sending service. */
	readonly database: Database;
	readonly count: JobCount;
	/** The name of this instance. */
	readonly instance: string;
	readonly paceOf: (operation: string) => JobLimits;
	/** The schedules of the service, by the ids of their jobs. */
	readonly schedules: ReadonlyMap<string, Schedule>;
	/** Calls the command of a job. Never rejects. @param mayHaveRun Whether this may not be its first attempt. */
	readonly call: (job: Job, mayHaveRun: boolean) => Promise<Outcome>;
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

/**
 * Runs the jobs of one service. Where several instances share the database, only the holder of a lease runs
 * them. After a crash its successor repeats the calls that were in flight, under the same idempotency keys.
 * While no job is due, nobody holds the lease, and all instances poll.
 */
export class JobDispatcher {
	readonly #parts: JobDispatcherParts;
	readonly #clock: Clock;
	readonly #queue: JobQueue;
	readonly #lease: Lease | undefined;
	readonly #task: BackgroundTask;
	readonly #inFlight = new Set<Promise<void>>();
	/**
	 * The time of the last reading, on the clock of the database. An earlier one next means that the clock was
	 * set back. Then, and when this instance begins, jobs that have failed run again at once, and schedules are
	 * checked.
	 */
	#readAtMs = Infinity;
	/** The difference between that clock and the monotonic one at the last reading. */
	#offsetMs: number | undefined;
	/** The newest job and the time when this instance took over. A predecessor may have started the jobs that were due. */
	#takeover = { entry: 0, atMs: 0 };
	/** When the stored schedules were last compared with those of this version, on the monotonic clock. */
	#comparedAtMs = Number.NEGATIVE_INFINITY;
	/** Until when it keeps the lease without due jobs, on the monotonic clock. */
	#keepsUntilMs = Number.NEGATIVE_INFINITY;
	#closing: Promise<void> | undefined;

	constructor(parts: JobDispatcherParts) {
		const { database, host, telemetry, paceOf } = parts;
		this.#parts = parts;
		this.#clock = host.clock;
		this.#queue = new JobQueue(paceOf, parts.limits.jobConcurrency);
		this.#lease = onDemandLease(
			'jobs',
			parts,
			() => this.#queue.isBusy || this.#clock.monotonicMs() < this.#keepsUntilMs,
		);
		this.#task = new BackgroundTask({
			clock: host.clock,
			lease: this.#lease,
			run: () => this.#dispatch(),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => {
				const fields = { service: database.name, error: String(error) };
				telemetry.log('warn', 'jobs could not be read', fields);
			},
			onActive: () => {
				// A free lease was released in good order, and must not cut the delays of failed jobs short.
				if (this.#lease?.held !== false) this.#readAtMs = Infinity;
				this.#comparedAtMs = Number.NEGATIVE_INFINITY;
			},
			onInactive: () => {
				this.#queue.clear();
				this.#keepsUntilMs = Number.NEGATIVE_INFINITY;
				return Promise.all(this.#inFlight);
			},
		});
	}

	start(): void {
		this.#task.start();
	}

	/** Called when there may be jobs to run. */
	wake(): void {
		this.#task.wake();
	}

	/** Starts no more jobs. Once those in flight have ended, another instance takes over, however long calls still drain. */
	drain(): void {
		this.#closing ??= this.#task.close();
	}

	/** Records the outcomes of the jobs in flight, whose calls have ended. */
	async close(): Promise<void> {
		this.drain();
		await this.#closing;
	}

	async #dispatch(): Promise<void> {
		try {
			await this.#compareSchedules();
			const waitMs = await this.#read();
			await this.#parts.count.refresh();
			this.#task.wakeIn(waitMs);
		} finally {
			// Jobs in memory may be waiting for a rate limit.
			if (this.#task.isActive) this.#task.wakeIn(this.#run());
		}
	}

	/**
	 * Instances of two versions take turns with the lease, and each plans the next run by its own times. So an idle instance
	 * corrects the schedules. It then keeps the lease until they have run, or the two could postpone a run forever.
	 */
	async #compareSchedules(): Promise<void> {
		const { database, schedules } = this.#parts;
		const nowMs = this.#clock.monotonicMs();
		const hasBegun = this.#readAtMs < Infinity;
		if (this.#lease?.held !== false || schedules.size === 0 || !hasBegun) return;
		if (nowMs - this.#comparedAtMs < jobLimits.countIntervalMs) return;
		const now = sharedNow(database, this.#clock);
		const delayMs = await database.snapshot(
			(session) => findRescheduled(session, schedules, now),
			'read-committed',
		);
		this.#comparedAtMs = nowMs;
		if (delayMs === 0 || !(await this.#lease.claim())) return;
		this.#keepsUntilMs = nowMs + delayMs + databaseLimits.idleLeaseMs;
		this.#readAtMs = Infinity;
	}

	/** Reads due jobs until there are no more, or enough of each command. Returns the time until the next one is due. */
	async #read(): Promise<number> {
		const { database } = this.#parts;
		for (;;) {
			const now = sharedNow(database, this.#clock);
			const { count, without } = this.#queue.reading();
			const { jobs, leaders, nowMs, nextMs } = await database.snapshot(
				(session) => readDueJobs(session, { now, without, count }),
				'read-committed',
			);
			if (!this.#task.isActive) return 0;
			this.#reportJump(nowMs - this.#clock.monotonicMs());
			const hasWork = nowMs < this.#readAtMs || jobs.length + leaders.length > 0 || nextMs <= 0;
			if (hasWork && this.#lease !== undefined) {
				const wasHeld = this.#lease.held;
				if (!(await this.#lease.claim()) || !this.#task.isActive) return 0;
				// Another instance may have run these jobs in the meantime.
				if (!wasHeld) continue;
			}
			if (nowMs < this.#readAtMs) {
				await this.#begin(nowMs);
				this.#readAtMs = nowMs;
				continue;
			}
			this.#readAtMs = nowMs;
			this.#queue.accept(jobs);
			this.#run();
			if (leaders.length > 0 || nextMs <= 0) {
				await database.transaction(async (session) => {
					if (nextMs <= 0) await admitDelayed(session, now);
					if (leaders.length > 0) await putBehind(session, leaders);
				}, 'read-committed');
				continue;
			}
			// A notification of another instance may be lost.
			const pollMs = database.shared ? databaseLimits.pollIntervalMs : jobLimits.countIntervalMs;
			if (jobs.length < count) return Math.min(pollMs, nextMs);
		}
	}

	/** Jobs follow the clock, because it may be right now: after a correction, or a sleep of the machine. */
	#reportJump(offsetMs: number): void {
		const { database, telemetry } = this.#parts;
		const jumpMs = offsetMs - (this.#offsetMs ?? offsetMs);
		this.#offsetMs = offsetMs;
		if (Math.abs(jumpMs) <= databaseLimits.clockJumpMs) return;
		telemetry.log('error', 'the clock of jobs has jumped', {
			service: database.name,
			days: Math.round(jumpMs / 86_400_000),
			remedy:
				'Delayed jobs and sleeping sagas run early or late by that much. Correct a wrong clock, and check their times with `flotilla jobs list`.',
		});
	}

	async #begin(nowMs: number): Promise<void> {
		const { database, schedules } = this.#parts;
		await database.transaction(async (session) => {
			await retryFailed(session, sharedNow(database, this.#clock));
			await declareSchedules(session, schedules.values(), nowMs);
			this.#takeover = { entry: await newestEntry(session), atMs: nowMs };
		}, 'read-committed');
	}

	/** Starts the jobs that may run now. Returns the time until a limit for each second allows another one. */
	#run(): number {
		for (;;) {
			const next = this.#queue.next(this.#clock.monotonicMs());
			if (typeof next === 'number') return next;
			const ending = this.#finish(next).finally(() => this.#inFlight.delete(ending));
			this.#inFlight.add(ending);
		}
	}

	async #finish(job: Job): Promise<void> {
		const { schedules, host, limits } = this.#parts;
		const wasDue = job.entry <= this.#takeover.entry && job.dueMs <= this.#takeover.atMs;
		const outcome = await this.#parts.call(job, wasDue || job.attempts > 0);
		const { retry = job.retry } = schedules.get(job.id) ?? {};
		const decided = decide({ ...job, retry }, outcome, {
			limits,
			random: () => host.random.next(),
		});
		// A schedule that this version no longer has, nor any other one for hours.
		const isGone = isScheduled(job) && !schedules.has(job.id);
		const decision: Decision = isGone && decided.state === 'failed' ? { state: 'ended' } : decided;
		this.#report(job, decision);
		await this.#record(job, decision);
		this.#queue.ended(job);
		if (!this.#task.isActive) return;
		const hasChanged =
			job.orderingKey !== undefined || decision.state === 'retrying' || isScheduled(job);
		// The next job of its key can be read only now.
		if (this.#run() < Infinity || hasChanged || this.#queue.isLow) this.wake();
	}

	/** Records the decision, however long the database is unavailable: without it, the job would run again. */
	async #record(job: Job, decision: Decision): Promise<void> {
		const { database, schedules } = this.#parts;
		const schedule = schedules.get(job.id);
		for (;;) {
			try {
				const now = sharedNow(database, this.#clock);
				await database.transaction(
					(session) =>
						schedule === undefined
							? recordDecision(session, job, decision, now)
							: recordRun(session, schedule, job, { decision, now }),
					'read-committed',
				);
				return;
			} catch (error) {
				if (this.#closing !== undefined) return;
				this.#log('the outcome of a job could not be recorded', job, { error: String(error) });
			}
			await sleep(this.#clock, databaseLimits.pollIntervalMs, undefined);
		}
	}

	#report(job: Job, decision: Decision): void {
		if (decision.state === 'ended') return;
		const { database, telemetry } = this.#parts;
		const { state, attempts, error } = decision;
		reportFailure(telemetry, database.name, {
			kind: 'job',
			id: job.id,
			name: job.operation,
			// A schedule always has a next run.
			state: state === 'retrying' || isScheduled(job) ? 'retrying' : 'failed',
			attempts,
			// The data after the code of a declared error may be personal. It stays with the job.
			error: state === 'rejected' ? (error.split(' ')[0] as string) : error,
		});
	}

	#log(message: string, { id, operation }: Job, fields: Readonly<Record<string, unknown>>): void {
		const { database, telemetry } = this.#parts;
		telemetry.log('warn', message, { service: database.name, job: id, operation, ...fields });
	}
}
