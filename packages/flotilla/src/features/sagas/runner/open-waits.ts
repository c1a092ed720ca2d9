import { databaseLimits } from '../../../database/limits.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../../host/clock.ts';
import type { Entry, Journal } from '../model/journal.ts';
import { SignalOrder } from '../model/signal-order.ts';
import { type BegunWait, WaitIndex } from '../model/wait-index.ts';
import {
	firstEnd,
	type Signal,
	type Suspension,
	type WaitEnd,
	type WaitInputs,
} from '../model/waits.ts';

/** A sleep, or a wait for a signal. */
export interface Wait {
	/** The names of the signals that end it; none for a sleep. */
	readonly signals: readonly string[];
	readonly forMs: number;
	/** Says why the code cannot read the data of a signal. */
	readonly problemOf?: (signal: Signal) => Promise<string | undefined>;
	/** The value of its entry; by default the data of the signal. */
	readonly valueFor?: (signal: Signal) => string;
}

export interface OpenWaitsParts {
	readonly journal: Journal;
	readonly clock: Clock;
	/** Reads the time, and the signals after a number. */
	readonly readWaitInputs: (after: number) => Promise<WaitInputs>;
	/** Called for a signal that a wait passes over, because the code cannot read it. */
	readonly skipped: (signal: Signal, problem: string) => void;
}

/** The attempt that has the waits. */
export interface Waiter {
	/** Called when it is time for another poll. */
	readonly onDue: () => void;
	/** Resolves when the code has reacted to every outcome so far. */
	readonly caughtUp: () => Promise<void>;
}

/** The waits of one attempt that have not ended. */
export class OpenWaits {
	readonly order: SignalOrder = new SignalOrder();
	readonly #parts: OpenWaitsParts;
	readonly #waiter: Waiter;
	readonly #waits = new Map<string, Wait>();
	/** The steps of those that no poll has seen yet. The others are in the index. */
	readonly #added: string[] = [];
	readonly #index = new WaitIndex();
	/** The signals that were read and not taken, in order. */
	readonly #signals = new Set<Signal>();
	/** The signals that each wait has passed over. They stay stored until it has taken another one, so that a fixed schema gets them. */
	readonly #unreadable = new Map<string, { readonly signal: Signal; readonly problem: string }[]>();
	#lastSignal = 0;
	#suspension: Suspension | undefined;
	/** The waits that the poll of the suspension has left out. */
	#losers: ReadonlySet<string> = new Set();
	#isPolling = false;
	#timer: Timer | undefined;

	constructor(parts: OpenWaitsParts, waiter: Waiter) {
		this.#parts = parts;
		this.#waiter = waiter;
	}

	/** How long the saga may sleep; `undefined` unless the last poll has found no wait that is over. */
	get suspension(): Suspension | undefined {
		if (this.#suspension === undefined || this.#losers.size === 0) return this.#suspension;
		const remaining = this.order.losers.filter((step) => this.#losers.has(step));
		return remaining.length === this.#losers.size ? this.#suspension : undefined;
	}

	get needsPoll(): boolean {
		return this.#waits.size > 0 && this.suspension === undefined && !this.#isPolling;
	}

	add(step: string, wait: Wait): void {
		this.#waits.set(step, wait);
		this.#added.push(step);
		this.#suspension = undefined;
	}

	close(): void {
		this.#timer?.cancel();
	}

	/** Reads the time and the signals, and ends the wait that was over first. */
	async poll(ended: (outcome: Entry) => void): Promise<void> {
		this.#isPolling = true;
		this.#suspension = undefined;
		try {
			const waits = this.#waits.size;
			const { nowMs, signals, signalled } = await this.#parts.readWaitInputs(this.#lastSignal);
			for (const signal of signals) this.#signals.add(signal);
			this.#lastSignal = signals.at(-1)?.number ?? this.#lastSignal;
			// A step that has ended during the read may have won a race against a wait.
			if (this.#signals.size > 0) await this.#waiter.caughtUp();
			// A wait that was added during the read must not start at this older time. The next poll starts it.
			if (this.#waits.size > waits) return;
			const first = this.#firstEnd(nowMs);
			const atMs = first?.atMs ?? Infinity;
			if (first?.signal !== undefined) await this.#take(first.wait.step, first.signal, ended);
			else if (first !== undefined && atMs <= nowMs) ended(this.#timeOut(first.wait.step));
			else this.#suspend({ untilMs: atMs, signalled }, atMs - nowMs);
		} finally {
			this.#isPolling = false;
		}
	}

	/** Begins the waits that were added. Returns `undefined` if all have lost their races. */
	#firstEnd(nowMs: number): WaitEnd<BegunWait> | undefined {
		for (const step of this.#added.splice(0)) {
			const { signals, forMs } = this.#waits.get(step) as Wait;
			this.#index.add({ step, signals, untilMs: this.#untilMs(step, nowMs + forMs) });
		}
		const signals = [...this.#signals];
		const candidates = this.#index
			.candidates(new Set(signals.map(({ name }) => name)), (step) => this.order.hasLost(step))
			.map((wait) => ({ ...wait, takesLate: this.#unreadable.has(wait.step) }));
		return firstEnd(candidates, signals);
	}

	async #take(step: string, signal: Signal, ended: (outcome: Entry) => void): Promise<void> {
		const { journal, skipped } = this.#parts;
		const { problemOf, valueFor } = this.#waits.get(step) as Wait;
		const problem = await problemOf?.(signal);
		const passed = this.#unreadable.get(step) ?? [];
		this.#signals.delete(signal);
		if (problem !== undefined) {
			skipped(signal, problem);
			this.#unreadable.set(step, passed);
			passed.push({ signal, problem });
			return;
		}
		ended(this.#end(step, valueFor?.(signal) ?? signal.value));
		for (const one of passed) journal.take(one.signal.number);
		journal.take(signal.number);
	}

	/** A signal has come in time, so the code must not act as if none had. */
	#timeOut(step: string): Entry {
		const [first] = this.#unreadable.get(step) ?? [];
		if (first === undefined) return this.#end(step, '');
		const message = `The wait for '${first.signal.name}' is over, and its signal does not match the schema: ${first.problem}. Fix the schema or send a valid signal, and retry the saga.`;
		throw new FlotillaError('FLOTILLA_INPUT_INVALID', message, {
			details: { mustNotRepeat: true },
		});
	}

	#end(step: string, value: string): Entry {
		const outcome = this.#parts.journal.note({ step, state: 'done', value, isCompensable: false });
		this.#waits.delete(step);
		this.#index.delete(step);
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
		this.#losers = new Set(this.order.losers);
		this.#timer?.cancel();
		this.#timer = this.#parts.clock.setTimer(Math.min(forMs, databaseLimits.pollIntervalMs), () => {
			this.#suspension = undefined;
			this.#waiter.onDue();
		});
	}
}
