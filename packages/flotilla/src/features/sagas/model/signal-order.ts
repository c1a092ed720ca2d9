import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Turn } from './replay.ts';
import type { WatchedPromise } from './watched-promise.ts';

/** A wait for signals that the code has begun. */
export interface Receiver {
	readonly signals: readonly string[];
	readonly outcome: Pick<WatchedPromise<unknown>, 'isAwaited' | 'hasLost'>;
	readonly turn: Turn;
}

/** The earlier waits that may take, or may have taken, the signal that a new one is for. */
export interface Rivals {
	/** The steps of those that are still open. */
	readonly open: readonly string[];
	/** The steps of those that have a signal. They are harmless if the code needed it to come this far. */
	readonly served: readonly string[];
}

/**
 * Makes sure that a signal reaches a wait whose result the code still wants. It is derived from the run of the code alone, so
 * the journal has no trace of it.
 *
 * A wait that has lost a race takes no signal. But an async function or `Promise.all` around a wait hides the race, and such a
 * loser cannot be told from a parallel branch. So the waits for one signal must begin together, or one after the other.
 */
export class SignalOrder {
	/** Both by step. */
	readonly #open = new Map<string, Receiver>();
	readonly #served = new Map<string, Receiver>();

	begin(step: string, receiver: Receiver): Rivals {
		const isRival = ({ signals, turn }: Receiver): boolean =>
			turn !== receiver.turn && signals.some((name) => receiver.signals.includes(name));
		const open = [...this.#open].filter(([, one]) => isRival(one) && one.outcome.isAwaited);
		const served = [...this.#served].filter(([, one]) => isRival(one)).map(([other]) => other);
		for (const other of served) this.#served.delete(other);
		this.#open.set(step, receiver);
		return {
			open: open.map(([other]) => other),
			served: served.filter((other) => !follows(receiver.turn, other)),
		};
	}

	end(step: string, hasSignal: boolean): void {
		const receiver = this.#open.get(step);
		if (hasSignal && receiver?.outcome.isAwaited) this.#served.set(step, receiver);
		this.#open.delete(step);
	}

	/** The steps whose waits have lost a race. Neither a signal nor their time ends them, until the code awaits them again. */
	get losers(): readonly string[] {
		return [...this.#open].filter(([, { outcome }]) => outcome.hasLost).map(([step]) => step);
	}
}

/** Whether the outcome of a step has led to a turn. */
function follows(later: Turn, step: string): boolean {
	let turn: Turn | undefined = later;
	while (turn !== undefined && turn.step !== step) turn = turn.cause;
	return turn !== undefined;
}

/** The failure of a saga whose wait has a rival. A retry would fail alike. */
export function overlappingWaits(step: string, rival: string): FlotillaError {
	const message = `The step '${step}' did not begin, because the code has gone on without the result of '${rival}', which waits for the same signal.`;
	return new FlotillaError('FLOTILLA_WAITS_OVERLAP', message, { details: { mustNotRepeat: true } });
}
