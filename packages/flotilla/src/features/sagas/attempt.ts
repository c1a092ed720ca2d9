import { bindAsyncContext } from '../../context/async-context.ts';
import { type DeclaredError, isDeclaredError } from '../../contract/declared-error.ts';
import { databaseLimits } from '../../database/limits.ts';
import { storableText } from '../../errors/error-text.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type { Limits } from '../../limits.ts';
import type { RetryPolicy } from '../../work/retry-policy.ts';
import type { Changes, Entry, Journal } from './journal.ts';
import { sagaLimits } from './limits.ts';
import { type Ending, forgotten } from './saga.ts';
import { compensationOf } from './stored-names.ts';
import { readValue, storedValue } from './stored-value.ts';
import { firstEnd, type Signal, type WaitInputs } from './waits.ts';

export interface AttemptParts {
	readonly journal: Journal;
	/** Whether the saga is compensated: then no new step begins. */
	readonly isCompensating: boolean;
	readonly clock: Clock;
	readonly look: () => Promise<WaitInputs>;
	/** Called for a signal that is dropped, because the code cannot read it. */
	readonly dropped: (signal: Signal, problem: string) => void;
	/** Runs a part of a step with its own keys for the commands that it calls. */
	readonly within: <T>(part: string, work: () => T) => T;
	/** Whether a part that has failed took no effect in any service. */
	readonly hadNoEffect: (part: string, error: unknown) => boolean;
	/** Writes changes of the journal, if this instance still owns the run. */
	readonly write: (changes: Changes) => Promise<void>;
	/**
	 * Runs `work` in a transaction that also writes the changes which `changesOf` returns for its result. Resolves
	 * with these changes.
	 */
	readonly transact: (
		part: string,
		work: (t: unknown) => unknown,
		changesOf: (result: unknown) => Changes,
	) => Promise<Changes>;
	readonly limits: Limits;
}

/** The options of `s.step` and `s.tx`. */
export interface StepOptions {
	readonly compensate?: ((result: unknown, t?: unknown) => unknown) | undefined;
	readonly retry?: RetryPolicy | undefined;
}

interface Wait {
	/** The name of the signal; `undefined` for a sleep. */
	readonly signal: string | undefined;
	readonly forMs: number;
	/** Says why the code cannot read the data of a signal. */
	readonly problemOf: (data: unknown) => Promise<string | undefined>;
}

type Change = Omit<Entry, 'number'>;

/**
 * Runs the code of a saga from its beginning, until it ends, fails, or only waits.
 *
 * The code gets each outcome from the journal, in the journal's order, and reacts to it before it gets the next.
 * So it takes the same path on every run. Outcomes of this attempt follow those of earlier attempts, and an effect
 * begins only after the journal has stored every outcome that the code had seen when it requested the effect.
 */
export class Attempt {
	readonly #parts: AttemptParts;
	readonly #journal: Journal;
	readonly #ended = Promise.withResolvers<Ending | 'can be compensated'>();
	/** The outcomes that the code has yet to learn. */
	readonly #known: Map<string, Entry>;
	/** The steps for which the code waits. */
	readonly #asked = new Map<string, PromiseWithResolvers<unknown>>();
	readonly #waits = new Map<string, Wait>();
	readonly #compensations = new Map<string, (result: unknown) => Promise<unknown>>();
	readonly #policies = new Map<string, RetryPolicy | undefined>();
	readonly #names = new Map<string, number>();
	readonly #takenSignals = new Set<number>();
	#ending: Ending | undefined;
	#inFlight = 0;
	#isLooking = false;
	/** Whether a transaction is about to commit an outcome, which comes before those that are noted concurrently. */
	#isCommitting = false;
	/** Whether a poll for timers and signals is in progress. */
	#isEndingWait = false;
	/** When the next wait is over, and the number of signals that had come; `undefined` before the first poll. */
	#suspension: { readonly untilMs: number; readonly signalled: number } | undefined;
	#sleepTimer: Timer | undefined;
	#writing: Promise<unknown> = Promise.resolve();

	constructor(parts: AttemptParts) {
		this.#parts = parts;
		this.#journal = parts.journal;
		this.#known = new Map(parts.journal.known.map((entry) => [entry.step, entry]));
	}

