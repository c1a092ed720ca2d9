/** The aims of an autoscaler. */
export interface ScalingPolicy {
	/** The fewest instances, at least 1. The autoscaler begins with them. */
	readonly min: number;
	readonly max: number;
	/** The share of its time that an instance should work: above 0, at most 0.9. */
	readonly busy: number;
	/** The age of a waiting event above which instances are added. */
	readonly waitingMs: number;
}

/** One measurement of all instances. */
export interface Load {
	/** When it was taken, on the clock of `step`. */
	readonly atMs: number;
	/** For each instance that reported, the share of time that it worked: 0 to 1. */
	readonly busy: readonly number[];
	/** The age of the oldest event that waits for the instances: 0 without one, `undefined` if unknown. */
	readonly waitingMs: number | undefined;
}

/** A change of the number of instances. */
export interface ScalingDecision {
	readonly from: number;
	readonly to: number;
	/** For people: `84 % busy`. */
	readonly why: string;
}

/** The mean over this time counts as the load. */
const WINDOW_MS = 10_000;
/** A smaller excess adds no instance, or noise would. */
const TOLERANCE = 0.1;
/** Instances that are this busy hide how much more work there is. */
const SATURATED = 0.95;
const PANIC_MS = 60_000;
/** How long a new instance may work off waiting events before another one comes. */
const GROWTH_COOLDOWN_MS = 10_000;
const CALM_MS = 300_000;
/** If instances that went are needed again within this time, the next calm must last as long. */
const REGRET_MS = 1_800_000;
/** Older measurements count as missing. */
const STALE_MS = 30_000;

/**
 * Decides how many instances a load needs: more at once, fewer by at most a quarter after five calm minutes.
 * Missing measurements are no calm. After the work has doubled within ten seconds it panics for a minute, as
 * the autoscaler of Knative does: it follows each measurement instead of their mean, and doubles saturated instances.
 */
export class Autoscaler {
	readonly #policy: ScalingPolicy;
	#instances: number;
	/** The work in progress during the window. Its unit is one instance that is always busy. */
	#recent: readonly { readonly atMs: number; readonly work: number }[] = [];
	#grownAtMs = Number.NEGATIVE_INFINITY;
	#shrunkAtMs = Number.NEGATIVE_INFINITY;
	#calmMs = CALM_MS;
	#panicUntilMs = Number.NEGATIVE_INFINITY;
	/** Since when fewer would do, and how many were needed at most since then. */
	#calm: { readonly sinceMs: number; readonly needed: number } | undefined;

	constructor(policy: ScalingPolicy) {
		this.#policy = policy;
		this.#instances = policy.min;
	}

	/** Takes a measurement, which may be late or repeated. Returns `undefined` if the number stays. */
	step(nowMs: number, load: Load): ScalingDecision | undefined {
		const { atMs, busy, waitingMs } = load;
		const lastMs = this.#recent.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY;
		if (atMs <= lastMs || nowMs - atMs > STALE_MS) return undefined;
		const work = this.#record(load);
		const decision = this.#growForCalls(nowMs, load, work) ?? this.#growForEvents(nowMs, load);
		if (decision !== undefined) return decision;
		const isBlind = busy.length < this.#instances || waitingMs === undefined;
		if (isBlind || atMs - lastMs > STALE_MS || waitingMs > this.#policy.waitingMs) {
			this.#calm = undefined;
			return undefined;
		}
		// Fewer must do for each single measurement, too. Otherwise noise would soon bring the others back.
		return this.#shrink(nowMs, this.#instancesFor(Math.max(work, sum(busy) / (1 + TOLERANCE))));
	}

	/** Returns the work that counts now. */
	#record({ atMs, busy }: Load): number {
		const work = sum(busy);
		const before = this.#recent.filter((one) => atMs - one.atMs <= WINDOW_MS);
		this.#recent = [...before, { atMs, work }];
		const hasDoubled = before.some((one) => work >= 2 * one.work) && this.#exceeds(work);
		// From 60 % on, a doubling shows only as saturation.
		if (hasDoubled || isSaturated(busy)) this.#panicUntilMs = atMs + PANIC_MS;
		if (atMs < this.#panicUntilMs) return work;
		return sum(this.#recent.map((one) => one.work)) / this.#recent.length;
	}

	#growForCalls(nowMs: number, { atMs, busy }: Load, work: number): ScalingDecision | undefined {
		const doubled = isSaturated(busy) ? 2 * busy.length : 0;
		const needed = Math.max(doubled, this.#exceeds(work) ? this.#instancesFor(work) : 0);
		const why = `${Math.round((100 * work) / Math.max(1, busy.length))} % busy`;
		return this.#grow(nowMs, needed, atMs < this.#panicUntilMs ? `${why}, panic` : why);
	}

	#growForEvents(nowMs: number, { atMs, busy, waitingMs = 0 }: Load): ScalingDecision | undefined {
		if (waitingMs <= this.#policy.waitingMs) return undefined;
		if (busy.length < this.#instances || atMs - this.#grownAtMs < GROWTH_COOLDOWN_MS)
			return undefined;
		const why = `an event has waited for ${Math.round(waitingMs / 1_000)} s`;
		return this.#grow(nowMs, this.#instances + 1, why);
	}

	#grow(nowMs: number, needed: number, why: string): ScalingDecision | undefined {
		const to = Math.min(needed, this.#policy.max);
		if (to <= this.#instances) return undefined;
		this.#grownAtMs = nowMs;
		if (nowMs - this.#shrunkAtMs < REGRET_MS) this.#calmMs = REGRET_MS;
		return this.#change(to, why);
	}

	#shrink(nowMs: number, needed: number): ScalingDecision | undefined {
		if (needed >= this.#instances) {
			this.#calm = undefined;
			return undefined;
		}
		const { sinceMs, needed: before } = this.#calm ?? { sinceMs: nowMs, needed };
		this.#calm = { sinceMs, needed: Math.max(before, needed) };
		if (nowMs - sinceMs < this.#calmMs) return undefined;
		const why = `calm for ${this.#calmMs / 60_000} minutes`;
		this.#shrunkAtMs = nowMs;
		this.#calmMs = CALM_MS;
		// Below four instances, a quarter would be none.
		const least = this.#instances - Math.max(1, Math.floor(this.#instances / 4));
		return this.#change(Math.max(this.#calm.needed, least), why);
	}

	#change(to: number, why: string): ScalingDecision {
		const from = this.#instances;
		this.#instances = to;
		this.#calm = undefined;
		return { from, to, why };
	}

	#exceeds(work: number): boolean {
		return work > this.#instances * this.#policy.busy * (1 + TOLERANCE);
	}

	#instancesFor(work: number): number {
		return Math.max(this.#policy.min, Math.ceil(work / this.#policy.busy));
	}
}

function isSaturated(busy: readonly number[]): boolean {
	return busy.length > 0 && sum(busy) >= SATURATED * busy.length;
}

function sum(values: readonly number[]): number {
	return values.reduce((total, value) => total + value, 0);
}
