import { databaseLimits } from '../../database/limits.ts';
import { backoffMs } from '../../host/backoff.ts';
import { crashedPart } from '../../work/crashed-batch.ts';
import { type RetryPolicy, retryDelayMs } from '../../work/retry-policy.ts';
import { isTransient } from '../event-streaming/followed-log.ts';
import type { Page } from '../event-streaming/log-pages.ts';
import { eventLimits } from '../events/limits.ts';

/** The meaning of a failed batch. */
export type Setback =
	/** It had several events, and smaller batches will find the one that fails. */
	| 'narrowing'
	| 'outage'
	/** The first event has failed an attempt. */
	| 'retrying'
	| 'failed';

/** Decides the size and the time of the next batch that a generation takes from one log. Pure. */
export class LogPace {
	/** The events of the next batch. A failure halves it, which singles out a poison event; a success doubles it. */
	count: number = eventLimits.readBatchSize;
	/** The time of the next attempt, on the monotonic clock. */
	dueMs = 0;
	/** Consecutive failed attempts at the next event, without outages. */
	attempts: number;
	#outages = 0;
	/** The end of the log when this instance took over. A predecessor may have started to apply the events up to it. */
	#takeoverHead: number | undefined;
	/** Up to this position, each batch has one event. */
	#crashedUntil = 0;

	/** @param attempts Those of earlier processes. */
	constructor(attempts: number) {
		this.attempts = attempts;
	}

	/** Notes the end of the log. */
	sawHead(head: number | undefined): void {
		this.#takeoverHead ??= head;
	}

	/** Whether the events after a cursor may have been attempted before. */
	mayHaveRun(cursor: number): boolean {
		const hasFailed = this.attempts + this.#outages > 0;
		return hasFailed || cursor < Math.max(this.#takeoverHead ?? Infinity, this.#crashedUntil);
	}

	succeeded({ until }: Page): void {
		this.count =
			until < this.#crashedUntil ? 1 : Math.min(this.count * 2, eventLimits.readBatchSize);
		this.retryNow();
	}

	retryNow(): void {
		this.dueMs = 0;
		this.attempts = 0;
		this.#outages = 0;
	}

	/** @param page `undefined` if it could not be read. */
	failed(
		page: Page | undefined,
		error: unknown,
		{
			policy,
			nowMs,
			random,
		}: { policy: Required<RetryPolicy>; nowMs: number; random: () => number },
	): Setback {
		const size = page?.events.length ?? 0;
		const crashed = crashedPart(error, size);
		if (crashed !== undefined) this.#crashedUntil = Math.max(this.#crashedUntil, page?.until ?? 0);
		if (size > 0) this.count = crashed === undefined ? Math.ceil(size / 2) : 1;
		if (size > 1 && crashed !== 'first item') return 'narrowing';
		if (isTransient(error)) {
			this.dueMs = nowMs + backoffMs(++this.#outages, 50, databaseLimits.pollIntervalMs);
			return 'outage';
		}
		const delayMs = retryDelayMs(policy, { attempts: ++this.attempts, error }, random);
		this.dueMs = nowMs + (delayMs ?? 0);
		return delayMs === undefined ? 'failed' : 'retrying';
	}
}