	/** @param code Runs the code of the saga, which uses the steps of this attempt. */
	async run(code: () => unknown): Promise<Ending> {
		const { isCompensating, clock } = this.#parts;
		Promise.try(code).then(
			(result) => this.#end({ type: 'completed', result }),
			(error) => this.#end(isDeclaredError(error) ? { type: 'rejected', error } : failed(error)),
		);
		const search =
			isCompensating &&
			clock.setTimer(sagaLimits.compensationReplayMs, () => this.#end(this.#missing()));
		this.#look();
		const ending = await this.#ended.promise;
		if (search) search.cancel();
		this.#sleepTimer?.cancel();
		return ending === 'can be compensated' ? this.#compensate() : ending;
	}

	/** Implements `s.step`. */
	step(
		name: string,
		run: () => unknown,
		{ compensate, retry }: StepOptions = {},
	): Promise<unknown> {
		const { within } = this.#parts;
		const step = this.#stepOf(name);
		this.#policies.set(step, retry);
		const isCompensable = compensate !== undefined;
		if (isCompensable) {
			this.#onCompensate(step, async (result) => {
				await within(compensationOf(step), () => compensate(result));
				this.#journal.note(this.#compensated(step));
				await this.#write();
			});
		}
		return this.#respond(step, async () => {
			if (this.#journal.find(step) === undefined) {
				this.#journal.note({ step, state: 'begun', value: '', isCompensable });
			}
			await this.#write();
			const value = stored(step, await within(step, run), this.#parts.limits);
			this.#learn({ step, state: 'done', value, isCompensable });
		});
	}

	/** Implements `s.tx`. */
	transaction(
		name: string,
		work: (t: unknown) => unknown,
		{ compensate, retry }: StepOptions = {},
	): Promise<unknown> {
		const step = this.#stepOf(name);
		this.#policies.set(step, retry);
		const isCompensable = compensate !== undefined;
		if (isCompensable) {
			this.#onCompensate(step, (result) =>
				this.#transact(
					compensationOf(step),
					(t) => compensate(result, t),
					() => this.#compensated(step),
				),
			);
		}
		return this.#respond(step, async () => {
			await this.#transact(step, work, (result) => {
				return {
					step,
					state: 'done',
					value: stored(step, result, this.#parts.limits),
					isCompensable,
				};
			});
			this.#known.set(step, this.#journal.find(step) as Entry);
		});
	}

	/** Waits for a signal, at most for some time. Resolves with `undefined` when it is over. */
	wait(signal: string, forMs: number, problemOf: Wait['problemOf']): Promise<unknown> {
		return this.#wait(`wait ${signal}`, { signal, forMs, problemOf });
	}

	sleep(forMs: number): Promise<unknown> {
		return this.#wait('sleep', { signal: undefined, forMs, problemOf: async () => undefined });
	}

	/** Registers the compensation of a step, which runs in the same async context as the step. */
	#onCompensate(step: string, compensate: (result: unknown) => Promise<unknown>): void {
		this.#compensations.set(step, bindAsyncContext(compensate));
	}

	#wait(name: string, wait: Wait): Promise<unknown> {
		const step = this.#stepOf(name);
		return this.#respond(step, async () => {
			this.#waits.set(step, wait);
			this.#suspension = undefined;
		});
	}

	/** The second step of one name is another step. */
	#stepOf(given: string): string {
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

	/**
	 * Resolves a step from the journal, or by `perform`. Its promise stays pending if this attempt will not know the
	 * outcome.
	 */
	#respond(step: string, perform: () => Promise<void>): Promise<unknown> {
		const asked = Promise.withResolvers<unknown>();
		// A saga may leave a step without awaiting it.
		asked.promise.catch(() => {});
		this.#asked.set(step, asked);
		const isNew = this.#journal.find(step)?.state !== 'begun';
		const mayBegin = this.#ending === undefined && !(this.#parts.isCompensating && isNew);
		if (!this.#known.has(step) && mayBegin) void this.#perform(step, perform);
		this.#look();
		return asked.promise;
	}

	async #perform(step: string, perform: () => Promise<void>): Promise<void> {
		this.#inFlight++;
		try {
			await perform().catch((error: unknown) => this.#fail(step, error));
		} catch (error) {
			this.#end({ type: 'failed', error, retry: this.#policies.get(step) });
		}
		this.#inFlight--;
		this.#look();
	}

	/** Notes a declared error as the outcome of a step. Throws any other one. */
	#fail(step: string, error: unknown): void {
		const hadNoEffect = this.#parts.hadNoEffect(step, error);
		if (isDeclaredError(error)) {
			if (!hadNoEffect) throw halfDone(step, error);
			this.#learn({
				step,
				state: 'rejected',
				value: stored(step, error, this.#parts.limits),
				isCompensable: false,
			});
		} else if (this.#parts.isCompensating && hadNoEffect) {
			// An operator compensates a saga that cannot get past this step.
			this.#journal.note({ step, state: 'compensated', value: '', isCompensable: false });
		} else throw error;
	}

	/** Notes an outcome, which the code learns when its turn comes. */
	#learn(outcome: Change): void {
		this.#known.set(outcome.step, this.#journal.note(outcome));
	}

	/** Delivers an outcome from the journal to the saga's code. */
	#report({ step, state, value }: Entry): void {
		const asked = this.#asked.get(step);
		this.#asked.delete(step);
		this.#known.delete(step);
		if (state === 'rejected') asked?.reject(readValue(value));
		else asked?.resolve(readValue(value));
	}

	/** Takes the first ending. But as long as the outcome of a step is unknown, nothing can be decided. */
	#end(ending: Ending): void {
		if (this.#ending === undefined || ending.type === 'failed') this.#ending = ending;
		this.#look();
	}

	/** Looks at the whole once the code has done everything that it can do now. */
	#look(): void {
		if (this.#isLooking) return;
		this.#isLooking = true;
		this.#parts.clock.defer(() => {
			this.#isLooking = false;
			this.#evaluate();
		});
	}

	#evaluate(): void {
		// The end of the transaction is another reason to look.
		if (this.#isCommitting) return;
		const next = this.#next();
		if (next !== undefined) {
			// One in each turn, so that the code reacts to it before it learns the next one.
			this.#report(next);
			this.#look();
		} else if (this.#mayEndWait) {
			void this.#perform('', () => this.#endWait());
		} else if (this.#inFlight > 0) {
			return;
		} else if (this.#parts.isCompensating) {
			this.#checkCompensation();
		} else if (this.#ending !== undefined) {
			this.#ended.resolve(this.#ending);
		} else if (this.#suspension !== undefined) {
			this.#ended.resolve({ type: 'waits', ...this.#suspension });
		}
	}

	/** The first outcome in the journal that the code has asked for and does not know yet. */
	#next(): Entry | undefined {
		let next: Entry | undefined;
		for (const entry of this.#known.values()) {
			if (this.#asked.has(entry.step) && !(next && next.number < entry.number)) next = entry;
		}
		return next;
	}

	get #mayEndWait(): boolean {
		const isOpen = this.#ending === undefined && this.#waits.size > 0;
		return isOpen && this.#suspension === undefined && !this.#isEndingWait;
	}

	/** Polls for timers and signals, and ends the wait that was over first. Suspends if there is none. */
	async #endWait(): Promise<void> {
		this.#isEndingWait = true;
		try {
			const ended = await this.#nextEnd();
			if (ended !== undefined) this.#learn(ended);
		} finally {
			this.#isEndingWait = false;
		}
	}

	/** The outcome of the wait that was over first. */
	async #nextEnd(): Promise<Change | undefined> {
		const waits = this.#waits.size;
		const { nowMs, signals, signalled } = await this.#parts.look();
		// One that has just begun has to begin after the time that was read.
		if (this.#waits.size > waits) return undefined;
		const open = [...this.#waits].map(([step, { signal, forMs, problemOf }]) => {
			return { step, signal, problemOf, untilMs: this.#untilMs(step, nowMs + forMs) };
		});
		const free = signals.filter(({ number }) => !this.#takenSignals.has(number));
		const first = firstEnd(open, free);
		if (first === undefined) return undefined;
		const { wait, atMs, signal } = first;
		if (signal === undefined && atMs > nowMs) {
			this.#sleepUntil(atMs, atMs - nowMs, signalled);
			return undefined;
		}
		if (signal !== undefined) {
			this.#takenSignals.add(signal.number);
			this.#journal.take(signal.number);
			const problem = await wait.problemOf(readValue(signal.value));
			if (problem !== undefined) {
				this.#parts.dropped(signal, problem);
				return undefined;
			}
		}
		this.#waits.delete(wait.step);
		return { step: wait.step, state: 'done', value: signal?.value ?? '', isCompensable: false };
	}

	/** The end of a wait, which begins now if the journal does not have it. */
	#untilMs(step: string, untilMs: number): number {
		const known = this.#journal.find(step);
		if (known !== undefined) return known.value === '' ? Infinity : Number(known.value);
		const value = untilMs === Infinity ? '' : String(untilMs);
		this.#journal.note({ step, state: 'waits', value, isCompensable: false });
		return untilMs;
	}

	/** Waits. If steps run concurrently, the attempt continues and polls again. */
	#sleepUntil(untilMs: number, forMs: number, signalled: number): void {
		this.#suspension = { untilMs, signalled };
		this.#sleepTimer?.cancel();
		this.#sleepTimer = this.#parts.clock.setTimer(
			Math.min(forMs, databaseLimits.pollIntervalMs),
			() => {
				this.#suspension = undefined;
				this.#look();
			},
		);
	}

	#checkCompensation(): void {
		const { unknown, compensable } = this.#journal;
		const isReady =
			unknown.length === 0 && compensable.every(({ step }) => this.#compensations.has(step));
		if (isReady) this.#ended.resolve('can be compensated');
		else if (this.#ending !== undefined) {
			this.#ended.resolve(this.#ending.type === 'failed' ? this.#ending : this.#missing());
		}
	}

	/** The failure of an attempt to compensate that has not found a step. */
	#missing(): Ending {
		const { unknown, compensable } = this.#journal;
		const missing = [...unknown, ...compensable].find(({ step }) => !this.#compensations.has(step));
		return failed(forgotten(missing?.step ?? ''));
	}

	async #compensate(): Promise<Ending> {
		try {
			for (const { step, value } of this.#journal.compensable) {
				await this.#compensations.get(step)?.(readValue(value));
			}
			return { type: 'compensated' };
		} catch (error) {
			return failed(error);
		}
	}

	#compensated(step: string): Change {
		return { ...(this.#journal.find(step) as Entry), state: 'compensated' };
	}

	/** Writes the changes of the journal, if there are any. */
	#write(): Promise<void> {
		return this.#inTurn(async () => {
			const changes = this.#journal.unwritten;
			if (changes.entries.length + changes.taken.length === 0) return;
			await this.#parts.write(changes);
			this.#journal.written(changes);
		});
	}

	/** @param changeOf The change of the journal for the result of the transaction, which may run several times. */
	#transact(
		part: string,
		work: (t: unknown) => unknown,
		changeOf: (result: unknown) => Change,
	): Promise<void> {
		return this.#inTurn(async () => {
			try {
				const changes = await this.#parts.transact(part, work, (result) => {
					this.#isCommitting = true;
					return this.#journal.unwrittenWith(changeOf(result));
				});
				this.#journal.written(changes);
			} finally {
				this.#isCommitting = false;
			}
		});
	}

	/** Writes one thing after another: the journal never has a step without those before it. */
	#inTurn<T>(write: () => Promise<T>): Promise<T> {
		const written = this.#writing.then(write);
		this.#writing = written.catch(() => {});
		return written;
	}
}

function failed(error: unknown): Ending {
	return { type: 'failed', error };
}

/** For a step that was rejected after one of its calls took effect: nothing would compensate that call. */
function halfDone(step: string, { operation, code }: DeclaredError): Error {
	return new Error(
		`The step '${step}' failed with '${code}' of ${operation} after another of its calls had taken effect, which nothing would compensate. Give each call with an effect its own step, or return the error instead of throwing it, so that the step can be compensated.`,
	);
}

/** The result of a step as JSON. */
function stored(step: string, result: unknown, limits: Limits): string {
	try {
		return storedValue(result, limits);
	} catch (error) {
		const message = `The step '${step}' of a saga returned something that cannot be stored: ${(error as Error).message}.`;
		throw new TypeError(message, { cause: error });
	}
}
