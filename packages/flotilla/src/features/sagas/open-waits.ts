import { databaseLimits } from '../../database/limits.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type { Entry, Journal } from './journal.ts';
import { readValue } from './stored-value.ts';
import { firstEnd, type Signal, type Suspension, type WaitInputs } from './waits.ts';

/** A sleep, or a wait for a signal. */
export interface Wait {
	/** The name of the signal; `undefined` for a sleep. */
	readonly signal: string | undefined;
	readonly forMs: number;
	/** Says why the code cannot read the data of a signal. */
	readonly problemOf?: (data: unknown) => string | undefined;
}

export interface OpenWaitsParts {
	readonly journal: Journal;
	readonly clock: Clock;
	readonly look: () => Promise<WaitInputs>;
	/** Called for a signal that is dropped, because the code cannot read it. */
	readonly dropped: (signal: Signal, problem: string) => void;
}

/** The waits of one attempt that have not ended. */
export class OpenWaits {
	readonly #parts: OpenWaitsParts;
	readonly #onDue: () => void;
	readonly #waits = new Map<string, Wait>();
	readonly #takenSignals = new Set<number>();
	#suspension: Suspension | undefined;
	#isPolling = false;
	#timer: Timer | undefined;

	/** @param onDue Called when it is time for another poll. */
	constructor(parts: OpenWaitsParts, onDue: () => void) {
		this.#parts = parts;
		this.#onDue = onDue;
	}

	/** How long the saga may sleep; `undefined` unless the last poll has found no wait that is over. */
	get suspension(): Suspension | undefined {
		return this.#suspension;
	}

	get needsPoll(): boolean {
		return this.#waits.size > 0 && this.#suspension === undefined && !this.#isPolling;
	}

	add(step: string, wait: Wait): void {
		this.#waits.set(step, wait);
		this.#suspension = undefined;
	}

	close(): void {
		this.#timer?.cancel();
	}

	/** Reads the time and the signals, and ends the wait that was over first. */
	async poll(ended: (outcome: Entry) => void): Promise<void> {
		this.#isPolling = true;
		try {
			const waits = this.#waits.size;
			const inputs = await this.#parts.look();
			// One that has just begun has to begin after the time that was read.
			const outcome = this.#waits.size > waits ? undefined : this.#endFirst(inputs);
			if (outcome !== undefined) ended(outcome);
		} finally {
			this.#isPolling = false;
		}
	}

	#endFirst({ nowMs, signals, signalled }: WaitInputs): Entry | undefined {
		const { journal, dropped } = this.#parts;
		const open = [...this.#waits].map(([step, { signal, forMs, problemOf }]) => {
			return { step, signal, problemOf, untilMs: this.#untilMs(step, nowMs + forMs) };
		});
		const free = signals.filter(({ number }) => !this.#takenSignals.has(number));
		const first = firstEnd(open, free);
		if (first === undefined) return undefined;
		const { wait, atMs, signal } = first;
		if (signal === undefined && atMs > nowMs) {
			this.#suspend({ untilMs: atMs, signalled }, atMs - nowMs);
			return undefined;
		}
		const problem = signal && wait.problemOf?.(readValue(signal.value));
		let outcome: Entry | undefined;
		if (problem === undefined) {
			const value = signal?.value ?? '';
			outcome = journal.note({ step: wait.step, state: 'done', value, isCompensable: false });
			this.#waits.delete(wait.step);
		}
		if (signal === undefined) return outcome;
		this.#takenSignals.add(signal.number);
		journal.take(signal.number);
		if (problem !== undefined) dropped(signal, problem);
		return outcome;
	}

	/** The end of a wait, which begins now if the journal does not have it. */
	#untilMs(step: string, untilMs: number): number {
		const { journal } = this.#parts;
		const known = journal.find(step);
		if (known !== undefined) return known.value === '' ? Infinity : Number(known.value);
		const value = untilMs === Infinity ? '' : String(untilMs);
		journal.note({ step, state: 'waits', value, isCompensable: false });
		return untilMs;
	}

	/** If steps run concurrently, the attempt continues and polls again. */
	#suspend(suspension: Suspension, forMs: number): void {
		this.#suspension = suspension;
		this.#timer?.cancel();
		this.#timer = this.#parts.clock.setTimer(Math.min(forMs, databaseLimits.pollIntervalMs), () => {
			this.#suspension = undefined;
			this.#onDue();
		});
	}
}
