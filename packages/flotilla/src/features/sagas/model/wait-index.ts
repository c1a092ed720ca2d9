import { MinQueue } from './min-queue.ts';
import type { OpenWait } from './waits.ts';

/** A wait that has begun. */
export interface BegunWait extends OpenWait {
	readonly step: string;
}

/** Finds the few among many open waits that may end next, so that ending all of them takes no quadratic time. */
export class WaitIndex {
	/** The open waits, with their places in the order of beginning. */
	readonly #places = new Map<BegunWait, number>();
	readonly #byStep = new Map<string, BegunWait>();
	readonly #bySignal = new Map<string, Set<BegunWait>>();
	/** It keeps waits that have ended until they come first. */
	readonly #byTime = new MinQueue<{ readonly wait: BegunWait; readonly place: number }>(
		(left, right) => left.wait.untilMs - right.wait.untilMs || left.place - right.place,
	);
	#begun = 0;

	add(wait: BegunWait): void {
		const place = this.#begun++;
		this.#places.set(wait, place);
		this.#byStep.set(wait.step, wait);
		this.#byTime.push({ wait, place });
		for (const name of wait.signals) this.#bySignal.getOrInsert(name, new Set()).add(wait);
	}

	delete(step: string): void {
		const wait = this.#byStep.get(step) as BegunWait;
		this.#byStep.delete(step);
		this.#places.delete(wait);
		for (const name of wait.signals) this.#bySignal.get(name)?.delete(wait);
	}

	/**
	 * The waits for some signals, and the wait whose time ends first, in the order of their beginning. `firstEnd` finds the
	 * same among them as among all.
	 *
	 * @param isLeftOut Excludes waits from this result only.
	 */
	candidates(names: ReadonlySet<string>, isLeftOut: (step: string) => boolean): BegunWait[] {
		const signalled = [...names].flatMap((name) => [...(this.#bySignal.get(name) ?? [])]);
		const found = new Set(signalled.filter(({ step }) => !isLeftOut(step)));
		const passed = [];
		for (let next = this.#byTime.first; next !== undefined; next = this.#byTime.first) {
			const isOpen = this.#places.has(next.wait);
			if (isOpen && !isLeftOut(next.wait.step)) {
				found.add(next.wait);
				break;
			}
			this.#byTime.shift();
			if (isOpen) passed.push(next);
		}
		for (const one of passed) this.#byTime.push(one);
		const placeOf = (wait: BegunWait): number => this.#places.get(wait) as number;
		return [...found].sort((left, right) => placeOf(left) - placeOf(right));
	}
}
