import { backoffMs } from '../../host/backoff.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import { isConflict } from '../session/retry-on-conflict.ts';
import type { RunOutcome } from '../session/session-run.ts';
import { overloaded } from './connection-pool.ts';

/** The number of conflicts after which a transaction runs alone. */
const LOSSES_TOGETHER_MAX = 2;

/** How long others wait for one that runs alone. It may itself wait for a lock of another process. */
const ALONE_MAX_MS = 250;

const BACKOFF_FIRST_MS = 2;
const BACKOFF_MAX_MS = 500;

export interface ContentionParts {
	/** The name for error messages. */
	readonly database: string;
	/** The number of transactions that run at once. The others wait without a connection. */
	readonly runningMax: number;
	readonly clock: Pick<Clock, 'setTimer'>;
	/** The limit `queuedTransactions`. */
	readonly queuedMax: number;
}

/**
 * Runs writing transactions concurrently, but those that keep losing conflicts one at a time within this
 * process. Otherwise, many callers that change the same row would keep aborting each other.
 */
export class Contention {
	readonly #parts: ContentionParts;
	#running = 0;
	/** Set while a transaction runs alone. */
	#alone: Timer | undefined;
	readonly #waiting: { readonly alone: boolean; readonly enter: () => void }[] = [];

	constructor(parts: ContentionParts) {
		this.#parts = parts;
	}

	/** Runs a transaction with this many conflicts when it is its turn. Rejects with `FLOTILLA_OVERLOADED`. */
	async run<T>(losses: number, attempt: () => Promise<RunOutcome<T>>): Promise<RunOutcome<T>> {
		const alone = losses > LOSSES_TOGETHER_MAX;
		await this.#enter(alone);
		try {
			const outcome = await attempt();
			// It has lost against a prepared transaction or another process, whose lock is free now.
			const isAgain = alone && outcome.type === 'threw' && isConflict(outcome.rejection);
			return isAgain ? await attempt() : outcome;
		} finally {
			this.#leave();
		}
	}

	/** Runs a group of transactions beside others, when none runs alone. Rejects with `FLOTILLA_OVERLOADED`. */
	async together(group: () => Promise<void>): Promise<void> {
		if (!this.#tryEnter(false)) await this.#enter(false);
		try {
			await group();
		} finally {
			this.#leave();
		}
	}

	#tryEnter(alone: boolean): boolean {
		if (this.#waiting.length > 0 || !this.#admits(alone)) return false;
		this.#count(alone);
		return true;
	}

	async #enter(alone: boolean): Promise<void> {
		if (this.#tryEnter(alone)) return;
		const { database, queuedMax } = this.#parts;
		if (this.#waiting.length >= queuedMax) throw overloaded(database, queuedMax);
		await new Promise<void>((resolve) => this.#waiting.push({ alone, enter: resolve }));
	}

	#leave(): void {
		this.#running -= 1;
		this.#admitNext();
	}

	/** Ends the time of one that runs alone, if there is one, and admits those that waited for it. */
	#admitNext(): void {
		this.#alone?.cancel();
		this.#alone = undefined;
		for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
			if (!this.#admits(next.alone)) return;
			this.#waiting.shift();
			this.#count(next.alone);
			next.enter();
		}
	}

	#admits(alone: boolean): boolean {
		const runningMax = alone ? 1 : this.#parts.runningMax;
		return this.#alone === undefined && this.#running < runningMax;
	}

	#count(alone: boolean): void {
		this.#running += 1;
		if (!alone) return;
		this.#alone = this.#parts.clock.setTimer(ALONE_MAX_MS, () => this.#admitNext());
	}
}

/**
 * The delay after a conflict: exponential backoff with full jitter, so that the same transactions
 * do not meet again.
 *
 * @param random 0 inclusive to 1 exclusive.
 */
export function delayMs(losses: number, random: number): number {
	return random * backoffMs(losses, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
}
