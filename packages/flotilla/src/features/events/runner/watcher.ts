import type { Cancellation } from '../../../context/cancellation.ts';
import type { Clock } from '../../../host/clock.ts';

/** Watches one key. A change between two waits is not lost. */
export class Watcher {
	readonly #clock: Clock;
	readonly #close: () => void;
	#changed = false;
	#isWoken = false;
	#wake: (() => void) | undefined;

	constructor(clock: Clock, close: () => void = () => {}) {
		this.#clock = clock;
		this.#close = close;
	}

	wake(): void {
		this.#changed = true;
		this.nudge();
	}

	/** Ends a wait although no change is known. */
	nudge(): void {
		this.#isWoken = true;
		this.#wake?.();
	}

	/** Resolves with `true` after the next change. Otherwise after a nudge, after `timeoutMs`, which may be `Infinity`, or when cancelled. */
	wait(timeoutMs: number, cancellation: Cancellation | undefined): Promise<boolean> {
		return this.#wait(timeoutMs, { cancellation, keepsAlive: true });
	}

	/** Like `wait`, for work in the background: it does not keep the process alive. */
	idle(timeoutMs: number): Promise<boolean> {
		return this.#wait(timeoutMs, { cancellation: undefined, keepsAlive: false });
	}

	async #wait(
		timeoutMs: number,
		{ cancellation, keepsAlive }: { cancellation: Cancellation | undefined; keepsAlive: boolean },
	): Promise<boolean> {
		if (!this.#isWoken && cancellation?.reason === undefined) {
			await new Promise<void>((resolve) => {
				const timer =
					timeoutMs === Infinity
						? undefined
						: this.#clock.setTimer(timeoutMs, () => this.#wake?.());
				timer?.keepAlive(keepsAlive);
				// V8 would create it in the old generation if it were assigned directly.
				const wake = (): void => {
					this.#wake = undefined;
					timer?.cancel();
					cancellation?.unsubscribe(wake);
					resolve();
				};
				this.#wake = wake;
				cancellation?.subscribe(wake);
			});
		}
		const hasChanged = this.#changed;
		this.#changed = false;
		this.#isWoken = false;
		return hasChanged;
	}

	close(): void {
		this.#close();
	}

	[Symbol.dispose](): void {
		this.close();
	}
}
