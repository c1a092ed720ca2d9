import { databaseLimits } from '../../../database/limits.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock, Timer } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import { InFlight } from '../../../host/in-flight.ts';
import { Throttle } from '../../../host/throttle.ts';
import { eventLimits } from '../limits.ts';
import { readChangedKeys } from '../store/changed-keys.ts';
import type { ChangeSignal } from './change-signal.ts';
import { LaggingStreams } from './lagging-streams.ts';
import type { Watcher } from './watcher.ts';

export interface OpenStreamsParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly changes: ChangeSignal;
}

/**
 * Wakes the live queries of one service for the changes that no notification has named, so that none of them polls. Without
 * commits, its cost does not grow with their number. Without live queries it does nothing.
 *
 * - One statement a second reads the keys of the new events from the log.
 * - A commit without an event may concern any query, so all of them read, at most once a second.
 * - Nothing announces the writes of another program, or that an event concerns a second key. So a few queries read each
 *   second, in turn.
 */
export class OpenStreams {
	/** Set for a database with a replica. */
	readonly lagging: LaggingStreams | undefined;
	readonly #parts: OpenStreamsParts;
	/** In the order of their turns. */
	readonly #watchers = new InFlight<Watcher>();
	readonly #logReads: BackgroundTask;
	readonly #wakeAll: Throttle;
	/** Set while a query is open, which keeps the process alive. */
	#timer: Timer | undefined;
	/** The position up to which the keys of the log have been signalled. */
	#position: number | undefined;
	/** The number of queries that have not had their turn since the last event. */
	#turnsOwed = 0;

	constructor(parts: OpenStreamsParts) {
		const { database, clock } = parts;
		this.#parts = parts;
		this.lagging = database.replica && new LaggingStreams(database.replica);
		this.#logReads = new BackgroundTask({
			clock,
			run: () => this.#readLog(),
			// The queries report a database that is unavailable.
			onError: () => this.anyChanged(),
		});
		this.#wakeAll = new Throttle(clock, databaseLimits.pollIntervalMs, () => {
			for (const watcher of this.#watchers.values()) watcher.wake();
		});
		this.#logReads.start(Infinity);
		database.continuity?.onBreak(() => {
			this.#position = undefined;
			this.anyChanged();
		});
	}

	/** Call it before the first read of a query. */
	add(watcher: Watcher): Disposable {
		this.#watchers.add(watcher);
		if (this.#timer === undefined) this.#tickLater();
		const remove = (): void => {
			this.#watchers.delete(watcher);
			this.lagging?.remove(watcher);
			if (this.#watchers.size === 0) this.#rest();
		};
		return { [Symbol.dispose]: remove };
	}

	/** Called after a commit of events with these ordering keys. */
	keysChanged(keys: readonly string[]): void {
		this.#parts.changes.changed(keys);
		if (keys.length > 0) this.#turnsOwed = this.#watchers.size;
	}

	/** Called after a change that no event describes. */
	anyChanged(): void {
		if (this.#watchers.size > 0) this.#wakeAll.request();
	}

	/** Called when notifications may have been lost. The log names the keys of events, except for the waits for outcomes. */
	mayHaveMissed(): void {
		this.#logReads.wake();
		this.#parts.changes.wakeExcept(this.#watchers);
		this.anyChanged();
	}

	/** A query that is still open learns of the end by its next read. */
	close(): Promise<void> {
		return this.#logReads.close();
	}

	#rest(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
		this.#position = undefined;
	}

	#tickLater(): void {
		this.#timer = this.#parts.clock.setTimer(databaseLimits.pollIntervalMs, () => this.#tick());
	}

	#tick(): void {
		this.#tickLater();
		// A replica may respond while the read of the log hangs.
		if (this.#logReads.isRunning || !this.#logReads.isActive) this.anyChanged();
		else this.#logReads.wake();
		this.#takeTurns();
	}

	#takeTurns(): void {
		const { quietLiveReads, busyLiveReads } = eventLimits;
		const wanted = Math.max(quietLiveReads, Math.min(this.#turnsOwed, busyLiveReads));
		const turns = Math.min(wanted, this.#watchers.size);
		this.#turnsOwed = Math.max(0, this.#turnsOwed - turns);
		for (let turn = 0; turn < turns; turn++) {
			const watcher = this.#watchers.oldest as Watcher;
			this.#watchers.delete(watcher);
			this.#watchers.add(watcher);
			watcher.nudge();
		}
	}

	async #readLog(): Promise<void> {
		if (this.#watchers.size === 0) return;
		const { database, changes } = this.#parts;
		const breaks = database.continuity?.breaks;
		const catchUp = this.lagging?.beginCheck();
		const { head, keys } = await singleStatement(database, 'snapshot', (session) =>
			readChangedKeys(session, this.#position),
		);
		this.#position = database.continuity?.breaks === breaks ? head : undefined;
		if (keys === undefined) changes.changed(undefined);
		else this.keysChanged(keys);
		await catchUp?.();
	}
}
