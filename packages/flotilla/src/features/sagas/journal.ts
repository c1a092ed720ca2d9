import { defaultLimits, type Limits } from '../../limits.ts';

/** A step of a run, as its journal knows it. */
export interface Entry {
	/** Its name; the second of one name has `#2` behind it. */
	readonly step: string;
	/**
	 * - `begun`: it may have had an effect. The outcome is unknown until it is asked again.
	 * - `waits`: for a time, or for a signal until then.
	 * - `done`, `rejected`: it has a result, or a declared error.
	 * - `compensated`: it was done, then compensated.
	 */
	readonly state: 'begun' | 'waits' | 'done' | 'rejected' | 'compensated';
	/** The result or the error, as JSON; the end in milliseconds for `waits`. Empty for none. */
	readonly value: string;
	/** Whether the step says how it is compensated. */
	readonly isCompensable: boolean;
	/** Its place in the order of all changes of the journal, in which the code learns the outcomes. */
	readonly number: number;
}

/** The changes of a journal since it was written. */
export interface Changes {
	readonly entries: readonly Entry[];
	/** The numbers of the signals that the run has taken. */
	readonly taken: readonly number[];
}

/**
 * The journal of one run in memory. It collects the changes that are yet to be written: they are written
 * before the next effect, not one by one.
 */
export class Journal {
	readonly #entries: Map<string, Entry>;
	#number: number;
	readonly #stepsMax: number;
	readonly #unwritten = new Map<string, Entry>();
	readonly #taken = new Set<number>();
	#hasProgressed = false;

	constructor(entries: readonly Entry[] = [], { sagaSteps }: Limits = defaultLimits) {
		this.#stepsMax = sagaSteps;
		this.#entries = new Map(entries.map((entry) => [entry.step, entry]));
		this.#number = Math.max(0, ...entries.map(({ number }) => number));
	}

	find(step: string): Entry | undefined {
		return this.#entries.get(step);
	}

	/** The steps with an outcome, in the order in which they got it. */
	get known(): readonly Entry[] {
		return [...this.#entries.values()]
			.filter(({ state }) => state === 'done' || state === 'rejected' || state === 'compensated')
			.sort((left, right) => left.number - right.number);
	}

	/** The steps that may have had an effect, but whose outcome is unknown. */
	get unknown(): readonly Entry[] {
		return [...this.#entries.values()].filter(({ state }) => state === 'begun');
	}

	/** The steps that have to be compensated, the last one first. */
	get compensable(): readonly Entry[] {
		return this.known
			.filter(({ state, isCompensable }) => state === 'done' && isCompensable)
			.toReversed();
	}

	/** Grows with each outcome and each compensation. */
	get progress(): number {
		const { known } = this;
		return known.length + known.filter(({ state }) => state === 'compensated').length;
	}

	/** Whether a step has got an outcome since the journal was read. */
	get hasProgressed(): boolean {
		return this.#hasProgressed;
	}

	/** Notes a change that is yet to be written. Throws like `place`. */
	note(change: Omit<Entry, 'number'>): Entry {
		const entry = this.#place(change);
		this.#add(entry);
		this.#unwritten.set(entry.step, entry);
		return entry;
	}

	/** Notes that the run has taken a signal. */
	take(signal: number): void {
		this.#taken.add(signal);
	}

	/** All that is yet to be written. */
	get unwritten(): Changes {
		return { entries: [...this.#unwritten.values()], taken: [...this.#taken] };
	}

	/** The same with a change that counts only if it is written. Throws like `note`. */
	unwrittenWith(change: Omit<Entry, 'number'>): Changes {
		const entry = this.#place(change);
		const { entries, taken } = this.unwritten;
		return { entries: [...entries.filter(({ step }) => step !== entry.step), entry], taken };
	}

	/** Notes that changes are written. Until then each effect has to write them, whatever has failed before. */
	written({ entries, taken }: Changes): void {
		for (const entry of entries) {
			const { number = 0 } = this.#entries.get(entry.step) ?? {};
			if (number > entry.number) continue;
			this.#add(entry);
			this.#unwritten.delete(entry.step);
		}
		for (const signal of taken) this.#taken.delete(signal);
	}

	/** @throws {TypeError} The run has too many steps. */
	#place(change: Omit<Entry, 'number'>): Entry {
		const known = this.#entries.get(change.step);
		if (known === undefined && this.#entries.size >= this.#stepsMax) {
			throw new TypeError(`a saga has at most ${this.#stepsMax} steps (limit 'sagaSteps')`);
		}
		// A step that was compensated keeps its place.
		const number = change.state === 'compensated' && known ? known.number : ++this.#number;
		return { ...change, number };
	}

	#add(entry: Entry): void {
		this.#hasProgressed ||= entry.state !== 'begun' && entry.state !== 'waits';
		this.#entries.set(entry.step, entry);
	}
}
