import { DeclaredError, isDeclaredError } from '../../../contract/declared-error.ts';
import { errorText, stringOf } from '../../../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { Timer } from '../../../host/clock.ts';
import type { Limits } from '../../../limits.ts';
import type { SagaStep, StreamingStep } from '../../../service/saga.ts';
import type { RetryPolicy } from '../../../work/retry-policy.ts';
import { sagaLimits } from '../limits.ts';
import { type Incompatibility, incompatibilityOf, incompatible } from '../model/incompatibility.ts';
import type { Change, Entry, Journal } from '../model/journal.ts';
import { Replay, type ResultReader } from '../model/replay.ts';
import type { Ending, StepFailure } from '../model/saga.ts';
import { overlappingWaits, type Rivals } from '../model/signal-order.ts';
import type { StepPlan } from '../model/step-options.ts';
import { compensationOf } from '../model/step-parts.ts';
import { anyResult, readResult, storedResult } from '../model/step-result.ts';
import type { WatchedPromise } from '../model/watched-promise.ts';
import { type Compensate, Compensations, type CompensationsParts } from './compensations.ts';
import { JournalWriter, type JournalWriterParts } from './journal-writer.ts';
import { OpenWaits, type OpenWaitsParts, type Wait } from './open-waits.ts';
import { type PieceStore, PieceWriter } from './piece-writer.ts';

export interface AttemptParts extends OpenWaitsParts, JournalWriterParts, CompensationsParts {
	/** Whether the saga is compensated: then no new step begins. */
	readonly isCompensating: boolean;
	/** Whether the attempt ends after the replay, with `replayed`, before it has had any effect. */
	readonly isDryRun?: boolean;
	/** Makes a dry run end as soon as the code is stuck: with `replayed` if it has not asked for this step. */
	readonly probe?: { readonly step: string; readonly onEnter: () => void } | undefined;
	/** Whether the code needs the outcome of one step to reach another one. */
	readonly dependsOn: (step: string, earlier: string) => Promise<boolean>;
	/** Runs a part of a step under a timeout, with its own keys for the commands that it calls. */
	readonly within: (
		part: string,
		work: (step: StreamingStep) => unknown,
		timeoutMs: number | undefined,
		write?: StreamingStep['write'],
	) => unknown;
	/** The stream of the saga, if its command has `pieces`. */
	readonly pieces?: PieceStore | undefined;
	/** Whether a part that has failed has called a command, and whether one of them may have taken effect. */
	readonly effectsOf: (part: string) => {
		readonly hasCalled: boolean;
		readonly mayHaveEffect: boolean;
	};
	readonly limits: Limits;
}

/** The value of a step that has begun, once an attempt has failed after calling a command. */
const inDoubt = '"in doubt"';

/** The work that gives a step its outcome. */
interface Task {
	readonly step: string;
	readonly retry?: RetryPolicy | undefined;
	readonly perform: () => Promise<void>;
}

/**
 * Runs the code of a saga from its beginning, until it ends, fails, or only waits.
 *
 * It first replays the journal, without any effect. Only code that has reached every entry continues the saga.
 * Outcomes of this attempt follow those of earlier attempts, and an effect begins only after the journal has stored every
 * outcome that the code had seen when it requested the effect.
 */
export class Attempt {
	readonly #parts: AttemptParts;
	readonly #journal: Journal;
	readonly #replay: Replay;
	readonly #writer: JournalWriter;
	readonly #waits: OpenWaits;
	readonly #compensations: Compensations;
	readonly #ended = Promise.withResolvers<Ending | 'can be compensated'>();
	/** The tasks that wait for the end of the replay; `undefined` after it. */
	#held: Task[] | undefined;
	#ending: Ending | undefined;
	/** The steps that have failed. As long as their outcome is unknown, nothing can be decided. */
	readonly #failures: StepFailure[] = [];
	#errorMaps: Set<(error: unknown) => unknown> | undefined;
	#hasEntered = false;
	#isOver = false;
	#inFlight = 0;
	#isEvaluationDue = false;
	#replayTimer: Timer | undefined;
	#onCaughtUp: (() => void) | undefined;

