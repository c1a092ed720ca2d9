import type { Clock } from '../../host/clock.ts';
import { databaseLimits } from '../limits.ts';
import type { CommitDelay } from './commit-delay.ts';

/** A task that uses a connection until its promise resolves. It must not reject. */
export type Task = () => Promise<void>;

interface Waiting {
	readonly use: Task;
	readonly isGrowing: (() => boolean) | undefined;
}

/**
 * Lets tasks use a connection one after another. Each begins in a new turn of the event loop, so
 * that I/O can proceed and new jobs can join a batch.
 */
export class ConnectionQueue {
	readonly #clock: Pick<Clock, 'defer'>;
	readonly #beforeTurn: () => void;
	readonly #waiting: Waiting[] = [];
	#whenIdle: (() => void)[] = [];
	#busy = false;

	/** @param beforeTurn Called at the beginning of each turn. */
	constructor(clock: Pick<Clock, 'defer'>, beforeTurn: () => void) {
		this.#clock = clock;
		this.#beforeTurn = beforeTurn;
	}

	/** @param isGrowing While it returns `true`, the task waits for another turn, unless that would delay other tasks. */
	take(use: Task, isGrowing?: () => boolean): void {
		this.#waiting.push({ use, isGrowing });
		if (this.#busy) return;
		this.#busy = true;
		this.#clock.defer(this.#begin);
	}

	/** Resolves when the connection is idle and no task waits for it. */
	idle(): Promise<void> {
		if (!this.#busy) return Promise.resolve();
		return new Promise((resolve) => this.#whenIdle.push(resolve));
	}

	readonly #begin = (): void => {
		if (this.#waiting.length === 1 && this.#waiting[0]?.isGrowing?.()) {
			this.#clock.defer(this.#begin);
			return;
		}
		this.#beforeTurn();
		const { use } = this.#waiting.shift() as Waiting;
		void use().then(this.#end);
	};

	readonly #end = (): void => {
		if (this.#waiting.length > 0) {
			this.#clock.defer(this.#begin);
			return;
		}
		this.#busy = false;
		for (const resolve of this.#whenIdle.splice(0)) resolve();
	};
}

interface BatchOptions<Job> {
	readonly sizeMax: number;
	readonly run: (jobs: readonly Job[]) => Promise<void>;
	/** Also lets a batch wait that does not grow. */
	readonly delay?: CommitDelay | undefined;
}

/**
 * Collects jobs while the connection is in use, then passes on as many as one batch may have.
 *
 * Concurrent callers reach a database a turn or two apart, depending on what they did before. So a batch waits while each turn
 * adds to it. The callers then leave together, and share their next commits too. Without a `delay`, a job that stays alone
 * waits one turn at most, and only after a batch of several.
 * A job that joins a batch runs with it, before tasks that were queued in between.
 */
export class BatchQueue<Job> {
	readonly #turns: ConnectionQueue;
	readonly #sizeMax: number;
	readonly #run: (jobs: readonly Job[]) => Promise<void>;
	readonly #delay: CommitDelay | undefined;
	readonly #waiting: Job[] = [];
	#planned = false;
	#previousSize = 0;

	constructor(turns: ConnectionQueue, { sizeMax, run, delay }: BatchOptions<Job>) {
		this.#turns = turns;
		this.#sizeMax = sizeMax;
		this.#run = run;
		this.#delay = delay;
	}

	/** The number of jobs that are not in a batch yet. */
	get length(): number {
		return this.#waiting.length;
	}

	add(job: Job): void {
		this.#waiting.push(job);
		this.#plan();
	}

	/** Returns a batch with the jobs that have arrived since it was made, as far as they fit. */
	filled(batch: readonly Job[]): readonly Job[] {
		return [...batch, ...this.#waiting.splice(0, this.#sizeMax - batch.length)];
	}

	#plan(): void {
		if (this.#planned) return;
		this.#planned = true;
		this.#turns.take(() => this.#runNext(), this.#watchGrowth());
	}

	/** Returns the function that decides in each turn whether the next batch waits for another one. */
	#watchGrowth(): () => boolean {
		let turnsLeft: number = databaseLimits.batchDelayTurns;
		// The first job is a reason to wait only if the previous batch shows that there are other callers.
		let size = this.#previousSize > 1 ? 0 : 1;
		return () => {
			const { length } = this.#waiting;
			if (this.#delay?.holds(length)) return true;
			const hasGrown = length > size;
			size = length;
			return hasGrown && length < this.#sizeMax && turnsLeft-- > 0;
		};
	}

	async #runNext(): Promise<void> {
		this.#planned = false;
		const jobs = this.#waiting.splice(0, this.#sizeMax);
		this.#previousSize = jobs.length;
		this.#delay?.started(jobs.length);
		if (this.#waiting.length > 0) this.#plan();
		if (jobs.length > 0) await this.#run(jobs);
	}
}
