import { sleep } from '../../../call/sleep.ts';
import { uuidV7 } from '../../../context/identifiers.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import { Workers } from '../../../work/workers.ts';
import { jobLimits } from '../limits.ts';
import { announcedBy, announcementOf, jobsMessage } from '../model/announcements.ts';
import type { Job } from '../model/job.ts';
import { Lanes, type Line } from '../model/lanes.ts';
import type { Worker } from '../store/claim.ts';
import type { Opening } from '../store/rows.ts';
import { isEmpty, type Turn, type TurnResult, takeTurn } from '../store/turn.ts';
import type { JobAttemptParts } from './attempt.ts';
import { ClaimedJobs } from './claimed-jobs.ts';
import type { JobCount } from './count.ts';
import type { QueueClock } from './queue-clock.ts';
import { pollValidityMs, QueueWatcher } from './queue-watcher.ts';

export interface JobDispatcherParts extends JobAttemptParts {
	/** The database of the sending service. */
	readonly database: Database;
	readonly count: JobCount;
	readonly queueClock: QueueClock;
	/** The name of this instance. */
	readonly instance: string;
}

/**
 * Runs jobs of one service in this instance. Every instance claims jobs as far as it has free slots, and is a worker
 * while it has any. When a worker dies, the others repeat the calls under the same idempotency keys.
 */
export class JobDispatcher {
	/** The name under which this instance claims jobs. */
	readonly worker: string;
	readonly #parts: JobDispatcherParts;
	readonly #clock: Clock;
	readonly #lanes: Lanes;
	readonly #claimed: ClaimedJobs;
	readonly #watcher: QueueWatcher;
	readonly #workers: Workers;
	readonly #task: BackgroundTask;
	/** The lines to which this instance has added jobs since its last turn. */
	readonly #unannounced = new Map<string, Line>();
	/** The earliest times of the timed jobs, and of those that await a saga, on the clock of the database. */
	#dueMs = Infinity;
	#checkMs = Infinity;
	#isWaking = false;
	/** Whether a turn in flight may claim jobs. */
	#isClaiming = false;
	#closing: Promise<void> | undefined;

