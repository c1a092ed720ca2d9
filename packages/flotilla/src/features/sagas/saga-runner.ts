import type { CallContext } from '../../call/call-context.ts';
import type { Logger } from '../../call/logger.ts';
import { sleep } from '../../call/sleep.ts';
import { originOf } from '../../context/origin.ts';
import { databaseLimits } from '../../database/limits.ts';
import type { Sql } from '../../database/sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import type { SpanRing } from '../../telemetry/spans.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { CommandRunner } from '../../work/command.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { Attempt } from './attempt.ts';
import { type Changes, type Entry, Journal } from './journal.ts';
import { decide, type Ending } from './saga.ts';
import { SagaCalls, type SagaCommand } from './saga-calls.ts';
import type { SagaCount } from './saga-count.ts';
import type { SagaOwners } from './saga-owners.ts';
import { SagaRecorder } from './saga-recorder.ts';
import { insertSaga, type OwnedSaga, writeSaga } from './saga-store.ts';
import { checkMayStartSaga } from './start-rules.ts';

export interface SagaRunnerParts {
	readonly unit: UnitOfWork;
	/** The unique name of this instance. */
	readonly owner: string;
	readonly owners: SagaOwners | undefined;
	/** The commands of this version, by address. */
	readonly commands: ReadonlyMap<string, SagaCommand>;
	readonly count: Pick<SagaCount, 'isFull'>;
	/** Called when a saga must be resumed, now or after a delay. */
	readonly released: () => void;
	readonly host: Host;
	readonly log: Logger;
	readonly spans: SpanRing;
	readonly telemetry: Telemetry;
}

/** Runs the sagas that this instance owns, each until it ends, fails or waits. */
export class SagaRunner {
	readonly #parts: SagaRunnerParts;
	readonly #recorder: SagaRecorder;
	readonly #running = new Set<string>();
	/** The sagas whose first COMMIT is in flight: others may see them before this instance runs them. */
	readonly #beginning = new Set<string>();
	readonly #taken = new Map<number, number>();
	/** The attempts by the calls of their handlers. */
	readonly #attempts = new WeakMap<CallContext, Attempt>();
	#commands: CommandRunner | undefined;
	#isDraining = false;
	#isClosed = false;

