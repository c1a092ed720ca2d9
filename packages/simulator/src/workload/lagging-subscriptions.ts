import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel } from '../kernel/kernel.ts';

/** The share of the subscriptions that lag in a run. */
const LAGGING_SHARE = 0.4;
/** For each of their events. The others are on time, so that events of one type also overtake each other. */
const LATE_PROBABILITY = 0.65;
/** Long enough for several further calls about the same data. */
const LATE_MS = 6_000;
/** For each subscription. The delays of one key add up. */
const LATE_EVENTS_MAX = 15;

/**
 * Delays most events of a few subscriptions, while all others are on time. Random delays rarely reorder two events about
 * the same data: they are short, and as likely to strike the second one as the first.
 */
export class LaggingSubscriptions {
	readonly #kernel: Kernel;
	readonly #counts = new Map<string, { deliveries: number; late: number }>();

	constructor(kernel: Kernel) {
		this.#kernel = kernel;
	}

	/** See `FaultPoints.deliveryDelayMs`. */
	delayMs(subscriber: string, event: string): number {
		const { chance, faults } = this.#kernel;
		const scope = faultScope(`${subscriber} on ${event}`);
		if (chance.draw(scope.hash, 0) >= LAGGING_SHARE) return 0;
		const counts = this.#counts.getOrInsertComputed(scope.name, () => ({ deliveries: 0, late: 0 }));
		if (counts.late >= LATE_EVENTS_MAX) return 0;
		const text = (): string => `${event} reaches ${subscriber} ${LATE_MS} ms late`;
		const count = counts.deliveries++;
		if (!faults.strikesAimed('point.delivery-late', scope, count, LATE_PROBABILITY, text)) return 0;
		counts.late++;
		return LATE_MS;
	}
}
