import type { Operation } from 'flotilla/internal';
import { UNKNOWN } from './inputs/memory.ts';
import type { Field } from './inputs/names.ts';

/** A command for an id at some stage, such as `ship` for an order that was paid. For an input without ids, the address of its command. */
export type Transition = string;

interface Tally {
	successes: number;
	failures: number;
	/** The transitions that a success has made possible. */
	readonly next: Set<Transition>;
}

/** The interest in a transition that was never tried. */
const UNTRIED = 1.5;
/** The share of its interest that a transition passes on to the one that leads to it. */
const DISCOUNT = 0.8;
const STEPS_AHEAD = 4;
/** How much the successes of a command at any stage lower the interest in each. */
const ELSEWHERE_SHARE = 0.15;

export function transitionOf({ address }: Operation, { name }: Field, stage: string): Transition {
	return `${address} ${name} ${stage}`;
}

/** Whether it needs no id from an earlier call: its caller chooses one, or it takes none. */
export function isBeginning(transition: Transition): boolean {
	return transition === commandOf(transition) || transition.endsWith(` ${UNKNOWN.name}`);
}

function commandOf(transition: Transition): string {
	return transition.split(' ', 1)[0] as string;
}

/**
 * Learns the state machines of an app, so that a workload calls each command at each stage. Most commands succeed at few
 * stages, and most ids are at early ones. So random calls mostly fail, and rarely reach the end of a long process.
 */
export class Transitions {
	readonly #tallies = new Map<Transition, Tally>();
	/** By the address of the command. */
	readonly #successes = new Map<string, number>();
	/** For each number of steps ahead. Valid until the next outcome. */
	#interests: Map<Transition, number>[] = [];

	/** Above 0 and at most `UNTRIED`. It is high if a transition is new, or has succeeded rarely, or leads to such a one. */
	interestIn(transition: Transition, steps: number = STEPS_AHEAD): number {
		this.#interests[steps] ??= new Map();
		return this.#interests[steps].getOrInsertComputed(transition, () =>
			this.#estimate(transition, steps),
		);
	}

	#estimate(transition: Transition, steps: number): number {
		const tally = this.#tallies.get(transition);
		const elsewhere = (this.#successes.get(commandOf(transition)) ?? 0) * ELSEWHERE_SHARE;
		if (!tally?.successes)
			return (UNTRIED * (1 + elsewhere) ** -0.75) / (1 + (tally?.failures ?? 0)) ** 2.5;
		const { successes, failures, next } = tally;
		const ahead = steps === 0 ? [] : [...next].map((one) => this.interestIn(one, steps - 1));
		const reliability = Math.sqrt(successes / (successes + failures));
		return (
			reliability * Math.max((successes + elsewhere) ** -0.75, DISCOUNT * Math.max(0, ...ahead))
		);
	}

	hasSucceeded(transition: Transition): boolean {
		return (this.#tallies.get(transition)?.successes ?? 0) > 0;
	}

	/** Whether a transition has been tried, and has only failed. */
	isBlocked(transition: Transition): boolean {
		const { successes = 0, failures = 0 } = this.#tallies.get(transition) ?? {};
		return successes === 0 && failures >= 1;
	}

	succeeded(transition: Transition, next: readonly Transition[]): void {
		const tally = this.#change(transition);
		tally.successes++;
		const command = commandOf(transition);
		this.#successes.set(command, (this.#successes.get(command) ?? 0) + 1);
		for (const one of next) tally.next.add(one);
	}

	/** @param weight 0 to 1: how likely the stage was the cause. */
	failed(transition: Transition, weight: number): void {
		this.#change(transition).failures += weight;
	}

	/** Makes blocked transitions worth another attempt, as when a date may have come. */
	forgive(): void {
		for (const [transition, { successes, failures }] of this.#tallies) {
			if (successes === 0) this.#change(transition).failures = Math.min(0.5, failures);
		}
	}

	#change(transition: Transition): Tally {
		this.#interests = [];
		return this.#tallies.getOrInsertComputed(transition, () => ({
			successes: 0,
			failures: 0,
			next: new Set<never>(),
		}));
	}
}
