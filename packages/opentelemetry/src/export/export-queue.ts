import type { Clock } from 'flotilla/engine';
import { backoffMs } from 'flotilla/feature';
import { limits } from '../limits.ts';

/** Telemetry that is sent at once. */
export interface ExportBatch {
	readonly sizeBytes: number;
	/** The number of its spans, lines and metrics. */
	readonly count: number;
	/** A collector throttles each signal of OTLP by itself. */
	readonly signal?: string;
	/** Resolves with `undefined` if the collector has taken all of it. Throws if another attempt may succeed. */
	send(waitedMs: number, signal: AbortSignal): Promise<Objection | undefined>;
}

/** The collector has rejected some items for good, or wants none of this signal for a time. */
export type Objection = { readonly reason: string } & (
	| { readonly rejectedCount: number }
	| { readonly retryAfterMs: number }
);

interface QueueParts {
	readonly clock: Pick<Clock, 'monotonicMs'>;
	readonly dropped: (reason: string, count: number) => void;
	/** Called at most once a minute, and once for each outage. */
	readonly warn: (error: string) => void;
}

const backoffMaxMs = 5_000;
/** A wrong date in `Retry-After` must not end the export for good. */
const throttleMaxMs = 3_600_000;
const warnEveryMs = 60_000;

/** Sends batches in order, and keeps the newest ones while the collector is unavailable. */
export class ExportQueue {
	readonly #parts: QueueParts;
	readonly #waiting = new Map<ExportBatch, number>();
	readonly #throttledUntilMs = new Map<string | undefined, number>();
	readonly #closed = new AbortController();
	#sizeBytes = 0;
	#sending: Promise<void> | undefined;
	#failures = 0;
	#backoffUntilMs = 0;
	#warnedAtMs = Number.NEGATIVE_INFINITY;

	constructor(parts: QueueParts) {
		this.#parts = parts;
	}

	add(parcel: ExportBatch): void {
		this.#waiting.set(parcel, this.#parts.clock.monotonicMs());
		this.#sizeBytes += parcel.sizeBytes;
		for (const oldest of this.#waiting.keys()) {
			if (this.#sizeBytes <= limits.exportQueueBytes) break;
			this.#remove(oldest);
			this.#parts.dropped('collector unavailable', oldest.count);
		}
	}

	/** Sends until nothing waits or an attempt fails. Does nothing during the backoff after a failure. Never rejects. */
	async send(): Promise<void> {
		if (this.#parts.clock.monotonicMs() < this.#backoffUntilMs) return;
		this.#sending ??= this.#sendAll().finally(() => {
			this.#sending = undefined;
		});
		await this.#sending;
	}

	/** Makes a last attempt of limited length, except for a signal that is throttled. */
	async close(): Promise<void> {
		this.#backoffUntilMs = 0;
		const timer = setTimeout(() => this.#closed.abort(), limits.exportCloseMs);
		await this.send();
		clearTimeout(timer);
	}

	async #sendAll(): Promise<void> {
		const { clock } = this.#parts;
		try {
			for (const [parcel, sinceMs] of this.#waiting) {
				if (clock.monotonicMs() < (this.#throttledUntilMs.get(parcel.signal) ?? 0)) continue;
				const objection = await parcel.send(clock.monotonicMs() - sinceMs, this.#closed.signal);
				this.#settle(parcel, objection);
			}
		} catch (error) {
			this.#failed(String((error as Error).cause ?? error));
			const delayMs = backoffMs(this.#failures + 1, limits.exportMs, backoffMaxMs);
			this.#backoffUntilMs = clock.monotonicMs() + delayMs * Math.random();
		}
	}

	#settle(parcel: ExportBatch, objection: Objection | undefined): void {
		const { clock, dropped } = this.#parts;
		if (objection === undefined) this.#failures = 0;
		else this.#failed(objection.reason);
		if (objection !== undefined && 'retryAfterMs' in objection) {
			const delayMs = Math.min(Math.max(objection.retryAfterMs, limits.exportMs), throttleMaxMs);
			this.#throttledUntilMs.set(parcel.signal, clock.monotonicMs() + delayMs);
			return;
		}
		this.#remove(parcel);
		if (objection?.rejectedCount) dropped('rejected', objection.rejectedCount);
	}

	#failed(error: string): void {
		const nowMs = this.#parts.clock.monotonicMs();
		if (this.#failures++ > 0 || nowMs - this.#warnedAtMs < warnEveryMs) return;
		this.#warnedAtMs = nowMs;
		this.#parts.warn(error);
	}

	#remove(parcel: ExportBatch): void {
		if (this.#waiting.delete(parcel)) this.#sizeBytes -= parcel.sizeBytes;
	}
}
