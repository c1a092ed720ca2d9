import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';

/** A background task that polls on request, and keeps polling for as long as that is needed. */
export class Poller {
	readonly #task: BackgroundTask;
	readonly #intervalMs: number;

	/** @param poll Returns whether another poll is needed. One follows a failure, too. */
	constructor(clock: Clock, intervalMs: number, poll: () => Promise<boolean>) {
		this.#intervalMs = intervalMs;
		this.#task = new BackgroundTask({
			clock,
			run: async () => {
				if (await poll().catch(() => true)) this.want();
			},
		});
		this.#task.start(Infinity);
	}

	/** Requests a poll that starts after this call. */
	want(): void {
		this.#task.wakeIn(this.#intervalMs);
	}

	close(): void {
		this.#task.stop();
	}
}
