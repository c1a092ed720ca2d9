import { fnv1a } from '../../../contract/fnv1a.ts';
import { byteBatches } from '../../../database/rows/byte-batches.ts';
import { defaultLimits, type Limits } from '../../../limits.ts';

/** A step of a run, as its journal knows it. */
export interface Entry {
	/** Its name; the second of one name has `#2` behind it. */
	readonly step: string;
	/**
	 * - `begun`: it may have had an effect. The outcome is unknown until it is asked again.
	 * - `waits`: for a time, or for a signal until then.
	 * - `done`, `rejected`: it has a result, or a declared error.
	 * - `compensated`: it was done, then compensated.
	 * - `patched`: not a step, but the marker of `s.patched`.
	 */
	readonly state: 'begun' | 'waits' | 'done' | 'rejected' | 'compensated' | 'patched';
	/** The result or the error, as JSON; the end in milliseconds for `waits`. Empty for none. */
	readonly value: string;
	/** The schema version of a result; 1 by default. */
	readonly schemaVersion?: number | undefined;
	/** For a result that no schema has checked: a digest of the code that has stored it. See `ResultType.codeDigest`. */
	readonly codeDigest?: number | undefined;
	/** Whether the step says how it is compensated. */
	readonly isCompensable: boolean;
	/** Its compensation, if that needs none of the saga's code. */
	readonly compensation?: StoredCompensation | undefined;
	/** Its place in the order of all changes of the journal, in which the code learns the outcomes. */
	readonly number: number;
}

/** A compensation as data: a command to call, or a child saga to compensate. */
export type StoredCompensation = StoredCommand | { readonly child: string };

/** A call of a command. */
export interface StoredCommand {
	/** Its address. */
	readonly command: string;
	/** In wire form. */
	readonly input?: unknown;
	readonly schemaVersion: number;
}

/** An entry that has no place in a journal yet. */
export type Change = Omit<Entry, 'number'>;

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
	/** By the number of each signal, the number of the entry that holds it. */
	readonly #taken = new Map<number, number>();
	#hasProgressed = false;

	constructor(entries: readonly Entry[] = [], { sagaSteps }: Limits = defaultLimits) {
		this.#stepsMax = sagaSteps;
		this.#entries = new Map(entries.map((entry) => [entry.step, entry]));
		this.#number = Math.max(0, ...entries.map(({ number }) => number));
	}

	find(step: string): Entry | undefined {
		return this.#entries.get(step);
	}

	get size(): number {
		return this.#entries.size;
	}

	/** In the order of their last changes. */
	get entries(): readonly Entry[] {
		return [...this.#entries.values()].sort(byNumber);
	}

	/** The steps with an outcome, in the order in which they got it. */
	get known(): readonly Entry[] {
		return this.entries.filter(hasOutcome);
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

	/** Equal for journals that have the same steps, apart from the numbers in their names. Code takes the same path through them. */
	get shape(): number {
		const steps = this.entries.map(
			({ step, state, schemaVersion = 1, codeDigest = '' }) =>
				`${step.replaceAll(/\d+/g, '')} ${state} ${schemaVersion}${codeDigest}`,
		);
		return fnv1a([...new Set(steps)].join());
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
	note(change: Change): Entry {
		const entry = this.#place(change);
		this.#add(entry);
		this.#unwritten.set(entry.step, entry);
		return entry;
	}

	/** Notes that the run has taken a signal, directly after the entry that holds it. */
	take(signal: number): void {
		this.#taken.set(signal, this.#number);
	}

	/** All that is yet to be written. */
	get unwritten(): Changes {
		return { entries: [...this.#unwritten.values()], taken: [...this.#taken.keys()] };
	}

	/**
	 * The oldest unwritten changes, if one transaction cannot hold them all. They are written first: a journal that lacks
	 * its newest entries is that of an earlier moment.
	 */
	get overflow(): Changes | undefined {
		const unwritten = [...this.#unwritten.values()].sort(byNumber);
		const [entries = [], rest] = byteBatches(unwritten, bytesOf);
		const next = rest?.[0]?.number;
		if (next === undefined) return undefined;
		const taken = [...this.#taken].filter(([, number]) => number < next);
		return { entries, taken: taken.map(([signal]) => signal) };
	}

	/** The same with a change that counts only if it is written. Throws like `note`. */
	unwrittenWith(change: Change): Changes {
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
	#place(change: Change): Entry {
		const known = this.#entries.get(change.step);
		if (known === undefined && this.#entries.size >= this.#stepsMax) {
			throw new TypeError(
				`The step '${change.step}' did not run: a saga has at most ${this.#stepsMax} steps (limit 'sagaSteps'). Raise the limit, and let long loops call \`s.continueAsNew\`.`,
			);
		}
		// A step that was compensated keeps its place.
		const number = change.state === 'compensated' && known ? known.number : ++this.#number;
		return { ...change, number };
	}

	#add(entry: Entry): void {
		this.#hasProgressed ||= hasOutcome(entry);
		this.#entries.set(entry.step, entry);
	}
}

export function hasOutcome({ state }: Entry): boolean {
	return state === 'done' || state === 'rejected' || state === 'compensated';
}

function byNumber(left: Entry, right: Entry): number {
	return left.number - right.number;
}

/** At most: a character takes up to 3 bytes. The constant also bounds the number of parameters of a statement. */
function bytesOf({ step, value, compensation }: Entry): number {
	return 1_000 + 3 * (step.length + value.length + (JSON.stringify(compensation)?.length ?? 0));
}
