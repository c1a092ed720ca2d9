import type { Logger } from '../../../call/logger.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Limits } from '../../../limits.ts';
import type { Workers } from '../../../work/workers.ts';
import { sagaLimits } from '../limits.ts';
import { keyOf } from '../model/places.ts';
import type { CodeVersions } from '../store/code-versions.ts';
import {
	findIdleSagas,
	type IdleSaga,
	probeSagas,
	readEpochs,
	releaseSagas,
	retryFailedSagas,
	takeSagas,
} from '../store/idle-sagas.ts';
import { sweepSagas } from '../store/sweep.ts';
import type { SagaCount } from './count.ts';
import type { SagaRunner } from './run.ts';
import type { SagaStarter } from './start.ts';

export interface SagaResumerParts {
	readonly database: Database;
	readonly workers: Workers;
	readonly runner: SagaRunner;
	readonly starter: SagaStarter;
	readonly count: SagaCount;
	readonly versions: CodeVersions;
	/** The commands of this version, by lasting address. */
	readonly commands: ReadonlyMap<string, unknown>;
	/** The major version of the contract. */
	readonly version: number;
	readonly clock: Clock;
	readonly log: Logger;
	readonly limits: Limits;
}

/**
 * Takes the sagas that nobody runs: those that have waited long enough, and those of instances that are gone. It is
 * the only way for a saga to resume after a crash, a failure, a delay or a lost database response.
 */
export class SagaResumer {
	readonly #parts: SagaResumerParts;
	readonly #task: BackgroundTask;
	/** The time of the last poll. An earlier one next means that the clock was set back. */
	#polledAtMs = Number.NEGATIVE_INFINITY;
	/** When the epochs of slow sagas were last compared with the database, on the monotonic clock. */
	#comparedAtMs = Number.NEGATIVE_INFINITY;
	/** Set while a sweep has more to delete. */
	#sweptUntilMs: number | undefined;

	constructor(parts: SagaResumerParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({
			clock: parts.clock,
			run: async () => this.#task.wakeIn(await this.#poll()),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => parts.log.warn('sagas could not be read', { error: String(error) }),
		});
	}

	/** Whether this instance owns sagas, or may be taking some. */
	get isBusy(): boolean {
		const { runner, starter } = this.#parts;
		return runner.count > 0 || starter.isBusy || this.#task.isRunning;
	}

	start(): void {
		this.#parts.runner.start();
		this.#task.start();
	}

	/** Called when there may be sagas to resume. */
	wake(): void {
		this.#task.wake();
	}

	/** Takes no more sagas. */
	drain(): void {
		this.#task.stop();
		this.#parts.runner.drain();
	}

	/** Lets the sagas of this instance resume elsewhere. */
	async close(): Promise<void> {
		this.drain();
		await this.#task.close();
		const { database, workers, runner } = this.#parts;
		const ownsSagas = runner.count > 0;
		await runner.close();
		if (ownsSagas) {
			// If this fails, the others wait for the end of the lease.
			await database.transaction((session) => releaseSagas(session, workers.name)).catch(() => {});
		}
		await workers.leave();
	}

	/** Returns the time until the next poll. Most services have no sagas, and need one statement for it. */
	async #poll(): Promise<number> {
		const { database, count } = this.#parts;
		await this.#abortLost();
		const { isEmpty, hasInFlight } = await database.snapshot(probeSagas, 'read-committed');
		if (isEmpty) {
			count.clear();
			return sagaLimits.countIntervalMs;
		}
		const waitMs = hasInFlight ? await this.#takeIdle() : sagaLimits.countIntervalMs;
		const hasCounted = await count.refresh();
		if (hasCounted || this.#sweptUntilMs !== undefined)
			this.#sweptUntilMs = await sweepSagas(this.#parts, this.#sweptUntilMs);
		return this.#sweptUntilMs === undefined ? waitMs : 0;
	}

	/** Aborts the slow sagas that were cancelled or taken over. A fast one notices that at its next write. */
	async #abortLost(): Promise<void> {
		const { database, runner, clock } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (nowMs - this.#comparedAtMs < databaseLimits.pollIntervalMs / 2) return;
		this.#comparedAtMs = nowMs;
		const slow = runner.places.slow(nowMs);
		for (let first = 0; first < slow.length; first += sagaLimits.sweepBatchSize) {
			const ids = slow.slice(first, first + sagaLimits.sweepBatchSize);
			const epochs = await database.snapshot(
				(session) => readEpochs(session, ids),
				'read-committed',
			);
			for (const id of ids) if (epochs.get(id) !== runner.epochOf(id)) runner.abort(id);
		}
	}

	/** Takes idle sagas, as far as there is room. Returns the time until the next poll. */
	async #takeIdle(): Promise<number> {
		const { database, workers, runner, commands, version, clock } = this.#parts;
		await this.#parts.versions.remember();
		await workers.poll();
		const limit = runner.count + sagaLimits.takeoverBatchSize;
		const fullLanes = runner.places.full(clock.monotonicMs());
		const by = { workers, fullLanes, limit, version, commands: [...commands.keys()] };
		const now = sharedNow(database, clock);
		const { found, nowMs, nextMs } = await database.snapshot(
			(session) => findIdleSagas(session, { now, ...by }),
			'read-committed',
		);
		if (nowMs < this.#polledAtMs) await database.transaction(retryFailedSagas, 'read-committed');
		this.#polledAtMs = nowMs;
		// Checked after the query: a saga that it has found may have started here in the meantime.
		const idle = found.filter((saga) => this.#isIdle(saga));
		const sagas = this.#withRoom(idle).slice(0, sagaLimits.takeoverBatchSize);
		if (sagas.length > 0) await this.#take(sagas);
		const mayBeMore = found.length === limit || sagas.length === sagaLimits.takeoverBatchSize;
		if (mayBeMore && (idle.length === 0 || sagas.length > 0)) this.#task.wake();
		// The clock may be set back, other instances may crash, and running sagas may become slow.
		const isQuiet = database.kind === 'embedded' && runner.count === 0;
		return Math.min(nextMs, isQuiet ? sagaLimits.countIntervalMs : databaseLimits.pollIntervalMs);
	}

	/** Whether a saga neither runs here nor is about to. Aborts one that runs here and was cancelled. */
	#isIdle({ id, epoch, worker }: IdleSaga): boolean {
		const { runner, starter } = this.#parts;
		const running = runner.epochOf(id);
		if (running !== undefined && running < epoch) runner.abort(id);
		return running === undefined && !(worker !== '' && starter.isStarting(id));
	}

	#withRoom(sagas: readonly IdleSaga[]): readonly IdleSaga[] {
		const { runner, clock } = this.#parts;
		return [...Map.groupBy(sagas, keyOf).values()].flatMap((ofLane) => {
			const room = runner.places.room(ofLane[0] as IdleSaga, clock.monotonicMs());
			return ofLane.slice(0, Math.max(0, room));
		});
	}

	async #take(sagas: readonly IdleSaga[]): Promise<void> {
		const { database, workers, runner } = this.#parts;
		await workers.enter();
		const taken = await database.transaction(
			(session) => takeSagas(session, sagas, workers.name),
			'read-committed',
		);
		for (const stored of taken) if (this.#task.isActive) runner.run(stored);
	}
}
