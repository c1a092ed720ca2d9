import type { Clock } from '../../host/clock.ts';

/** A task that uses a connection until its promise resolves. It must not reject. */
export type Task = () => Promise<void>;

/**
 * Lets tasks use a connection one after another. Each begins in a new turn of the event loop, so
 * that I/O can proceed and new jobs can join a batch.
 */
export class ConnectionQueue {
	readonly #clock: Pick<Clock, 'defer'>;
	readonly #beforeTurn: () => void;
	readonly #waiting: Task[] = [];
	#whenIdle: (() => void)[] = [];
	#busy = false;

	/** @param beforeTurn Called at the beginning of each turn. */
	constructor(clock: Pick<Clock, 'defer'>, beforeTurn: () => void) {
		this.#clock = clock;
		this.#beforeTurn = beforeTurn;
	}

	take(use: Task): void {
		this.#waiting.push(use);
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
		this.#beforeTurn();
		const use = this.#waiting.shift() as Task;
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

/** Collects jobs while the connection is in use, then passes on as many as one batch may have. */
export class BatchQueue<Job> {
	readonly #turns: ConnectionQueue;
	readonly #sizeMax: number;
	readonly #run: (jobs: readonly Job[]) => Promise<void>;
	readonly #waiting: Job[] = [];
	#planned = false;

	constructor(
		turns: ConnectionQueue,
		sizeMax: number,
		run: (jobs: readonly Job[]) => Promise<void>,
	) {
		this.#turns = turns;
		this.#sizeMax = sizeMax;
		this.#run = run;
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
		this.#turns.take(async () => {
			this.#planned = false;
			const jobs = this.#waiting.splice(0, this.#sizeMax);
			if (this.#waiting.length > 0) this.#plan();
			if (jobs.length > 0) await this.#run(jobs);
		});
	}
}
