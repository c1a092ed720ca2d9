import { FairQueue, type Owner } from '../../../call/admission/fair-queue.ts';
import { sleep } from '../../../call/sleep.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { singleStatement } from '../../../database/session/single-statement.ts';
import { errorText } from '../../../errors/error-text.ts';
import type { Timer } from '../../../host/clock.ts';
import { InFlight } from '../../../host/in-flight.ts';
import { deliveryDelayMs, isOutage } from '../model/delivery-retries.ts';
import type { StoredEvent } from '../model/event.ts';
import type { KeyEvent } from '../model/key-life.ts';
import type { KeyQueue } from '../model/key-queues.ts';
import { removeMissed } from '../store/parked.ts';
import type { ReaderParts } from './reader-parts.ts';

/** The receiver of the outcome of each delivery. */
export interface DeliveryOutcomes {
	delivered(queue: KeyQueue): void;
	failed(queue: KeyQueue, failure: KeyEvent): void;
}

/** Hands the first events of keys to one subscriber, at most `limits.subscriberConcurrency` at once. */
export class Deliveries {
	readonly #parts: ReaderParts;
	readonly #outcomes: DeliveryOutcomes;
	/** The keys that wait for a place, in the order of their arrival. Tenants take turns. */
	readonly #ready = new FairQueue<Owner & { readonly queue: KeyQueue }>();
	readonly #timers = new InFlight<Timer>();
	#inFlight = 0;
	/** When the events that met an outage are retried, on the monotonic clock. */
	#recoveryAtMs = Number.NEGATIVE_INFINITY;
	#isStopped = false;
	#onIdle: (() => void) | undefined;

	constructor(parts: ReaderParts, outcomes: DeliveryOutcomes) {
		this.#parts = parts;
		this.#outcomes = outcomes;
	}

	deliver(queue: KeyQueue): void {
		if (this.#ready.length === 0 && this.#hasPlace) void this.#deliverFirst(queue);
		else {
			this.#ready.push({ group: queue.tenant ?? '', member: '', queue });
			this.#deliverReady();
		}
	}

	deliverAfter(queue: KeyQueue, delayMs: number): void {
		if (this.#isStopped) return;
		const timer = this.#parts.clock.setTimer(delayMs, () => {
			this.#timers.delete(timer);
			this.deliver(queue);
		});
		timer.keepAlive(false);
		this.#timers.add(timer);
	}

	/** All keys retry at the same time, within a second, so that the records of their attempts share transactions. */
	deliverAfterOutage(queue: KeyQueue): void {
		const { clock, random } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (this.#recoveryAtMs <= nowMs)
			this.#recoveryAtMs = nowMs + (databaseLimits.pollIntervalMs * (1 + random.next())) / 2;
		this.deliverAfter(queue, this.#recoveryAtMs - nowMs);
	}

	/** Begins no more deliveries. */
	stop(): void {
		this.#isStopped = true;
		for (const timer of this.#timers.values()) timer.cancel();
	}

	/** Resolves when no delivery is in flight. Call it once, after `stop`. */
	async ended(): Promise<void> {
		if (this.#inFlight > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
	}

	get #hasPlace(): boolean {
		return this.#inFlight < this.#parts.limits.subscriberConcurrency && !this.#isStopped;
	}

	#deliverReady(): void {
		while (this.#hasPlace) {
			const next = this.#ready.shift();
			if (next === undefined) return;
			void this.#deliverFirst(next.queue);
		}
	}

	async #deliverFirst(queue: KeyQueue): Promise<void> {
		const event = queue.waiting[0] as StoredEvent;
		const { database, subscriber, faults, clock, claim } = this.#parts;
		this.#inFlight++;
		if (claim !== undefined) this.#parts.onState?.('event.shared');
		try {
			const lateMs = faults?.deliveryDelayMs(subscriber.service, event.event) ?? 0;
			if (lateMs > 0) await sleep(clock, lateMs, undefined);
			const held = faults?.beforeDelivery?.(subscriber.service, event);
			if (held !== undefined) await held;
			await this.#attempt(queue, event);
			if (faults?.strikes('point.delivery-repeated') === true)
				await subscriber.deliver(event, true);
			if (event.position < queue.position) {
				await singleStatement(database, 'transaction', (session) =>
					removeMissed(session, subscriber.service, event),
				);
			}
			this.#outcomes.delivered(queue);
		} catch (error) {
			this.#outcomes.failed(queue, this.#failureOf(queue, event, error));
		}
		this.#inFlight--;
		this.#deliverReady();
		if (this.#inFlight === 0) this.#onIdle?.();
	}

	/** An attempt that may not be the first goes through the attempt log, which notices an event that crashes the process. */
	#attempt({ step: { isRetry } }: KeyQueue, event: StoredEvent): Promise<void> {
		const { subscriber, attempts, head, isRunning } = this.#parts;
		if (!isRetry && event.position > head) return subscriber.deliver(event, true);
		this.#parts.onState?.(isRetry ? 'event.retried' : 'event.taken-over');
		const work = `the subscriber '${subscriber.service}' on the event ${event.id}`;
		return attempts.run(work, () => subscriber.deliver(event), {
			request: 'event',
			isRetriedHere: true,
			isRunning,
		});
	}

	#failureOf({ step }: KeyQueue, { event }: StoredEvent, error: unknown): KeyEvent {
		if (isOutage(error)) return { type: 'unavailable' };
		const { policies, limits, random } = this.#parts;
		const failures = { event, attempts: step.attempts + 1, error };
		const delayMs = deliveryDelayMs({ policies: policies(), limits }, failures, () =>
			random.next(),
		);
		return { type: 'threw', error: errorText(error), delayMs };
	}
}
