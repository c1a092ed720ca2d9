import { admissionLimits } from './limits.ts';

const { outcomesMin, usualOutcomeMs } = admissionLimits;

/** Requests that have started one after another. Evaluating them together keeps quick ones, which end first, from setting the norm. */
export interface Cohort {
	started: number;
	ended: number;
	outcomes: number;
	outcomesMs: number;
	/** The most requests in flight when one of them started. */
	inFlight: number;
	/** The number of cuts of the limit before the first of them. */
	readonly cuts: number;
}

/** A cohort is evaluated without its last few, which may never get an outcome. */
const EVALUATED_AT = outcomesMin - 3;
/** The time without an outcome in which the limit doubles, as a multiple of the time after which an outcome is late. */
const SILENCE_FACTOR = 1.5;

/**
 * Limits the requests of one command that wait for its outcome, by the time that outcomes take. It has no clock.
 *
 * The work behind an outcome queues in other services, where this process cannot see it. But if outcomes are much later than usual,
 * a queue may have formed, and the limit falls in proportion. If they stay as late with far fewer requests, there was no queue, and
 * that becomes their usual time. A queue still delivers outcomes, so until the next one arrives, the limit keeps doubling. Neither
 * an outage nor results that stay pending keep commands out.
 *
 * @see https://github.com/Netflix/concurrency-limits, the gradient limit
 */
export class OutcomeLimit {
	readonly #queueMs: number;
	#limit = Infinity;
	#inFlight = 0;
	#cuts = 0;
	#cohort = newCohort(0);
	#usualMs: number | undefined;
	#evaluatedMs = 0;
	#lastOutcomeMs = 0;
	/** The first of the late cohorts since the last one that was in time. */
	#firstLate: { readonly meanMs: number; readonly inFlight: number } | undefined;

	/** @param queueMs How long an outcome may take beyond twice its usual time. */
	constructor(queueMs: number) {
		this.#queueMs = queueMs;
	}

	hasRoom(nowMs: number): boolean {
		const doublings = Math.floor((nowMs - this.#lastOutcomeMs) / (SILENCE_FACTOR * this.targetMs));
		return this.#inFlight < this.#limit * 2 ** doublings;
	}

	/** The time after which an outcome is late. */
	get targetMs(): number {
		return this.#targetFor(this.#usualMs ?? 0);
	}

	#targetFor(usualMs: number): number {
		return 2 * usualMs + this.#queueMs;
	}

	/** Counts a request. Returns the argument for its `ended`. */
	started(): Cohort {
		if (this.#cohort.started === outcomesMin) this.#cohort = newCohort(this.#cuts);
		const cohort = this.#cohort;
		cohort.started++;
		cohort.inFlight = Math.max(cohort.inFlight, ++this.#inFlight);
		return cohort;
	}

	/** @param outcomeMs The time from the result of the command to its outcome; `undefined` if there was none to wait for, or none came. */
	ended(cohort: Cohort, nowMs: number, outcomeMs: number | undefined): void {
		this.#inFlight--;
		if (outcomeMs !== undefined) {
			this.#lastOutcomeMs = nowMs;
			cohort.outcomes++;
			cohort.outcomesMs += outcomeMs;
		}
		// The outcomes of a cohort from before the last cut cannot show its effect.
		if (++cohort.ended === EVALUATED_AT && cohort.cuts === this.#cuts)
			this.#evaluate(cohort, nowMs);
	}

	/** Leaves the place of a request that has caused no work to the next one, so that invalid requests cannot hide a queue. */
	withdrawn(cohort: Cohort, nowMs: number): void {
		if (cohort !== this.#cohort) {
			this.ended(cohort, nowMs, undefined);
			return;
		}
		this.#inFlight--;
		cohort.started--;
	}

	#evaluate({ outcomes, outcomesMs, inFlight }: Cohort, nowMs: number): void {
		const elapsedMs = nowMs - this.#evaluatedMs;
		this.#evaluatedMs = nowMs;
		if (outcomes < EVALUATED_AT / 2) {
			this.#raise();
			return;
		}
		const meanMs = outcomesMs / outcomes;
		const usualMs = this.#usualMs ?? meanMs;
		const targetMs = this.#targetFor(usualMs);
		if (meanMs > targetMs) {
			this.#cut(meanMs, inFlight, targetMs);
			return;
		}
		// The usual time rises slowly, and not under a limit, so that it does not follow a growing queue.
		const rise = this.#limit === Infinity ? Math.min(1, elapsedMs / usualOutcomeMs) : 0;
		this.#usualMs = usualMs + (meanMs - usualMs) * (meanMs < usualMs ? 0.1 : rise);
		this.#firstLate = undefined;
		this.#raise();
	}

	#raise(): void {
		this.#limit = this.#inFlight < this.#limit / 4 ? Infinity : this.#limit + outcomesMin / 8;
	}

	#cut(meanMs: number, inFlight: number, targetMs: number): void {
		const first = this.#firstLate;
		this.#firstLate ??= { meanMs, inFlight };
		const isUnmoved = first !== undefined && Math.abs(meanMs / first.meanMs - 1) < 0.2;
		const allowed = Math.min(this.#limit, inFlight);
		// A machine that is slower for a moment can hide the effect of one cut, but hardly that of so deep a cut.
		if ((isUnmoved && inFlight <= 0.3 * first.inFlight) || allowed <= outcomesMin) {
			this.#usualMs = meanMs;
			this.#firstLate = undefined;
			this.#limit = Infinity;
			return;
		}
		// If the cuts so far have changed nothing, a deep one shows soonest whether there is a queue.
		const share = isUnmoved ? 0.5 : Math.max(0.5, targetMs / meanMs);
		this.#limit = Math.max(outcomesMin, allowed * share);
		this.#cuts++;
	}
}

function newCohort(cuts: number): Cohort {
	return { started: 0, ended: 0, outcomes: 0, outcomesMs: 0, inFlight: 0, cuts };
}
