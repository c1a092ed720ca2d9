import { RateLimiter } from '../../transport/resilience/rate-limiter.ts';
import type { Job } from './job.ts';
import { jobLimits } from './limits.ts';

/** The limits of a command for its jobs. */
export interface JobLimits {
	/** The number of jobs that run at once. */
	readonly concurrency: number;
	/** The number of jobs that start in a second; `undefined` for no limit. */
	readonly perSecond: number | undefined;
}

/** The jobs of one command. */
interface Lane {
	readonly operation: string;
	readonly pace: JobLimits;
	readonly limiter: RateLimiter | undefined;
	/** Due jobs, the next one first. */
	readonly waiting: Job[];
	running: number;
	/** Whether the database may hold more due jobs of this command. */
	hasMore: boolean;
}

/**
 * Decides which job runs next: first those of normal priority, then the one that was sent first, as far as
 * the limits of the commands and the ordering keys allow. It keeps some due jobs of each command in memory,
 * so that a slow command does not hold up the others.
 *
 * A pure state machine: the dispatcher reads the jobs, calls the commands, and knows the time.
 */
export class JobQueue {
	readonly #paceOf: (operation: string) => JobLimits;
	readonly #concurrency: number;
	readonly #lanes = new Map<string, Lane>();
	/** The ids of all jobs in memory, waiting or running. */
	readonly #held = new Set<string>();
	/** The ids of jobs that have ended since the last reading began, which may have found them. */
	readonly #endedConcurrently = new Set<string>();
	readonly #runningKeys = new Set<string>();
	#running = 0;

	/** @param concurrency The jobs of all commands that may run at once. */
	constructor(paceOf: (operation: string) => JobLimits, concurrency: number) {
		this.#concurrency = concurrency;
		this.#paceOf = paceOf;
	}

	/** Called before due jobs are read from the database. Returns which ones are wanted. */
	reading(): { readonly count: number; readonly without: readonly string[] } {
		this.#endedConcurrently.clear();
		const full = [...this.#lanes.values()].filter(isFull);
		return {
			// The database still has those in memory.
			count: this.#held.size + jobLimits.readBatchSize,
			without: full.map(({ operation }) => operation),
		};
	}

	/** Whether any job is running, or waits in memory. */
	get isBusy(): boolean {
		return this.#held.size > 0;
	}

	/** Whether reading the database again may let more jobs run. */
	get isLow(): boolean {
		return [...this.#lanes.values()].some(
			({ hasMore, waiting, pace }) => hasMore && waiting.length <= pace.concurrency / 2,
		);
	}

	/** Takes the jobs that were read. */
	accept(jobs: readonly Job[]): void {
		for (const lane of this.#lanes.values()) lane.hasMore = isFull(lane);
		for (const job of jobs.toSorted(inOrder)) {
			if (this.#held.has(job.id) || this.#endedConcurrently.has(job.id)) continue;
			const lane = this.#laneOf(job.operation);
			if (isFull(lane)) lane.hasMore = true;
			else {
				lane.waiting.push(job);
				this.#held.add(job.id);
			}
		}
		for (const { waiting } of this.#lanes.values()) waiting.sort(inOrder);
	}

	/**
	 * Starts the next job. It runs until `ended`.
	 *
	 * @param nowMs The monotonic clock.
	 * @returns The job; or the milliseconds until a limit for each second allows one, `Infinity` when only
	 *   the end of a job, or another one, can change anything.
	 */
	next(nowMs: number): Job | number {
		let waitMs = Number.POSITIVE_INFINITY;
		if (this.#running >= this.#concurrency) return waitMs;
		const ready = [...this.#lanes.values()]
			.filter(({ running, pace }) => running < pace.concurrency)
			.flatMap((lane) => {
				const job = lane.waiting.find((one) => !this.#runningKeys.has(keyOf(one) ?? ''));
				return job === undefined ? [] : [{ lane, job }];
			})
			.sort((left, right) => inOrder(left.job, right.job));
		for (const { lane, job } of ready) {
			const laneWaitMs = lane.limiter?.take('', nowMs) ?? 0;
			if (laneWaitMs === 0) return this.#start(lane, job);
			waitMs = Math.min(waitMs, laneWaitMs);
		}
		return waitMs;
	}

	/** Called when the outcome of a job has been recorded. */
	ended(job: Job): void {
		this.#laneOf(job.operation).running--;
		this.#running--;
		this.#held.delete(job.id);
		this.#endedConcurrently.add(job.id);
		const key = keyOf(job);
		if (key !== undefined) this.#runningKeys.delete(key);
	}

	/** Forgets the jobs that have not started: another instance runs them. */
	clear(): void {
		for (const { waiting } of this.#lanes.values()) {
			for (const { id } of waiting.splice(0)) this.#held.delete(id);
		}
	}

	#start(lane: Lane, job: Job): Job {
		lane.waiting.splice(lane.waiting.indexOf(job), 1);
		lane.running++;
		this.#running++;
		const key = keyOf(job);
		if (key !== undefined) this.#runningKeys.add(key);
		return job;
	}

	#laneOf(operation: string): Lane {
		const known = this.#lanes.get(operation);
		if (known !== undefined) return known;
		const pace = this.#paceOf(operation);
		const { perSecond } = pace;
		// One at a time: several at once would exceed the limit in the second that follows.
		const rate = perSecond && { count: 1, periodMs: 1_000 / perSecond };
		const limiter = rate ? new RateLimiter(rate, 1) : undefined;
		const lane = { operation, pace, limiter, waiting: [], running: 0, hasMore: false };
		this.#lanes.set(operation, lane);
		return lane;
	}
}

function isFull({ waiting, pace }: Lane): boolean {
	return waiting.length >= pace.concurrency;
}

function inOrder(left: Job, right: Job): number {
	if (left.priority !== right.priority) return left.priority === 'normal' ? -1 : 1;
	return left.entry - right.entry;
}

function keyOf({ service, orderingKey }: Job): string | undefined {
	return orderingKey === undefined ? undefined : `${service} ${orderingKey}`;
}
