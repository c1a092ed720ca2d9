import type { CallPipeline } from '../../../call/call-pipeline.ts';
import type { Logger } from '../../../call/logger.ts';
import { sleep } from '../../../call/sleep.ts';
import { lastingAddress, versionIn } from '../../../context/identity.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { Host } from '../../../host/host.ts';
import { InFlight } from '../../../host/in-flight.ts';
import type { Limits } from '../../../limits.ts';
import type { StoredCommands } from '../../../service/stored-commands.ts';
import type { SpanRing } from '../../../telemetry/spans.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { UnitOfWork } from '../../../work/unit-of-work.ts';
import { sagaLimits } from '../limits.ts';
import { decryptedEntries, encryptedChanges } from '../model/encrypted-journal.ts';
import type { Incompatibility } from '../model/incompatibility.ts';
import { incompatibilityOf, incompatible } from '../model/incompatibility.ts';
import { type Changes, Journal, type StoredCommand } from '../model/journal.ts';
import { Places } from '../model/places.ts';
import { type Decision, decide, type Ending } from '../model/saga.ts';
import { compensationOf } from '../model/step-parts.ts';
import type { OwnedSaga, StoredSaga } from '../model/stored-saga.ts';
import { isLostSaga, lostSaga, writeSaga } from '../store/rows.ts';
import { Attempt } from './attempt.ts';
import { dependsOn } from './dry-run.ts';
import type { Attempts } from './handle.ts';
import type { SagaRecorder } from './record.ts';
import { SagaCalls, type SagaCommand } from './step-calls.ts';

export interface SagaRunnerParts {
	readonly unit: UnitOfWork;
	readonly recorder: SagaRecorder;
	readonly attempts: Attempts;
	/** The commands of this version, by address. */
	readonly commands: ReadonlyMap<string, SagaCommand>;
	/** The operations of the services that it needs, by address. */
	readonly needed: StoredCommands;
	readonly calls: Pick<CallPipeline, 'invoke'>;
	/** Called when a saga must be resumed, now or after a delay. */
	readonly released: () => void;
	/** Called when the readers of a saga's stream may have something new. */
	readonly onStreamed: (id: string) => void;
	/** Called during a shutdown, as soon as no saga runs here. */
	readonly drained: () => void;
	readonly host: Host;
	readonly log: Logger;
	readonly spans: SpanRing;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

/** A saga while it runs here. */
interface Running {
	readonly saga: OwnedSaga;
	readonly journal: Journal;
	readonly command: SagaCommand;
	/** Why the journal could not be decrypted. */
	readonly unreadable: Incompatibility | undefined;
	/** The calls of its current attempt. */
	calls: SagaCalls;
}

/** Runs the sagas that this instance owns, each until it ends, fails or waits. */
export class SagaRunner {
	readonly places: Places;
	readonly #parts: SagaRunnerParts;
	readonly #running = new InFlight<string, Running>();
	#hasStarted = false;
	#isDraining = false;
	#isClosed = false;

