import type { Turn } from './replay.ts';
import type { WatchedPromise } from './watched-promise.ts';

/** A wait for signals that the code has begun. */
export interface Receiver {
	readonly signals: readonly string[];
	readonly outcome: Pick<WatchedPromise<unknown>, 'isAwaited' | 'hasLost'>;
	readonly turn: Turn;
}

/**
 * Decides which of the waits of an attempt gets a signal: the oldest one that the code still awaits. It is derived from the
 * run of the code alone, so the journal has no trace of it.
 *
 * An async function or `Promise.all` around a wait hides that it has lost a race. So a wait also comes last once the code has gone on
 * without it, and has begun another one for its signal.
 */
export class SignalOrder {
	/** By step. */
	readonly #receivers = new Map<string, Receiver>();
	readonly #overtaken = new Set<string>();

	begin(step: string, receiver: Receiver): void {
		for (const [other, { signals, outcome, turn }] of this.#receivers) {
			if (this.#overtaken.has(other) || turn === receiver.turn) continue;
			const isRival = signals.some((name) => receiver.signals.includes(name));
			if (isRival && outcome.isAwaited && follows(receiver.turn, turn)) this.#overtaken.add(other);
		}
		this.#receivers.set(step, receiver);
	}

	end(step: string): void {
		this.#receivers.delete(step);
		this.#overtaken.delete(step);
	}

	/** The steps whose waits have lost a race. Neither a signal nor their time ends them, until the code awaits them again. */
	get losers(): readonly string[] {
		return [...this.#receivers].filter(([, { outcome }]) => outcome.hasLost).map(([step]) => step);
	}

	/** Sorts open waits, which come oldest first, by their right to the next signal. */
	sorted<W extends { readonly step: string }>(waits: readonly W[]): readonly W[] {
		const isOvertaken = ({ step }: W): boolean => this.#overtaken.has(step);
		return [...waits.filter((one) => !isOvertaken(one)), ...waits.filter(isOvertaken).reverse()];
	}
}

function follows(later: Turn, earlier: Turn): boolean {
	let turn = later.cause;
	while (turn !== undefined && turn !== earlier) turn = turn.cause;
	return turn !== undefined;
}
