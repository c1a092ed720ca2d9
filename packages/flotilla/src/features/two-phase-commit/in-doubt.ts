import { commitLimits } from './limits.ts';

/** A question to the coordinator of a transaction. */
export interface Question {
	readonly transaction: string;
	/** The instance that works on the transaction. Default: any instance of the coordinating service. */
	readonly instance: string | undefined;
}

/** A prepared transaction that waits for its outcome. */
interface InDoubtTransaction {
	instance: string | undefined;
	readonly sinceMs: number;
	/** When to ask; `Infinity` while a response is awaited. */
	askAtMs: number;
	isReported: boolean;
}

/**
 * The prepared transactions of one service. Usually the coordinator sends their outcome within milliseconds;
 * this decides when to ask, and whom.
 *
 * A pure state machine: the feature knows the time, asks, and ends the transactions. All times are on the
 * monotonic clock.
 */
export class InDoubt {
	readonly #doubts = new Map<string, InDoubtTransaction>();

	/** Adds a transaction that was prepared in this process, for a coordinator in `instance`. */
	prepared(transaction: string, instance: string, nowMs: number): void {
		this.#doubts.set(transaction, doubtOf(instance, nowMs));
	}

	/**
	 * Compares with the database, which may have transactions of processes that have ended.
	 *
	 * @param readAtMs When the reading began: a transaction that was prepared since then may be missing.
	 * @returns The transactions that another process has ended.
	 */
	found(transactions: readonly string[], readAtMs: number): readonly string[] {
		for (const one of transactions) {
			if (!this.#doubts.has(one)) this.#doubts.set(one, doubtOf(undefined, readAtMs));
		}
		const ended = [...this.#doubts].filter(
			([one, { sinceMs }]) => sinceMs < readAtMs && !transactions.includes(one),
		);
		for (const [one] of ended) this.#doubts.delete(one);
		return ended.map(([one]) => one);
	}

	ended(transaction: string): void {
		this.#doubts.delete(transaction);
	}

	get isEmpty(): boolean {
		return this.#doubts.size === 0;
	}

	/** How long each transaction has waited in this process. */
	agesMs(nowMs: number): readonly number[] {
		return [...this.#doubts.values()].map(({ sinceMs }) => nowMs - sinceMs);
	}

	/** The questions to ask now. Each must end with `ended` or `unresolved`. */
	due(nowMs: number): readonly Question[] {
		const due = [...this.#doubts].filter(([, { askAtMs }]) => askAtMs <= nowMs);
		for (const [, doubt] of due) doubt.askAtMs = Number.POSITIVE_INFINITY;
		return due.map(([transaction, { instance }]) => ({ transaction, instance }));
	}

	/** The time until the next question is due; at most one interval, because a response may bring another. */
	nextDueInMs(nowMs: number): number {
		let dueMs = nowMs + commitLimits.inDoubtPollIntervalMs;
		for (const { askAtMs } of this.#doubts.values()) dueMs = Math.min(dueMs, askAtMs);
		return Math.max(0, dueMs - nowMs);
	}

	/** Called when a question is still unresolved. If the instance is gone, any other one may respond next. */
	unresolved(transaction: string, nowMs: number, isGone: boolean): void {
		const doubt = this.#doubts.get(transaction);
		if (doubt === undefined) return;
		doubt.askAtMs = nowMs + commitLimits.inDoubtPollIntervalMs;
		if (isGone) doubt.instance = undefined;
	}

	/** The transactions that have waited too long, each once. */
	overdue(nowMs: number): readonly string[] {
		const late = [...this.#doubts].filter(
			([, { sinceMs, isReported }]) =>
				!isReported && nowMs - sinceMs >= commitLimits.inDoubtWarningMs,
		);
		for (const [, doubt] of late) doubt.isReported = true;
		return late.map(([transaction]) => transaction);
	}
}

function doubtOf(instance: string | undefined, nowMs: number): InDoubtTransaction {
	const askAtMs = nowMs + commitLimits.inDoubtPollIntervalMs;
	return { instance, sinceMs: nowMs, askAtMs, isReported: false };
}
