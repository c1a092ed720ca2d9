import { storableText } from '../../../errors/error-text.ts';
import type { Incompatibility } from './incompatibility.ts';
import { type Entry, hasOutcome, type Journal } from './journal.ts';
import { MinQueue } from './min-queue.ts';
import { readValue } from './stored-value.ts';
import { type Races, WatchedPromise } from './watched-promise.ts';

/** Turns the stored result of a step into what the code gets. Throws if this version cannot read it. */
export type ResultReader = (entry: Entry) => unknown;

const patchPrefix = 'flotilla:patch ';

/** The value of a marker that code need not ask for. */
const deprecated = '"deprecated"';

/** The run of the code from its beginning, or from one outcome, until it awaits the next. */
export interface Turn {
	/** The step of that outcome. */
	readonly step?: string;
	/** The turn that has asked for it. */
	readonly cause?: Turn;
}

interface Question extends PromiseWithResolvers<unknown> {
	readonly read: ResultReader;
	readonly turn: Turn;
}

/**
 * Follows one run of a saga's code through its journal. The code gets each outcome in the journal's order, so it takes
 * the same path on every run. Code that leaves entries unreached has changed, and must not continue the saga.
 */
export class Replay {
	readonly #journal: Journal;
	/** The steps of earlier attempts that the code has not asked for. */
	readonly #unreached = new Set<string>();
	/** The markers of earlier attempts that it has not asked for. */
	readonly #unknownPatches = new Set<string>();
	readonly #patches = new Map<string, boolean>();
	readonly #questions = new Map<string, Question>();
	/** The outcomes that it has asked for, and has yet to get. */
	readonly #ready = new MinQueue<Entry>((left, right) => left.number - right.number);
	readonly #names = new Map<string, number>();
	readonly #races: Races = new WeakMap();
	#turn: Turn = {};

	constructor(journal: Journal) {
		this.#journal = journal;
		for (const { step, state, value } of journal.entries) {
			if (state !== 'patched') this.#unreached.add(step);
			else if (value !== deprecated) this.#unknownPatches.add(step);
		}
	}

	/** Whether the code has asked for all steps of earlier attempts. */
	get hasCaughtUp(): boolean {
		return this.#unreached.size === 0;
	}

	/** Whether it has also asked for their patches. Code without one would take another path. */
	get isComplete(): boolean {
		return this.hasCaughtUp && this.#unknownPatches.size === 0;
	}

	get turn(): Turn {
		return this.#turn;
	}

	/** Lets the result of several steps take part in races, as that of one step does. */
	watched(result: Promise<unknown>): Promise<unknown> {
		const { promise, resolve, reject } = WatchedPromise.pending(this.#races);
		result.then(resolve, reject);
		return promise;
	}

	/** Whether the code waits for the outcome of a step. */
	awaits(step: string): boolean {
		return this.#questions.has(step);
	}

	hasReached(step: string): boolean {
		return !this.#unreached.has(step);
	}

	/** Names the next step. The second step of one name is another step. */
	stepOf(given: string): string {
		const name = storableText(`${given}`);
		let count = this.#names.get(name) ?? 0;
		let step: string;
		do {
			count++;
			step = count === 1 ? name : `${name}#${count}`;
		} while (count > 1 && this.#names.has(step));
		this.#names.set(step, 1).set(name, count);
		return step;
	}

	/** Resolves with the outcome of a step when its turn comes. It stays pending if this attempt will not know it. */
	ask(step: string, read: ResultReader): WatchedPromise<unknown> {
		const question = { ...WatchedPromise.pending(this.#races), read, turn: this.#turn };
		this.#questions.set(step, question);
		this.#unreached.delete(step);
		const entry = this.#journal.find(step);
		const wasSkipped = entry?.state === 'compensated' && !entry.isCompensable;
		if (entry !== undefined && hasOutcome(entry) && !wasSkipped) this.offer(entry);
		return question.promise;
	}

	/** Takes the outcome of a step that the code has asked for. */
	offer(entry: Entry): void {
		this.#ready.push(entry);
	}

	/** Gives the code the oldest outcome that it waits for. Returns false if there is none. Throws like its reader. */
	deliverNext(): boolean {
		const next = this.#ready.shift();
		if (next === undefined) return false;
		const { resolve, reject, read, turn } = this.#questions.get(next.step) as Question;
		this.#turn = { step: next.step, cause: turn };
		this.#questions.delete(next.step);
		if (next.state === 'rejected') reject(readValue(next.value));
		else resolve(read(next));
		return true;
	}

	/** Implements `s.patched`. The first response for a name holds for the whole saga. */
	patched(name: string, isEnabled: boolean, value = ''): boolean {
		const step = storableText(`${patchPrefix}${name}`);
		const known = this.#patches.get(step);
		if (known !== undefined) return known;
		this.#unknownPatches.delete(step);
		const isMarked = this.#journal.find(step) !== undefined;
		const isNew = !isMarked && isEnabled && this.hasCaughtUp;
		if (isNew) this.#journal.note({ step, state: 'patched', value, isCompensable: false });
		this.#patches.set(step, isMarked || isNew);
		return isMarked || isNew;
	}

	/** Implements `s.deprecatePatch`. Returns the problem of a saga that needs the code before the patch. */
	deprecatePatch(name: string, isEnabled: boolean): string | undefined {
		if (this.patched(name, isEnabled, deprecated) || this.hasCaughtUp) return undefined;
		return `it began before the patch '${name}', whose old branch the code no longer has`;
	}

	/**
	 * Describes a step that the code has not reached.
	 *
	 * @param instead What the code does, as the rest of a sentence.
	 * @param step By default the oldest one.
	 */
	divergence(instead: string, step: string | undefined = [...this.#unreached][0]): Incompatibility {
		const [patch] = this.#unknownPatches;
		const entry =
			step === undefined ? `patch '${patch?.slice(patchPrefix.length)}'` : `step '${step}'`;
		const problem = `its journal has the ${entry}, but the code ${instead} without reaching it`;
		return { problem, step, isNewer: this.#unknownPatches.size > 0 };
	}
}
