import { createHash } from 'node:crypto';
import type { Clock, Databases, RateGrant, RateStore, SharedRates } from 'flotilla/engine';
import { BackgroundTask } from 'flotilla/feature';
import { RateLimiter } from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import { fixedLimits } from '../limits.ts';
import { withTimeout } from '../with-timeout.ts';
import { PostgresRates } from './postgres-rates.ts';
import { LocalRateCounter, type RateCounter, type RateUse } from './rate-counter.ts';
import type { CountedRate } from './request-rate.ts';

/** Requests of one client that wait for the same response from the server. */
interface Waiting {
	readonly rate: CountedRate;
	readonly client: string;
	readonly settle: ((use: RateUse) => void)[];
}

/**
 * Counts on a server, together with all gateways that use it. Requests that come during a round trip share the next one.
 *
 * While the server is unavailable, this gateway counts alone, with the full rates. No request is rejected because of it.
 */
export class SharedRateCounter implements RateCounter {
	readonly #fleet: Fleet;
	readonly #clock: Clock;
	readonly #shared: SharedRates;
	readonly #alone: LocalRateCounter;
	readonly #warnings = new RateLimiter({ count: 1, periodMs: 60_000 });
	#isUnavailable = true;
	#isClosed = false;
	readonly #maintenance: BackgroundTask;
	#waiting = new Map<string, Waiting>();
	#isCounting = false;

	/** Resolves when the server counts, when it is unavailable, or after `rateStoreStartMs`. */
	static async open(store: RateStore | Databases, fleet: Fleet): Promise<SharedRateCounter> {
		const shared = 'openRates' in store ? store.openRates() : new PostgresRates(store);
		const counter = new SharedRateCounter(shared, fleet);
		await withTimeout(
			fleet.host.clock,
			fixedLimits.rateStoreStartMs,
			counter.#maintenance.runNow(),
		);
		return counter;
	}

	private constructor(shared: SharedRates, fleet: Fleet) {
		this.#fleet = fleet;
		this.#clock = fleet.host.clock;
		this.#shared = shared;
		this.#alone = new LocalRateCounter(this.#clock);
		this.#maintenance = new BackgroundTask({
			clock: this.#clock,
			intervalMs: fixedLimits.rateSweepMs,
			run: () => this.#maintain(),
			onError: (error) => this.#leave(error),
		});
		this.#maintenance.start(Infinity);
	}

	take(rate: CountedRate, client: string): RateUse | Promise<RateUse> {
		if (this.#isUnavailable) return this.#alone.take(rate, client);
		const { name, count, periodMs } = rate;
		const key = createHash('sha256')
			.update(`${name} ${count}/${periodMs} ${client}`)
			.digest('base64url');
		const waiting = this.#waiting.get(key) ?? { rate, client, settle: [] };
		this.#waiting.set(key, waiting);
		const use = new Promise<RateUse>((resolve) => waiting.settle.push(resolve));
		if (!this.#isCounting) void this.#countWaiting();
		return use;
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#isUnavailable = true;
		this.#maintenance.stop();
		// A server that hangs must not hold up the end of the process.
		await withTimeout(this.#clock, fixedLimits.rateStoreMs, this.#shared.close());
	}

	async #countWaiting(): Promise<void> {
		this.#isCounting = true;
		while (this.#waiting.size > 0) {
			const batch = this.#waiting;
			this.#waiting = new Map();
			try {
				if (this.#isUnavailable) throw new Error('the server is unavailable');
				const claims = [...batch].map(([key, { rate, settle }]) => ({
					key,
					wanted: settle.length,
					intervalUs: intervalUs(rate),
					burst: rate.count,
				}));
				const grants = await withTimeout(
					this.#clock,
					fixedLimits.rateStoreMs,
					this.#shared.take(claims),
				);
				if (grants === undefined) throw new Error('the server did not respond in time');
				for (const grant of grants) settle(batch.get(grant.key) as Waiting, grant);
			} catch (error) {
				this.#leave(error);
				for (const { rate, client, settle } of batch.values()) {
					for (const resolve of settle) resolve(this.#alone.take(rate, client));
				}
			}
		}
		this.#isCounting = false;
	}

	/** Deletes clients that have their whole rate again. If that succeeds, the store counts from then on. */
	async #maintain(): Promise<void> {
		await this.#shared.maintain();
		this.#isUnavailable = this.#isClosed;
	}

	#leave(error: unknown): void {
		this.#isUnavailable = true;
		this.#maintenance.wakeIn(fixedLimits.rateStoreMs);
		if (this.#isClosed || this.#warnings.take('', this.#clock.monotonicMs()) > 0) return;
		this.#fleet.telemetry.log(
			'warn',
			'the rate store is unavailable, so this gateway counts alone',
			{
				error: error instanceof Error ? error.message : String(error),
			},
		);
	}
}

/** Passes the response of the server to the requests that wait for it: the first ones get what it granted. */
function settle({ rate, settle }: Waiting, { granted, usedUs }: RateGrant): void {
	const usedMs = usedUs / 1_000;
	const intervalMs = intervalUs(rate) / 1_000;
	const waitMs = Math.max(intervalMs / 1_000, usedMs - (rate.count - 1) * intervalMs);
	for (const [index, resolve] of settle.entries()) {
		resolve({ usedMs, waitMs: index < granted ? 0 : waitMs });
	}
}

function intervalUs({ periodMs, count }: CountedRate): number {
	return Math.floor((periodMs * 1_000) / count);
}
