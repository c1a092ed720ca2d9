import { meshLimits } from '../limits.ts';
import type { CallCount } from './messages.ts';

/** Counts decisions by caller and callee. */
export class CallCounts {
	readonly list: CallCount[] = [];
	readonly #byCaller = new Map<string, Map<string, CallCount>>();

	/** The counters of a pair. Beyond the limit they are not kept. */
	of(from: string, to: string): CallCount {
		const known = this.#byCaller.get(from)?.get(to);
		if (known !== undefined) return known;
		const count = { from, to, allowed: 0, denied: 0, wouldDeny: 0 };
		if (this.list.length >= meshLimits.countedPairs) return count;
		this.list.push(count);
		this.#byCaller.set(from, (this.#byCaller.get(from) ?? new Map()).set(to, count));
		return count;
	}

	add(counts: readonly CallCount[]): void {
		for (const { from, to, allowed, denied, wouldDeny } of counts) {
			const sum = this.of(from, to);
			sum.allowed += allowed;
			sum.denied += denied;
			sum.wouldDeny += wouldDeny;
		}
	}
}