	constructor(parts: SagaRunnerParts) {
		this.#parts = parts;
		this.places = new Places(parts.limits.sagaConcurrency);
		// The resumer resumes them from their stored journals.
		parts.unit.database.continuity?.onBreak(() => {
			for (const { saga } of this.#running.values()) this.abort(saga.id);
		});
	}

	/** The number of sagas that run here now. */
	get count(): number {
		return this.#running.size;
	}

	/** Whether new sagas should run here. */
	get isOpen(): boolean {
		return this.#hasStarted && !this.#isDraining;
	}

	/** Until then no saga runs here: the start of this version may still be rejected. */
	start(): void {
		this.#hasStarted = true;
	}

	/** The epoch in which a saga runs here; `undefined` if it does not. */
	epochOf(id: string): number | undefined {
		return this.#running.get(id)?.saga.epoch;
	}

	/** Runs a saga that this instance has just begun or taken over. Without room, it is taken over again later. */
	run(stored: StoredSaga): void {
		// Detached from the caller's async context, so that the first attempt behaves like one after a restart.
		this.#parts.host.clock.detach(() => this.#run(stored));
	}

	/** Aborts the steps of a saga that this instance no longer owns. */
	abort(id: string): void {
		this.#running.get(id)?.calls.abort(lostSaga(id));
	}

	drain(): void {
		this.#isDraining = true;
		if (this.#running.size === 0) this.#parts.drained();
	}

	/** Runs no more sagas. Those in progress resume elsewhere. */
	async close(): Promise<void> {
		this.#isClosed = true;
		await this.#parts.unit.attempts.abandon();
		const message = 'This process is stopping. The saga resumes in another one.';
		const reason = new FlotillaError('FLOTILLA_UNAVAILABLE', message, { effect: 'unknown' });
		for (const { calls } of this.#running.values()) calls.abort(reason);
	}

	#run({ saga, entries: stored }: StoredSaga): void {
		const { host, commands, limits, released } = this.#parts;
		const command = commands.get(lastingAddress(saga.operation));
		if (!this.#hasStarted || this.#isClosed) return;
		if (this.#running.has(saga.id) || command === undefined) return;
		const nowMs = host.clock.monotonicMs();
		if (this.places.room(saga, nowMs) <= 0) {
			released();
			return;
		}
		saga.breaks = this.#parts.unit.database.continuity?.breaks;
		const calls = new SagaCalls(saga, command, this.#parts);
		const { entries, unreadable } = decryptedEntries(stored, this.#parts.unit.cipher);
		const running = { saga, journal: new Journal(entries, limits), command, calls, unreadable };
		this.places.take(saga, nowMs);
		this.#running.set(saga.id, running);
		void this.#drive(saga, running)
			.catch((error: unknown) => this.#afterUnrecorded(saga, error))
			.then((hasEnded) => {
				const wasFull = this.places.release(saga);
				this.#running.delete(saga.id);
				if (!hasEnded || wasFull) released();
				if (this.#isDraining) this.drain();
			});
	}

	async #afterUnrecorded({ id, operation }: OwnedSaga, error: unknown): Promise<false> {
		const { log, host } = this.#parts;
		if (isLostSaga(error)) host.onState?.('saga.lost');
		if (isLostSaga(error) || this.#isClosed) return false;
		host.onState?.('saga.outcome-unsaved');
		log.warn('a saga could not be recorded', { saga: id, operation, error: String(error) });
		// The retry delay was not stored either, so without this sleep the resumer would resume the saga at once.
		await sleep(host.clock, databaseLimits.pollIntervalMs, undefined);
		return false;
	}

	/** Returns whether the saga has ended. */
	async #drive(saga: OwnedSaga, running: Running): Promise<boolean> {
		const { journal, command } = running;
		const stepsBefore = journal.size;
		this.#reportState(saga);
		const attempt = (): Promise<Ending> => this.#attempt(saga, running);
		const ending = await (saga.isRetry ? this.#withAttemptLog(saga, journal, attempt) : attempt());
		const { reason } = running.calls.call.cancellation;
		const failures = ending.type === 'failed' ? [ending, ...(ending.others ?? [])] : [];
		const isLost = isLostSaga(reason) || failures.some(({ error }) => isLostSaga(error));
		if (isLost) this.#parts.host.onState?.('saga.lost');
		if (isLost || reason !== undefined || this.#isClosed) return false;
		this.#warnIfLong(saga, stepsBefore, journal.size);
		const decision = await this.#record(saga, running, ending);
		if (command.operation.pieces !== undefined) this.#parts.onStreamed(saga.id);
		if (decision.next !== 'compensate')
			return decision.next === 'complete' || decision.next === 'reject';
		running.calls = new SagaCalls(saga, command, this.#parts);
		const { rejection } = decision;
		return this.#drive({ ...saga, rejection, attempts: 0, counted: 0 }, running);
	}

	#reportState({ rejection, isRetry, attempts }: OwnedSaga): void {
		const { onState } = this.#parts.host;
		if (onState === undefined) return;
		const isCompensating = rejection !== undefined;
		if (attempts > 0) onState(isCompensating ? 'saga.compensation-retried' : 'saga.retried');
		else if (isRetry) onState(isCompensating ? 'saga.compensation-taken-over' : 'saga.taken-over');
		else onState(isCompensating ? 'saga.compensating' : 'saga.started');
	}

	async #record(saga: OwnedSaga, running: Running, ending: Ending): Promise<Decision> {
		const { host, limits, recorder } = this.#parts;
		const { journal, calls } = running;
		// A journal that newer code has written is not a bug in this code.
		if (ending.type === 'failed' && !incompatibilityOf(ending.error)?.isNewer)
			host.onHandlerError?.(saga.operation, ending.error);
		const decision = decide(saga, journal, ending, { limits, random: () => host.random.next() });
		try {
			await recorder.record(saga, journal, decision, calls);
			return decision;
		} catch (error) {
			if (ending.type === 'failed' || isLostSaga(error)) throw error;
			// The result may not match the contract.
			return this.#record(saga, running, { type: 'failed', error });
		}
	}

	/** Records an attempt before it runs. Crashes count only while the saga makes no progress. */
	async #withAttemptLog(
		{ id, run }: OwnedSaga,
		journal: Journal,
		attempt: () => Promise<Ending>,
	): Promise<Ending> {
		let ending: Ending | undefined;
		try {
			const which = run > 1 ? `journal ${run}` : 'its journal';
			const work = `the saga ${id} at position ${journal.progress + 1} of ${which}`;
			return await this.#parts.unit.attempts.run(work, async () => {
				ending = await attempt();
				if (ending.type === 'failed') throw ending.error;
				return ending;
			});
		} catch (error) {
			return { ...ending, type: 'failed', error };
		}
	}

	#attempt(saga: OwnedSaga, { journal, calls, unreadable }: Running): Promise<Ending> {
		if (unreadable !== undefined)
			return Promise.resolve({ type: 'failed', error: incompatible(unreadable) });
		const { unit, host, recorder, limits, log, released } = this.#parts;
		const { operation } = calls.call;
		const attempt = new Attempt({
			journal,
			clock: host.clock,
			limits,
			dependsOn: (step, wait) =>
				dependsOn(
					{ saga, calls: calls.again(), entries: journal.entries, step, wait },
					this.#parts,
				),
			within: calls.within,
			pieces: operation.pieces && recorder.pieceStore(saga, operation),
			effectsOf: calls.effectsOf,
			isCompensating: saga.rejection !== undefined,
			readWaitInputs: async (after) => {
				const { reason } = calls.call.cancellation;
				if (reason !== undefined) throw reason;
				return recorder.readWaitInputs(saga, after);
			},
			skipped: ({ name }, problem) => {
				const fields = { saga: saga.id, operation: saga.operation, signal: name, error: problem };
				log.warn('a saga skipped a signal that does not match its schema', fields);
			},
			send: async (step, command) =>
				calls.within(compensationOf(step), () => this.#send(command), undefined),
			compensateChild: (id) => recorder.compensateChild(saga, id).finally(released),
			write: (changes) => recorder.write(saga, changes),
			transact: async (part, work, changesOf) => {
				const outcome = await calls.inPart(part, (call) =>
					unit
						.transaction(call, undefined, async (t) => {
							recorder.checkContinuity(saga);
							const changes = changesOf(await work(t));
							await writeSaga(t, saga, {
								...encryptedChanges(changes, unit.cipher),
								now: recorder.now,
							});
							return changes;
						})
						.catch(async (error: unknown) => {
							// The violation may come from a new owner that has run the same step. This empty write then throws the loss of the saga instead.
							if (isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT'))
								await recorder.write(saga, { entries: [], taken: [] });
							throw error;
						}),
				);
				// Without an idempotency key there is no earlier result.
				return (outcome as { readonly result: Changes }).result;
			},
		});
		this.#parts.attempts.set(calls.call, { attempt, saga, journal });
		return attempt.run(() => calls.run());
	}

	#send({ command, input, schemaVersion }: StoredCommand): Promise<unknown> {
		const { needed, calls } = this.#parts;
		const version = versionIn(command);
		const found = needed.find(command, { version, since: version, schemaVersion });
		if (found === undefined)
			throw new TypeError(`A compensation calls ${command}, which this version does not need.`);
		if ('operation' in found) return calls.invoke(found.operation, input, { schemaVersion });
		throw incompatible({
			...found,
			problem: `a compensation cannot be sent, because ${found.problem}`,
		});
	}

	#warnIfLong({ id, operation }: OwnedSaga, before: number, steps: number): void {
		const { log, limits } = this.#parts;
		const longSteps = Math.min(sagaLimits.longJournalSteps, limits.sagaSteps / 2);
		if (before >= longSteps || steps < longSteps) return;
		const remedy = `Each resumption replays them all, and at ${limits.sagaSteps} the saga fails. Call \`s.continueAsNew\` in its loop.`;
		log.warn('a saga has many steps', { saga: id, operation, steps, remedy });
	}
}
