import type { ErrorCode } from '../../errors/error-table.ts';
import { backoffMs } from '../../host/backoff.ts';
import { transportLimits } from '../limits.ts';
import { RecentCounts } from './recent-counts.ts';

/** The end of a call: `cancelled` says nothing about the callee. */
export type CallEnd = 'succeeded' | 'failed' | 'cancelled';

/**
 * Whether a call only failed because its caller left it too little time. Users choose their deadlines, and twenty
 * hasty requests of one must not open a breaker for all.
 *
 * @param usualMs The time that the call has unless its caller shortens it.
 */
export function isImpatience(code: ErrorCode, tookMs: number, usualMs: number): boolean {
	return (
		code === 'FLOTILLA_DEADLINE_EXCEEDED' &&
		tookMs < Math.min(usualMs / 2, transportLimits.breakerMinDeadlineMs)
	);
}

/**
 * Spares an instance that fails, and its callers the wait.
 *
 * - **Closed**: calls pass. It opens when half of at least 20 calls in 10 s have failed.
 * - **Open**: no call passes for 1 s.
 * - **Half-open**: one call passes as a probe. If it succeeds, the breaker closes; if it fails, the breaker
 *   opens again, each time for twice as long, up to `openMaxMs`. A probe that hangs does not hold back the next one.
 *
 * @see Nygard, "Release It!", second edition, 2018, "Circuit Breaker".
 */
export class CircuitBreaker {
	#state: 'closed' | 'open' | 'half-open' = 'closed';
	#results = new RecentCounts(transportLimits.breakerWindowMs);
	#failedProbes = 0;
	#probeAtMs = 0;
	/** Grows when the breaker trips or closes, so that calls from before do not count. */
	#period = 0;
	readonly #openMaxMs: number;

	/** @param openMaxMs The longest time from a failed probe to the next one. */
	constructor(openMaxMs: number = transportLimits.breakerOpenMaxMs) {
		this.#openMaxMs = openMaxMs;
	}

	get state(): 'closed' | 'open' | 'half-open' {
		return this.#state;
	}

	/** Whether a call may begin. */
	allows(nowMs: number): boolean {
		return this.#state === 'closed' || nowMs >= this.#probeAtMs;
	}

	/** Records the begin of an allowed call, and returns the argument for its `end`. */
	begin(nowMs: number): number {
		if (this.#state !== 'closed') {
			this.#state = 'half-open';
			this.#probeAtMs = nowMs + Math.max(this.#openMaxMs, transportLimits.breakerProbeWaitMs);
		}
		return this.#period;
	}

	end(period: number, end: CallEnd, nowMs: number): void {
		if (period !== this.#period) return;
		if (this.#state !== 'closed') this.#evaluateProbe(end, nowMs);
		else if (end !== 'cancelled') this.#count(end === 'failed', nowMs);
	}

	#count(hasFailed: boolean, nowMs: number): void {
		this.#results.add(nowMs, hasFailed);
		const { all, marked } = this.#results.at(nowMs);
		if (all < transportLimits.breakerMinCalls || marked * 2 < all) return;
		this.#period++;
		this.#failedProbes = 0;
		this.#state = 'open';
		this.#probeAtMs = nowMs + transportLimits.breakerOpenMinMs;
	}

	#evaluateProbe(end: CallEnd, nowMs: number): void {
		if (end === 'succeeded') {
			this.#period++;
			this.#results = new RecentCounts(transportLimits.breakerWindowMs);
			this.#state = 'closed';
			return;
		}
		const delayMs =
			end === 'failed'
				? backoffMs(++this.#failedProbes + 1, transportLimits.breakerOpenMinMs, this.#openMaxMs)
				: 0;
		this.#state = 'open';
		this.#probeAtMs = Math.min(this.#probeAtMs, nowMs + delayMs);
	}
}
