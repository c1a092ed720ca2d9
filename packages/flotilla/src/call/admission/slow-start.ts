import { admissionLimits } from './limits.ts';

/**
 * Lets the requests that wait for an outcome grow only as fast as outcomes arrive, as in the slow start of TCP. It has no clock.
 *
 * `OutcomeLimit` learns of a queue from outcomes that have passed through it. A sudden flood would make that queue seconds long
 * before the first of them arrives. If the outcomes stay quick while it holds requests back, there is no queue, and they may all start.
 */
export class SlowStart {
	readonly #holdMs: number;
	#inFlight = 0;
	/** The outcomes within about the last `#windowMs`. */
	#served = 0;
	#servedMs = 0;
	#windowMs = 1;
	/** When it stops holding requests back; `undefined` if it has had room to spare since it last held one. */
	#heldUntilMs: number | undefined;

	/** @param holdMs How long it holds requests back without a slow outcome. */
	constructor(holdMs: number) {
		this.#holdMs = holdMs;
	}

	hasRoom(nowMs: number): boolean {
		const most = admissionLimits.outcomesFirst + this.#servedAt(nowMs);
		if (this.#inFlight < most / 2) this.#heldUntilMs = undefined;
		if (this.#inFlight < most || this.#holdMs === Infinity) return true;
		this.#heldUntilMs ??= nowMs + this.#holdMs;
		return nowMs >= this.#heldUntilMs;
	}

	started(): void {
		this.#inFlight++;
	}

	/**
	 * @param outcomeMs The time from the result of the command to its outcome; `undefined` if there was none to wait for, or none came.
	 * @param targetMs The time after which an outcome is late.
	 */
	ended(nowMs: number, outcomeMs: number | undefined, targetMs: number): void {
		this.#inFlight--;
		if (outcomeMs === undefined) return;
		this.#served = this.#servedAt(nowMs) + 1;
		this.#servedMs = nowMs;
		this.#windowMs = targetMs;
		const isHolding = nowMs < (this.#heldUntilMs ?? -Infinity);
		// Half of that time shows a queue already. The first late outcome may come only after the hold.
		if (isHolding && outcomeMs > targetMs / 2) this.#heldUntilMs = nowMs + this.#holdMs;
	}

	#servedAt(nowMs: number): number {
		return this.#served * Math.exp((this.#servedMs - nowMs) / this.#windowMs);
	}
}
