import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { UnitHooks } from '../../work/unit-hooks.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { ChangeSignal } from '../events/runner/change-signal.ts';
import type { Watcher } from '../events/runner/watcher.ts';

const messages = { moved: 'view moved', awaited: 'view awaited' } as const;

/**
 * Connects the reads that wait for projections with the instance that writes them. That instance notifies the others
 * only on request. Messages may get lost, so a read also polls, and repeats its request each time.
 */
export class ProjectionMoves {
	readonly #database: Database;
	readonly #signal: ChangeSignal;
	readonly #hurry: () => void;
	readonly #hooks: UnitHooks;
	/** Whether a read of another instance waits for the next batch. */
	#isAwaited = false;
	/** Whether a batch has committed since the last notification. */
	#hasNews = false;

	/** @param hurry Called when a read of any instance waits. */
	constructor(
		{ database, hooks }: Pick<UnitOfWork, 'database' | 'hooks'>,
		clock: Clock,
		hurry: () => void,
	) {
		this.#database = database;
		this.#signal = new ChangeSignal(clock);
		this.#hurry = hurry;
		this.#hooks = hooks;
		database.onNotify((message) => {
			// An empty message means that any other one may have been lost.
			if (message === messages.moved || message === '') this.wake();
			if (message !== messages.awaited) return;
			// The batch for which it waits may have committed while the request was in flight.
			if (this.#hasNews) this.#notify();
			this.#isAwaited = true;
			hurry();
		});
	}

	/** Watches for batches and new generations. Those of other instances arrive only after `request`. */
	watch(): Watcher {
		return this.#signal.watch('');
	}

	/** Asks for the next batch at once, because a read waits for it. */
	request(): void {
		this.#hurry();
		this.#database.notify(messages.awaited);
	}

	/** Called after a batch of a live generation. */
	advanced(): void {
		this.#hooks.changed();
		this.wake();
		if (this.#isAwaited) this.#notify();
		else this.#hasNews = true;
	}

	/** Called when another generation has become live. */
	switched(): void {
		this.#hooks.changed();
		this.wake();
		this.#notify();
	}

	/** Wakes the watchers of this instance. */
	wake(): void {
		this.#signal.changed(undefined);
	}

	#notify(): void {
		this.#isAwaited = false;
		this.#hasNews = false;
		this.#database.notify(messages.moved);
	}
}
