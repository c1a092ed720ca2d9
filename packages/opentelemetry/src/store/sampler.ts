import { durationAt, shapeAt } from '../batch.ts';
import { limits } from '../limits.ts';
import { type Arrival, type HeldSpans, keyOf, type SpanPlace } from './held-spans.ts';
import { Tally } from './tally.ts';

/** The recent past of a route, an operation or a subscriber. */
export class Route {
	readonly recent = new Tally();
	slowMs = 0;
	/** When a trace was last kept as its example. */
	keptAtMs = Number.NEGATIVE_INFINITY;

	/** Takes the durations that have just arrived. */
	learn(arrived: Tally): void {
		if (this.recent.count > recentCalls) this.recent.fade();
		this.slowMs = this.recent.add(arrived).percentileMs(0.99);
	}
}

const recentCalls = 10_000;
/** A rare route keeps a trace this often, however busy the others are. */
const exampleEveryMs = 10_000;
const burst = 100 * limits.ordinaryTracesPerSecond;

/**
 * Chooses the traces to keep. It does not wait for the end of a trace, which nobody knows when events and jobs
 * follow: the first reason keeps the spans so far and all later ones.
 */
export class Sampler {
	readonly #held: HeldSpans;
	/** The keys of kept traces, oldest first. Two traces with one key are both kept. */
	readonly #kept: Set<number>;
	#room = burst;
	#filledAtMs = 0;

	constructor(held: HeldSpans, kept: readonly number[]) {
		this.#held = held;
		this.#kept = new Set(kept);
	}

	/**
	 * Returns the spans to write, of these and of the held ones.
	 *
	 * @param routes For each shape its route, if it has one.
	 * @param wanted Spans to keep in any case.
	 */
	choose(
		spans: Arrival,
		routes: readonly (Route | undefined)[],
		wanted: ReadonlySet<number>,
	): SpanPlace[] {
		this.#fill(spans.atMs);
		const chosen: SpanPlace[] = [];
		for (let index = 0; index < spans.shapeOf.length; index++) {
			const route = routes[spans.shapeOf[index] as number];
			const isNotable =
				shapeAt(spans, index).failed ||
				wanted.has(index) ||
				(route !== undefined &&
					(durationAt(spans, index) > route.slowMs ||
						spans.atMs - route.keptAtMs >= exampleEveryMs));
			if (!isNotable && this.#room < 1) continue;
			if (route !== undefined) route.keptAtMs = spans.atMs;
			const key = keyOf(spans, index, 'trace');
			if (this.#kept.has(key)) continue;
			if (!isNotable) this.#room--;
			this.#kept.add(key);
			chosen.push(...this.#held.find('trace', key));
		}
		for (let index = 0; index < spans.shapeOf.length; index++) {
			if (this.#kept.has(keyOf(spans, index, 'trace'))) chosen.push({ spans, index });
		}
		for (const oldest of this.#kept) {
			if (this.#kept.size <= limits.knownTraces) break;
			this.#kept.delete(oldest);
		}
		return chosen;
	}

	#fill(atMs: number): void {
		if (atMs <= this.#filledAtMs) return;
		const earned = ((atMs - this.#filledAtMs) / 1_000) * limits.ordinaryTracesPerSecond;
		this.#room = Math.min(burst, this.#room + earned);
		this.#filledAtMs = atMs;
	}
}