	constructor(parts: AttemptParts) {
		this.#parts = parts;
		this.#journal = parts.journal;
		this.#replay = new Replay(parts.journal);
		this.#writer = new JournalWriter(parts);
		this.#waits = new OpenWaits(parts, {
			onDue: () => this.#evaluateSoon(),
			caughtUp: () => this.#caughtUp(),
		});
		this.#compensations = new Compensations(parts, this.#writer);
		const isFresh = parts.journal.size === 0 && !parts.isCompensating && !parts.isDryRun;
		this.#held = isFresh ? undefined : [];
	}

	/** @param handler Runs the handler of the command, which uses the steps of this attempt. */
	async run(handler: () => unknown): Promise<Ending> {
		Promise.try(handler).then(
			(result) => this.end({ type: 'completed', result }),
			(error) =>
				this.end(
					isDeclaredError(error) ? { type: 'rejected', error } : failed(this.#mapped(error)),
				),
		);
		this.#evaluateSoon();
		const ending = await this.#ended.promise;
		this.#replayTimer?.cancel();
		this.#waits.close();
		if (ending !== 'can be compensated') return ending;
		try {
			const suspension = await this.#compensations.run();
			return suspension === undefined ? { type: 'compensated' } : { type: 'waits', ...suspension };
		} catch (error) {
			return failed(error);
		}
	}

	/** Called when the handler calls `saga`. */
	enter(): void {
		this.#hasEntered = true;
		this.#parts.probe?.onEnter();
		if (this.#held !== undefined) this.#evaluateSoon();
	}

	/** Implements `mapSagaError`. */
	mapError(map: (error: unknown) => unknown): void {
		this.#errorMaps ??= new Set();
		this.#errorMaps.add(map);
	}

	#mapped(thrown: unknown): unknown {
		return [...(this.#errorMaps ?? [])].reduce((error, map) => map(error), thrown);
	}

	/** Takes the first ending of the code, or its failure. */
	end(ending: Ending): void {
		if (this.#ending === undefined || ending.type === 'failed') this.#ending = ending;
		this.#evaluateSoon();
	}

	/** Implements `s.step`. */
	step(name: string, run: (step: SagaStep) => unknown, plan: StepPlan = {}): Promise<unknown> {
		const { within, pieces } = this.#parts;
		const { compensate, timeoutMs } = plan;
		const step = this.#replay.stepOf(name);
		this.#register(step, plan, async (entry) => {
			const result = readResult(entry, plan.type ?? anyResult);
			await within(compensationOf(step), (one) => compensate?.(result, one as never), timeoutMs);
		});
		return this.#askForResult(step, plan, async () => {
			const isRetry = this.#journal.find(step) !== undefined;
			if (!isRetry) {
				this.#journal.note({ step, state: 'begun', value: '', isCompensable: isCompensable(plan) });
			}
			await this.#writer.flush();
			if (isRetry && pieces !== undefined) await pieces.retract(step);
			const result = await (pieces === undefined
				? within(step, run, timeoutMs)
				: this.#streaming(new PieceWriter(step, pieces, this.#parts), (write) =>
						within(step, run, timeoutMs, write),
					));
			this.#learn(afterEffect(() => this.#done(step, result, plan)));
			// Otherwise the next write of the saga takes it along, which may wait for the other steps.
			if (plan.commitAtOnce && this.#inFlight > 1) await this.#writer.flush();
		});
	}

	/** Commits the pieces of a step before its outcome, so that a finished step has all of them. */
	async #streaming(
		writer: PieceWriter,
		work: (write: StreamingStep['write']) => unknown,
	): Promise<unknown> {
		let result: unknown;
		try {
			result = await work(writer.write);
		} catch (error) {
			await (isDeclaredError(error) ? writer.end() : writer.abandon());
			throw error;
		}
		await writer.end();
		return result;
	}

	/** Implements `s.tx`. */
	transaction(name: string, work: (t: unknown) => unknown, plan: StepPlan = {}): Promise<unknown> {
		const step = this.#replay.stepOf(name);
		this.#register(step, plan, (entry) =>
			this.#writer.transact(
				compensationOf(step),
				(t) => plan.compensate?.(readResult(entry, plan.type ?? anyResult), t as never),
				() => entry,
			),
		);
		return this.#askForResult(step, plan, () =>
			this.#writer.transact(
				step,
				work,
				(result) => this.#done(step, result, plan),
				() => this.#replay.offer(this.#journal.find(step) as Entry),
			),
		);
	}

	/** Sleeps, or waits for a signal. Resolves with `undefined` when its time is over. */
	wait(
		name: string,
		wait: Wait,
		read: ResultReader = (entry) => readResult(entry, anyResult),
	): Promise<unknown> {
		const step = this.#replay.stepOf(name);
		const { order } = this.#waits;
		const rivals = Promise.withResolvers<Rivals>();
		const { signals } = wait;
		const perform = async (): Promise<void> => {
			const isNew = signals.length > 0 && this.#journal.find(step) === undefined;
			if (isNew) await this.#rejectRivals(step, await rivals.promise);
			this.#waits.add(step, wait);
		};
		const outcome = this.#ask({ step, perform }, (entry) => {
			order.end(step, entry.value !== '');
			return entry.value === '' ? undefined : read(entry);
		});
		if (signals.length > 0)
			rivals.resolve(order.begin(step, { signals, outcome, turn: this.#replay.turn }));
		return outcome;
	}

	async #rejectRivals(step: string, { open: [open], served }: Rivals): Promise<void> {
		if (open !== undefined) throw overlappingWaits(step, open);
		for (const rival of served) {
			if (!(await this.#parts.dependsOn(step, rival))) throw overlappingWaits(step, rival);
		}
	}

	/** See `Replay.watched`. */
	watched(result: Promise<unknown>): Promise<unknown> {
		return this.#replay.watched(result);
	}

	/** Implements `s.patched`. */
	patched(name: string, isEnabled: boolean): boolean {
		return this.#replay.patched(name, isEnabled && !this.#parts.isCompensating);
	}

	/** Implements `s.deprecatePatch`. */
	deprecatePatch(name: string): void {
		const problem = this.#replay.deprecatePatch(name, !this.#parts.isCompensating);
		if (problem !== undefined) throw incompatible({ problem });
	}

	#register(step: string, plan: StepPlan, compensate: Compensate): void {
		const { compensationFor, type = anyResult } = plan;
		if (plan.compensate !== undefined) this.#compensations.register(step, compensate);
		if (compensationFor === undefined) return;
		// For an entry of an earlier version, in which the compensation was a function.
		this.#compensations.register(step, async (entry) => {
			const compensation = compensationFor(readResult(entry, type));
			if ('command' in compensation) await this.#parts.send(step, compensation);
		});
	}

	#done(step: string, result: unknown, plan: StepPlan): Change {
		const { type = anyResult, compensationFor } = plan;
		const stored = { step, ...storedResult(step, result, type, this.#parts.limits) };
		const compensation = compensationFor?.(readResult(stored, type));
		return { ...stored, state: 'done', isCompensable: isCompensable(plan), compensation };
	}

	#askForResult(step: string, plan: StepPlan, perform: Task['perform']): Promise<unknown> {
		const { retry, type = anyResult } = plan;
		return this.#ask({ step, retry, perform }, (entry) => readResult(entry, type));
	}

	/** Resolves a step from the journal, or by its task. */
	#ask(task: Task, read: ResultReader): WatchedPromise<unknown> {
		const outcome = this.#replay.ask(task.step, read);
		const entry = this.#journal.find(task.step);
		const isOpen = entry === undefined || entry.state === 'begun' || entry.state === 'waits';
		if (isOpen && this.#held !== undefined) {
			if (this.#ending === undefined || entry?.state === 'begun') this.#held.push(task);
		} else if (isOpen && this.#ending === undefined && !this.#parts.isCompensating) {
			void this.#perform(task);
		}
		this.#evaluateSoon();
		return outcome;
	}

	async #perform({ step, retry, perform }: Task): Promise<void> {
		this.#inFlight++;
		try {
			await perform().catch((error: unknown) => this.#fail(step, error));
		} catch (error) {
			// Other branches continue: one of them may be waiting for a deadline.
			this.#failures.push({ error, retry });
			// The poll of the open waits is the only task without a step.
			if (step === '') this.end(failed(error));
		}
		this.#inFlight--;
		this.#evaluateSoon();
	}

	/** Notes a declared error as the outcome of a step, unless the step may have taken effect. Throws any other one. */
	#fail(step: string, thrown: unknown): void {
		const { effectsOf, limits } = this.#parts;
		const { hasCalled, mayHaveEffect } = effectsOf(step);
		const entry = this.#journal.find(step);
		const isBegun = entry?.state === 'begun';
		if (isBegun && mayHaveEffect && entry.value === '')
			this.#journal.note({ ...entry, value: inDoubt });
		// The one error that is final without being declared: the saga that the step has called left no effect.
		const isUndone = isFlotillaError(thrown, 'FLOTILLA_SAGA_COMPENSATED') && !mayHaveEffect;
		if (isUndone && this.#parts.isCompensating) {
			this.#journal.note({ step, state: 'compensated', value: '', isCompensable: false });
			return;
		}
		const error = isUndone
			? new DeclaredError(`the saga of the step '${step}'`, thrown.code, { reason: thrown.message })
			: thrown;
		if (!isDeclaredError(error)) throw error;
		// If an earlier attempt left a call in doubt, only a repetition of that call can show whether it took effect.
		if (mayHaveEffect || (isBegun && entry.value === inDoubt && !hasCalled))
			throw halfDone(step, error);
		const store = () => storedResult(step, error, anyResult, limits);
		const { value } = isBegun ? afterEffect(store) : store();
		this.#learn({ step, state: 'rejected', value, isCompensable: false });
	}

	/** Notes an outcome, which the code learns when its turn comes. */
	#learn(outcome: Change): void {
		this.#replay.offer(this.#journal.note(outcome));
	}

	#caughtUp(): Promise<void> {
		const { promise, resolve } = Promise.withResolvers<void>();
		this.#onCaughtUp = () => {
			this.#onCaughtUp = undefined;
			resolve();
		};
		this.#evaluateSoon();
		return promise;
	}

	/** Schedules `#evaluate` for the next turn, when the saga's code has run as far as it can. */
	#evaluateSoon(): void {
		if (this.#isEvaluationDue || this.#isOver) return;
		this.#isEvaluationDue = true;
		this.#parts.clock.defer(() => {
			this.#isEvaluationDue = false;
			// A commit in flight schedules another evaluation when it ends.
			if (!this.#writer.isCommitting && !this.#isOver) this.#evaluate();
		});
	}

	#evaluate(): void {
		this.#replayTimer?.cancel();
		// Deliver one outcome in each turn, so that the saga's code reacts to it before it gets the next one.
		if (this.#deliverNext()) this.#evaluateSoon();
		else if (this.#parts.probe !== undefined) this.#endProbe(this.#parts.probe.step);
		else if (this.#held !== undefined) this.#endReplay(this.#held);
		else if (this.#onCaughtUp !== undefined) this.#onCaughtUp();
		else if (this.#ending === undefined && this.#waits.needsPoll) {
			const perform = () => this.#waits.poll((outcome) => this.#replay.offer(outcome));
			void this.#perform({ step: '', perform });
		} else if (this.#inFlight === 0) this.#settle();
	}

	#deliverNext(): boolean {
		try {
			return this.#replay.deliverNext();
		} catch (error) {
			this.end(failed(error));
			return true;
		}
	}

	/** Called when nothing is in flight, and the code has every outcome. */
	#settle(): void {
		const { suspension } = this.#waits;
		const [first, ...others] = this.#failures;
		if (first !== undefined) this.#finish({ type: 'failed', ...first, others });
		else if (this.#parts.isCompensating) this.#finish('can be compensated');
		else if (this.#ending !== undefined) this.#finish(this.#ending);
		else if (suspension !== undefined) this.#finish({ type: 'waits', ...suspension });
	}

	/** Continues the saga if the replay is complete; otherwise reports how the code differs from the journal. */
	#endReplay(held: readonly Task[]): void {
		const { isCompensating, isDryRun } = this.#parts;
		const ending = this.#ending;
		const missing = this.#compensations.missing;
		const isIncompatible = ending?.type === 'failed' && incompatibilityOf(ending.error);
		const hasReplayed = isCompensating
			? missing === undefined
			: this.#replay.isComplete && (this.#hasEntered || ending !== undefined);
		if (isIncompatible && !(isCompensating && hasReplayed)) this.#finish(ending);
		else if (missing !== undefined && this.#replay.hasReached(missing)) {
			const problem = `its step '${missing}' has registered a compensation, which the code no longer has`;
			this.#finish(failed(incompatible({ problem, step: missing })));
		} else if (!hasReplayed) this.#giveUpReplay(held, isCompensating ? missing : undefined);
		else if (isDryRun) this.#finish({ type: 'replayed' });
		else this.#resume(held);
	}

	#endProbe(step: string): void {
		const ending = this.#ending;
		if (this.#replay.awaits(step)) this.#finish({ type: 'completed', result: undefined });
		else if (ending?.type === 'failed') this.#finish(ending);
		else if (this.#hasEntered || ending !== undefined) this.#finish({ type: 'replayed' });
	}

	#resume(held: readonly Task[]): void {
		const { isCompensating } = this.#parts;
		this.#held = undefined;
		for (const task of held) {
			const entry = this.#journal.find(task.step);
			// The outcome of a step without a compensation would change nothing.
			if (!isCompensating || (entry?.state === 'begun' && entry.isCompensable))
				void this.#perform(task);
		}
		this.#evaluateSoon();
	}

	/** Ends the attempt, at once if the code has ended. Otherwise it may be awaiting something other than a step. */
	#giveUpReplay(held: readonly Task[], missing: string | undefined): void {
		const ending = this.#ending;
		const diverged = (instead: string, more?: Partial<Incompatibility>): void =>
			this.#finish(failed(incompatible({ ...this.#replay.divergence(instead, missing), ...more })));
		const next = held.find(({ step }) => this.#journal.find(step) === undefined) ?? held[0];
		if (ending?.type === 'failed') {
			const { error } = ending;
			// The handler's own code before `saga` may depend on other services.
			if (!this.#hasEntered && !isFlotillaError(error, 'FLOTILLA_TX_SECOND')) this.#finish(ending);
			else diverged(`throws '${errorText(error)}'`, { cause: error });
		} else if (ending !== undefined) {
			diverged(ending.type === 'rejected' ? `throws '${ending.error.code}'` : 'ends');
		} else if (next !== undefined) {
			this.#replayTimer = this.#parts.clock.setTimer(sagaLimits.replayGraceMs, () =>
				diverged(`continues with '${next.step}'`),
			);
		} else {
			this.#replayTimer = this.#parts.clock.setTimer(sagaLimits.replayTimeoutMs, () =>
				this.#finish(failed(new Error('The code of the saga awaits something other than a step.'))),
			);
		}
	}

	#finish(ending: Ending | 'can be compensated'): void {
		this.#isOver = true;
		// If the saga's code continues after this, its steps are held and never start.
		this.#held = [];
		this.#ended.resolve(ending);
	}
}

function isCompensable({ compensate, compensationFor }: StepPlan): boolean {
	return compensate !== undefined || compensationFor !== undefined;
}

function failed(error: unknown): Ending {
	return { type: 'failed', error };
}

/** For a step that was rejected after one of its calls took effect: nothing would compensate that call. */
function halfDone(step: string, { operation, code }: DeclaredError): Error {
	return new Error(
		`The step '${step}' failed with '${code}' of ${operation} after one of its calls had taken effect, in this attempt or an earlier one. Nothing would compensate that. Give each check and each call with an effect its own step, or return the error instead of throwing it, so that the step can be compensated.`,
	);
}

/** A step that has taken effect and cannot be recorded fails its saga. Each retry would repeat the effect, and fail alike. */
function afterEffect<T>(record: () => T): T {
	try {
		return record();
	} catch (cause) {
		const message = `A step has run, but its outcome cannot be recorded. A retry or a compensation of the saga runs it again. ${stringOf(cause)}`;
		const details = { mustNotRepeat: true };
		throw new FlotillaError('FLOTILLA_OUTPUT_INVALID', message, { details, cause });
	}
}
