import type { Clock, Timer } from './clock.ts';

/** Elects the one instance that runs a task. */
export interface TaskLease {
	/** Starts to compete for the lease, and reports each time that it is gained or lost. */
	start(onChange: (isHeld: boolean) => void): void;
	/** Releases the lease, so that another instance can take it immediately. */
	close(): Promise<void>;
}

/** The work of a `BackgroundTask`, and when it runs. */
export interface BackgroundTaskOptions {
	readonly clock: Clock;
	/** Does the work once, in an empty async context. It may call `wakeIn` to run again sooner. */
	readonly run: () => unknown;
	/** The delay between the end of a run and the next one. By default the task waits for `wake`. */
	readonly intervalMs?: number;
	/** Reports the error of a run. Without it, an error is an unhandled rejection. Must not throw. */
	readonly onError?: (error: unknown) => void;
	/** The delay after a failed run; `intervalMs` by default. */
	readonly retryDelayMs?: number;
	/**
	 * With a lease, the task is active only while this instance holds it. A lease saves work but is
	 * not a lock: a holder that was suspended may finish a run beside its successor.
	 */
	readonly lease?: TaskLease | undefined;
	/** Called when the task becomes active: at its start, or each time that it gains its lease. */
	readonly onActive?: () => void;
	/**
	 * Called when the task stops or loses its lease. `close` awaits the result before it releases
	 * the lease. Must not reject.
	 */
	readonly onInactive?: () => unknown;
}

/** The longest delay of a timer. */
const maxTimerMs = 2_147_483_647;

/**
 * Work that a process repeats in the background: on demand, on a timer, or both. Runs never
 * overlap, no wake-up is lost, and the timer does not keep the process alive.
 *
 * @example
 * const cleanup = new BackgroundTask({ clock, intervalMs: 60_000, run: deleteExpired, onError: report });
 * cleanup.start();
 * await cleanup.close();
 */
export class BackgroundTask {
	readonly #options: BackgroundTaskOptions;
	#isActive = false;
	#isStopped = false;
	#isRunning = false;
	/** Whether `wake` was called during the current run. */
	#isWanted = false;
	#running: Promise<void> | undefined;
	/** Resolved by the end of the next run. */
	#nextRun: PromiseWithResolvers<void> | undefined;
	#deactivating: Promise<unknown> | undefined;
	#timer: Timer | undefined;
	/** When the timer fires, on the monotonic clock. */
	#dueMs = Infinity;

	constructor(options: BackgroundTaskOptions) {
		this.#options = options;
	}

	/** Whether the task has started, has not stopped, and holds its lease if it has one. */
	get isActive(): boolean {
		return this.#isActive;
	}

	/** Whether a run is in progress. */
	get isRunning(): boolean {
		return this.#isRunning;
	}

	/**
	 * Activates the task, or starts to compete for its lease.
	 *
	 * @param delayMs The time from becoming active to the first run; `Infinity` waits for `wake`.
	 */
	start(delayMs = 0): void {
		const { lease } = this.#options;
		if (this.#isStopped) return;
		if (lease === undefined) this.#activate(delayMs);
		else lease.start((isHeld) => (isHeld ? this.#activate(delayMs) : this.#deactivate()));
	}

	/** Runs the task now, or once more after the current run. Does nothing while it is not active. */
	wake(): void {
		if (!this.#isActive) return;
		this.#isWanted = true;
		if (this.#isRunning) return;
		this.#isRunning = true;
		this.#running = this.#options.clock.detach(() => this.#runWhileWanted());
	}

	/** Like `wake`, and resolves when that run has ended or the task is no longer active. Never rejects. */
	runNow(): Promise<void> {
		if (!this.#isActive) return Promise.resolve();
		this.#nextRun ??= Promise.withResolvers();
		const { promise } = this.#nextRun;
		this.wake();
		return promise;
	}

	/** Wakes the task after `delayMs`, unless a run starts earlier. */
	wakeIn(delayMs: number): void {
		const { clock } = this.#options;
		const dueMs = clock.monotonicMs() + delayMs;
		if (!this.#isActive || !(dueMs < this.#dueMs)) return;
		this.#timer?.cancel();
		this.#dueMs = dueMs;
		this.#timer = clock.setTimer(Math.min(delayMs, maxTimerMs), () => {
			this.#cancelTimer();
			if (delayMs > maxTimerMs) this.wakeIn(delayMs - maxTimerMs);
			else this.wake();
		});
		this.#timer.keepAlive(false);
	}

	/** Starts no more runs. Neither waits for the current one nor releases the lease. */
	stop(): void {
		this.#isStopped = true;
		this.#deactivate();
	}

	/** Stops the task, waits for the current run, and releases the lease. */
	async close(): Promise<void> {
		this.stop();
		await this.#running;
		await this.#deactivating;
		await this.#options.lease?.close();
	}

	#activate(delayMs: number): void {
		if (this.#isActive || this.#isStopped) return;
		this.#isActive = true;
		this.#options.onActive?.();
		if (delayMs === 0) this.wake();
		else this.wakeIn(delayMs);
	}

	#deactivate(): void {
		if (!this.#isActive) return;
		this.#isActive = false;
		this.#cancelTimer();
		this.#nextRun?.resolve();
		this.#nextRun = undefined;
		this.#deactivating = Promise.all([this.#deactivating, this.#options.onInactive?.()]);
	}

	async #runWhileWanted(): Promise<void> {
		const { run, intervalMs = Infinity, retryDelayMs = intervalMs, onError } = this.#options;
		let delayMs = intervalMs;
		while (this.#isWanted && this.#isActive) {
			const thisRun = this.#nextRun;
			this.#nextRun = undefined;
			this.#isWanted = false;
			this.#cancelTimer();
			try {
				await run();
				delayMs = intervalMs;
			} catch (error) {
				delayMs = retryDelayMs;
				if (onError === undefined) void Promise.reject(error);
				else onError(error);
			}
			thisRun?.resolve();
		}
		this.#isRunning = false;
		this.wakeIn(delayMs);
	}

	#cancelTimer(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
		this.#dueMs = Infinity;
	}
}
