import { transportLimits } from '../limits.ts';

/**
 * The targets of a proxy that could not be reached. Each gets no requests for `transportLimits.ejectionMs`; then one request
 * probes it. Unlike a circuit breaker, this reacts to the first failure and never rejects a request: if all targets are
 * ejected, all are candidates.
 */
export class Ejections {
	/** When each ejected target may be probed, on the monotonic clock. The oldest failure comes first. */
	readonly #probeAtMs = new Map<string, number>();

	/** The targets to choose from. Empty only if `targets` is. */
	candidates(targets: readonly string[], nowMs: number): readonly string[] {
		if (this.#probeAtMs.size === 0) return targets;
		const available = targets.filter((target) => nowMs >= (this.#probeAtMs.get(target) ?? nowMs));
		return available.length > 0 ? available : targets;
	}

	/** Records that a request is sent to a target. If the target is ejected, this request is its probe. */
	begin(target: string, nowMs: number): void {
		if (this.#probeAtMs.has(target))
			this.#probeAtMs.set(target, nowMs + transportLimits.ejectionMs);
	}

	/** Records that a target could not be reached. Returns false if it was ejected already. */
	eject(target: string, nowMs: number): boolean {
		const isNew = !this.#probeAtMs.delete(target);
		this.#probeAtMs.set(target, nowMs + transportLimits.ejectionMs);
		const [oldest = target] = this.#probeAtMs.keys();
		if (this.#probeAtMs.size > transportLimits.ejectedTargets) this.#probeAtMs.delete(oldest);
		return isNew;
	}

	/** Records that a target was reached. Returns true if it was ejected. */
	restore(target: string): boolean {
		return this.#probeAtMs.delete(target);
	}
}