	constructor(parts: SagaRunnerParts) {
		this.#parts = parts;
		const { unit, host, telemetry } = parts;
		this.#recorder = new SagaRecorder({
			database: unit.database,
			clock: host.clock,
			telemetry,
			limits: unit.limits,
			onResult: (key) => this.#commands?.deferredResults.recorded(key),
		});
	}

	get #limits(): Limits {
		return this.#parts.unit.limits;
	}

	/** Sets the commands of the service, which wait for their sagas. */
	serve(commands: CommandRunner | undefined): void {
		this.#commands = commands;
	}

	/** The ids of the sagas that run here now. */
	get running(): readonly string[] {
		return [...this.#running];
	}

	/**
	 * The number of places that are taken, by depth. Each depth has its own places: a saga may wait for others below
	 * it, and must not hold the places that they need.
	 */
	get taken(): ReadonlyMap<number, number> {
		return this.#taken;
	}

	/** Whether any saga runs here, or is about to. */
	get isBusy(): boolean {
		return this.#running.size + this.#beginning.size > 0;
	}

	/** Whether a saga runs here, or is about to. */
	isRunning(id: string): boolean {
		return this.#running.has(id) || this.#beginning.has(id);
	}

	/** The attempt for which a handler runs; `undefined` when a caller has called it. */
	attemptOf(call: CallContext): Attempt | undefined {
		return this.#attempts.get(call);
	}

	/** Begins the saga of a command. Always rejects, because the handler must end: the saga provides the result. */
	async begin(call: CallContext): Promise<never> {
		const { operation, idempotencyKey, depth, commandId: id } = call;
		checkMayStartSaga(call);
		if (this.#parts.count.isFull) {
			const message = `${operation.address} did not begin: this service has ${this.#limits.pendingSagas} unfinished sagas (limit 'pendingSagas').`;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message);
		}
		const input = JSON.stringify(call.sent.input) ?? '';
		if (input.length > this.#limits.sagaInputLength) {
			const message = `${operation.address} did not begin: its input has ${input.length} characters, more than ${this.#limits.sagaInputLength} (limit 'sagaInputLength').`;
			const details = { operation: operation.address };
			throw new FlotillaError('FLOTILLA_INPUT_INVALID', message, { details });
		}
		await this.#parts.owners?.enter();
		const { schemaVersion } = call.sent;
		const begun = { id, input, schemaVersion, context: originOf(call), depth, idempotencyKey };
		const { owner } = this.#parts;
		const saga = { ...begun, operation: operation.address, owner, epoch: 1 };
		this.#beginning.add(id);
		try {
			await this.#commands?.delegate(call, (t) =>
				insertSaga({ query: (statement) => t.run`${statement}` }, saga, {
					owner,
					now: this.#recorder.now,
				}),
			);
		} finally {
			this.#beginning.delete(id);
		}
		this.run({ ...saga, rejection: undefined, attempts: 0, counted: 0, isRetry: false }, []);
		throw new FlotillaError('FLOTILLA_CANCELLED', 'The saga provides the result of the command.');
	}

	/** Runs a saga that this instance has just begun or taken over. Without room, it is taken over again later. */
	run(saga: OwnedSaga, entries: readonly Entry[]): void {
		// The first attempt has no more of its caller's context than one after a restart.
		this.#parts.host.clock.detach(() => this.#run(saga, entries));
	}

	#run(saga: OwnedSaga, entries: readonly Entry[]): void {
		const { id, depth, operation } = saga;
		const command = this.#parts.commands.get(operation);
		if (this.#isClosed || this.#running.has(id) || command === undefined) return;
		const taken = this.#taken.get(depth) ?? 0;
		if (taken >= this.#limits.sagaConcurrency) return;
		this.#taken.set(depth, taken + 1);
		this.#running.add(id);
		void this.#drive(saga, new Journal(entries, this.#limits), command)
			.catch(async (error: unknown) => {
				this.#log('a saga could not be recorded', saga, error);
				// The database has no delay for it either, so the keeper would take it again at once.
				if (!this.#isClosed)
					await sleep(this.#parts.host.clock, databaseLimits.pollIntervalMs, undefined);
				return false;
			})
			.then((hasEnded) => {
				const before = this.#taken.get(depth) ?? 0;
				const wasFull = before >= this.#limits.sagaConcurrency;
				this.#taken.set(depth, before - 1);
				this.#running.delete(id);
				if (!hasEnded || wasFull) this.#parts.released();
				if (this.#isDraining) this.drain();
			});
	}

	/** Lets the callers of sagas go that do nothing but wait, as soon as no saga runs here. */
	drain(): void {
		this.#isDraining = true;
		if (this.#running.size === 0) this.#commands?.deferredResults.leave();
	}

	/** Runs no more sagas. Those in progress resume elsewhere. */
	async close(): Promise<void> {
		this.#isClosed = true;
		await this.#parts.unit.attempts.abandon();
	}

	/** Returns whether the saga has ended. */
	async #drive(saga: OwnedSaga, journal: Journal, command: SagaCommand): Promise<boolean> {
		const calls = new SagaCalls(saga, command, this.#parts);
		const attempt = (): Promise<Ending> => this.#attempt(saga, journal, calls);
		const ending = await (saga.isRetry ? this.#recorded(saga, journal, attempt) : attempt());
		if (this.#isClosed) return false;
		const { host, unit } = this.#parts;
		const retries = { limits: unit.limits, random: () => host.random.next() };
		if (ending.type === 'failed') host.onHandlerError?.(saga.operation, ending.error);
		const decision = decide(saga, journal, ending, retries);
		try {
			await this.#recorder.record(saga, journal, decision, calls);
		} catch (error) {
			if (!['complete', 'reject', 'compensate'].includes(decision.next)) throw error;
			// The result may not match the contract.
			host.onHandlerError?.(saga.operation, error);
			const failure = decide(saga, journal, { type: 'failed', error }, retries);
			await this.#recorder.record(saga, journal, failure, calls);
			return false;
		}
		if (decision.next !== 'compensate')
			return decision.next === 'complete' || decision.next === 'reject';
		const { rejection } = decision;
		return this.#drive({ ...saga, rejection, attempts: 0, counted: 0 }, journal, command);
	}

	/** Records an attempt before it runs. Crashes count only while the saga makes no progress. */
	async #recorded(
		{ id }: OwnedSaga,
		journal: Journal,
		attempt: () => Promise<Ending>,
	): Promise<Ending> {
		let ending: Ending | undefined;
		try {
			const work = `the saga ${id} at position ${journal.progress + 1} of its journal`;
			return await this.#parts.unit.attempts.run(work, async () => {
				ending = await attempt();
				if (ending.type === 'failed') throw ending.error;
				return ending;
			});
		} catch (error) {
			return { ...ending, type: 'failed', error };
		}
	}

	#attempt(saga: OwnedSaga, journal: Journal, calls: SagaCalls): Promise<Ending> {
		const { unit, host } = this.#parts;
		const attempt = new Attempt({
			journal,
			clock: host.clock,
			limits: unit.limits,
			within: calls.within,
			hadNoEffect: calls.hadNoEffect,
			isCompensating: saga.rejection !== undefined,
			look: () => this.#recorder.look(saga),
			dropped: ({ name }, problem) => {
				const { id, operation } = saga;
				const fields = { saga: id, operation, signal: name, error: problem };
				this.#parts.log.warn('a saga dropped a signal that does not match its schema', fields);
			},
			write: (changes) => this.#recorder.write(saga, changes),
			transact: async (part, work, changesOf) => {
				const outcome = await calls.inPart(part, (call) =>
					unit.transaction(call, undefined, async (t) => {
						const changes = changesOf(await work(t));
						const changing = { query: (statement: Sql) => t.run`${statement}` };
						await writeSaga(changing, saga, { ...changes, now: this.#recorder.now });
						return changes;
					}),
				);
				// Without an idempotency key there is no earlier result.
				return (outcome as { readonly result: Changes }).result;
			},
		});
		this.#attempts.set(calls.call, attempt);
		return attempt.run(() => calls.run());
	}

	#log(message: string, { id, operation }: OwnedSaga, error: unknown): void {
		this.#parts.log.warn(message, { saga: id, operation, error: String(error) });
	}
}
