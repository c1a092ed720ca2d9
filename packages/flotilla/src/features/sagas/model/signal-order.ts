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
	readonly #open = new Receivers();
	readonly #served = new Receivers();

	begin(step: string, receiver: Receiver): Rivals {
		const open = [...this.#open.rivalsOf(receiver)].filter(([, one]) => one.outcome.isAwaited);
		const served = [...this.#served.rivalsOf(receiver).keys()];
		for (const other of served) this.#served.delete(other);
		this.#open.add(step, receiver);
		return {
			open: open.map(([other]) => other),
			served: served.filter((other) => !follows(receiver.turn, other)),
		};
	}

	end(step: string, hasSignal: boolean): void {
		const receiver = this.#open.byStep.get(step);
		if (hasSignal && receiver?.outcome.isAwaited) this.#served.add(step, receiver);
		this.#open.delete(step);
	}

	hasLost(step: string): boolean {
		return this.#open.byStep.get(step)?.outcome.hasLost === true;
	}

	/** The steps whose waits have lost a race. Neither a signal nor their time ends them, until the code awaits them again. */
	get losers(): readonly string[] {
		return [...this.#open.byStep.keys()].filter((step) => this.hasLost(step));
	}
}

/** Receivers by step, and by signal and turn: thousands may begin together. */
class Receivers {
	readonly byStep = new Map<string, Receiver>();
	readonly #bySignal = new Map<string, Map<Turn, Map<string, Receiver>>>();

	add(step: string, receiver: Receiver): void {
		this.byStep.set(step, receiver);
		for (const name of receiver.signals) {
			const turns = this.#bySignal.getOrInsert(name, new Map());
			turns.getOrInsert(receiver.turn, new Map()).set(step, receiver);
		}
	}

	delete(step: string): void {
		const receiver = this.byStep.get(step);
		if (receiver === undefined) return;
		this.byStep.delete(step);
		for (const name of receiver.signals) {
			const turns = this.#bySignal.get(name);
			const ofTurn = turns?.get(receiver.turn);
			ofTurn?.delete(step);
			if (ofTurn?.size === 0) turns?.delete(receiver.turn);
		}
	}

	/** Those of other turns that wait for one of its signals, by step. */
	rivalsOf({ signals, turn }: Receiver): ReadonlyMap<string, Receiver> {
		const turns = signals.flatMap((name) => [...(this.#bySignal.get(name) ?? [])]);
		return new Map(turns.flatMap(([other, ofTurn]) => (other === turn ? [] : [...ofTurn])));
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