	constructor(parts: JobDispatcherParts) {
		const { database, host, telemetry, limits, schedules, queueClock } = parts;
		const { clock } = host;
		const id = uuidV7(clock, host.random);
		const workers = new Workers({
			database,
			clock,
			group: 'jobs',
			id,
			holder: `${parts.instance}/${id}`,
			leaseMs: limits.leaseMs,
			onDemand: {
				isBusy: () => this.#isClaiming || this.#claimed.isBusy,
				onLost: () => this.#claimed.abandon(),
			},
		});
		this.worker = workers.name;
		this.#workers = workers;
		this.#parts = parts;
		this.#clock = clock;
		this.#lanes = new Lanes(parts.optionsOf, limits);
		this.#claimed = new ClaimedJobs(parts, this.#lanes, () => this.#wakeSoon());
		this.#watcher = new QueueWatcher({ database, clock, queueClock, workers, schedules });
		this.#task = new BackgroundTask({
			clock,
			run: () => this.#dispatch(),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => {
				const fields = { service: database.name, error: String(error) };
				telemetry.log('warn', 'the queue of jobs could not be read or written', fields);
			},
		});
		database.onNotify((message) => this.#notified(message));
		database.continuity?.onBreak(() => {
			this.#claimed.forget();
			this.#wake();
		});
	}

	start(): void {
		this.#task.start();
	}

	/** Notifies all instances that anything about the jobs may have changed. */
	wakeAll(): void {
		this.#wake();
		this.#parts.database.notify(jobsMessage);
	}

	#wake(): void {
		this.#watcher.invalidate();
		this.#task.wake();
	}

	/** Resolves when no instance can start a job of a lane that was paused before. */
	async awaitPause(): Promise<void> {
		this.#watcher.invalidate();
		await this.#task.runNow();
		// A lane with a rate starts the jobs of a claim one after another.
		const waitMs =
			this.#parts.database.kind !== 'embedded' ? pollValidityMs : jobLimits.rateWindowMs;
		await sleep(this.#clock, waitMs, undefined);
	}

	/** How many jobs of a line a transaction may claim for this instance as it enqueues them. */
	roomFor(line: Line): number {
		return this.#mayStart ? this.#lanes.roomWithoutClaim(line) : 0;
	}

	/** See `ClaimedJobs`. */
	get epoch(): number {
		return this.#claimed.epoch;
	}

	/**
	 * Called after the commit of a transaction that has changed jobs.
	 *
	 * @param claimed The jobs that it has claimed, and the `epoch` at that time.
	 */
	committed(
		openings: readonly Opening[],
		claimed: { readonly jobs: readonly Job[]; readonly epoch: number },
	): void {
		const mayStart = this.#mayStart && claimed.epoch === this.epoch;
		if (mayStart && claimed.jobs.length > 0) this.#workers.stay();
		for (const job of claimed.jobs) {
			if (mayStart) this.#claimed.offer(job);
			else this.#claimed.decline(job.id);
		}
		if (openings.length === 0) return;
		// The others poll rarely so far, and must take over if this instance crashes.
		if (!this.#watcher.isInUse && this.#parts.database.kind !== 'embedded') this.wakeAll();
		this.#added(openings);
		if (this.#task.isActive) this.#wakeSoon();
		else this.#announce();
	}

	/** Starts no more jobs. */
	drain(): void {
		this.#closing ??= this.#close();
	}

	/** Records the outcomes of the jobs in flight, whose calls have ended. */
	async close(): Promise<void> {
		this.drain();
		await this.#closing;
	}

	async #close(): Promise<void> {
		// A turn in progress may still start jobs.
		await this.#task.runNow();
		await this.#claimed.idle();
		await this.#task.runNow();
		await this.#task.close();
		await this.#workers.leave();
	}

	get #mayStart(): boolean {
		return this.#closing === undefined && this.#watcher.isCurrent && this.#workers.isPresent;
	}

	#notified(message: string): void {
		if (message === jobsMessage) this.#wake();
		// Any other message may have been lost. Behind a pooler this one comes all the time.
		if (message === '') {
			this.#watcher.hurry();
			this.#task.wake();
		}
		const announced = announcedBy(message);
		if (announced === undefined) return;
		this.#note(announced);
		this.#wakeSoon();
	}

	/** The jobs that end or commit together share a turn. */
	#wakeSoon(): void {
		if (this.#isWaking) return;
		this.#isWaking = true;
		this.#clock.defer(() => {
			this.#isWaking = false;
			this.#task.wake();
		});
	}

	async #dispatch(): Promise<void> {
		try {
			if (this.#watcher.waitMs === 0 && this.#closing === undefined) await this.#poll();
			await this.#takeTurn();
		} finally {
			this.#announce();
		}
		const waitMs = Math.min(
			this.#claimed.waitMs,
			this.#closing === undefined ? this.#waitMs() : Infinity,
		);
		if (waitMs === 0) this.#task.wake();
		else this.#task.wakeIn(waitMs);
	}

	#waitMs(): number {
		const checkMs = this.#claimed.roomForChecks > 0 ? this.#checkMs : Infinity;
		const timedMs = Math.min(this.#dueMs, checkMs) - this.#parts.queueClock.nowMs();
		// A job that is due already was skipped, because another transaction has locked it; or it is one of very many.
		const laneMs = this.#lanes.waitMs(this.#clock.monotonicMs());
		return Math.min(this.#watcher.waitMs, laneMs, timedMs > 0 ? timedMs : jobLimits.lockedDelayMs);
	}

	async #poll(): Promise<void> {
		const survey = await this.#watcher.poll((paused) => this.#lanes.setPaused(paused));
		for (const opening of survey?.openings ?? []) this.#note(opening);
		for (const [operation, started] of survey?.started ?? [])
			this.#lanes.observe(operation, started);
		if (survey !== undefined) this.#claimed.reconcile(survey.own, survey.isAfterBreak);
		await this.#parts.count.refresh();
	}

	async #takeTurn(): Promise<void> {
		const { database, limits, count } = this.#parts;
		const turn = this.#plan(await this.#mayClaim());
		if (isEmpty(turn)) return;
		const breaks = database.continuity?.breaks;
		const isAfterBreak = (): boolean => database.continuity?.breaks !== breaks;
		let result: TurnResult;
		this.#isClaiming = turn.requests.length + turn.checks > 0;
		try {
			result = await database.transaction(async (session) => {
				if (isAfterBreak()) throw new Error('The database server has restarted or was replaced.');
				return takeTurn(session, turn, { worker: this.#asWorker(), missedRuns: limits.missedRuns });
			}, 'read-committed');
		} catch (error) {
			this.#claimed.restore(turn, isAfterBreak());
			this.#restore(turn);
			throw error;
		} finally {
			this.#isClaiming = false;
		}
		this.#apply(result);
		count.ended(turn.endings.length);
	}

	#asWorker(): Worker {
		const { database } = this.#parts;
		return {
			name: this.worker,
			isAlive: this.#workers.isAlive,
			dialect: database.dialect,
			now: sharedNow(database, this.#clock),
		};
	}

	/** Whether there are jobs to claim, and this instance has its lease. */
	async #mayClaim(): Promise<boolean> {
		const hasWork =
			this.#lanes.waitMs(this.#clock.monotonicMs()) === 0 ||
			this.#checkMs <= this.#parts.queueClock.nowMs();
		if (!hasWork || this.#closing !== undefined) return false;
		if (this.#parts.database.kind === 'embedded') return true;
		if (!this.#workers.isPresent) this.#claimed.epoch++;
		if (await this.#workers.enter()) return this.#closing === undefined;
		throw new Error('This instance could not take its lease.');
	}

	#plan(mayClaim: boolean): Turn {
		const nowMs = this.#parts.queueClock.nowMs();
		const writes = this.#claimed.takeWrites();
		const dueFromMs = this.#dueMs <= nowMs && this.#closing === undefined ? this.#dueMs : undefined;
		const checks = mayClaim && this.#checkMs <= nowMs ? this.#claimed.roomForChecks : 0;
		// The turn finds the next times.
		if (dueFromMs !== undefined) this.#dueMs = Infinity;
		if (checks > 0) this.#checkMs = Infinity;
		const requests = mayClaim ? this.#lanes.plan(this.#clock.monotonicMs()) : [];
		return { ...writes, dueFromMs, checks, requests };
	}

	#restore(turn: Turn): void {
		this.#note({ dueMs: turn.dueFromMs ?? Infinity });
		if (turn.checks > 0) this.#checkMs = 0;
		for (const request of turn.requests) {
			this.#lanes.settle(request, { jobs: [], rest: request.from }, this.#clock.monotonicMs());
		}
	}

	#apply({ openings, claims, awaiting }: TurnResult): void {
		for (const [request, claim] of claims) {
			this.#lanes.settle(request, claim, this.#clock.monotonicMs());
			const intervalMs = 1_000 / (request.options.perSecond ?? Infinity);
			for (const [index, job] of claim.jobs.entries()) this.#claimed.start(job, index * intervalMs);
		}
		for (const job of awaiting) this.#claimed.check(job);
		this.#added(openings);
	}

	#added(openings: readonly Opening[]): void {
		for (const opening of openings) {
			this.#note(opening);
			if ('place' in opening)
				this.#unannounced.set(`${opening.operation} ${opening.priority}`, opening);
		}
	}

	#note(opening: Opening): void {
		if ('place' in opening) this.#lanes.open(opening, opening.place);
		else if ('dueMs' in opening) this.#dueMs = Math.min(this.#dueMs, opening.dueMs);
		else this.#checkMs = Math.min(this.#checkMs, opening.checkMs);
	}

	/** Notifies the other instances about the jobs that this one has added, and cannot claim itself. */
	#announce(): void {
		const mayClaim = this.#closing === undefined;
		for (const [name, line] of this.#unannounced) {
			if (mayClaim && this.#lanes.isNext(line, this.#clock.monotonicMs())) continue;
			this.#unannounced.delete(name);
			const place = this.#lanes.headOf(line);
			if (place !== undefined) this.#parts.database.notify(announcementOf(line, place));
		}
	}
}
