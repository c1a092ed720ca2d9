import type { Logger } from '../../call/logger.ts';
import { databaseLimits } from '../../database/limits.ts';
import { sharedNow } from '../../database/shared-clock.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import { sagaLimits } from './limits.ts';
import type { SagaCount } from './saga-count.ts';
import type { SagaOwners } from './saga-owners.ts';
import type { SagaRunner } from './saga-runner.ts';
import {
	findIdleSagas,
	hasSagasInFlight,
	releaseSagas,
	retryFailedSagas,
	takeSagas,
} from './saga-store.ts';

export interface SagaKeeperParts {
	readonly database: Database;
	/** The unique name of this instance. */
	readonly owner: string;
	/** The instances that share the database; `undefined` when there is only this one. */
	readonly owners: SagaOwners | undefined;
	readonly runner: SagaRunner;
	readonly count: SagaCount;
	/** The commands of this version, by address. */
	readonly commands: ReadonlyMap<string, unknown>;
	readonly clock: Clock;
	readonly log: Logger;
	readonly limits: Limits;
}

/**
 * Takes the sagas that nobody runs: those that have waited long enough, and those of instances that are gone. It is
 * the only way for a saga to resume after a crash, a failure, a delay or a lost database response.
 */
export class SagaKeeper {
	readonly #parts: SagaKeeperParts;
	readonly #task: BackgroundTask;
	/** The time of the last poll. An earlier one next means that the clock was set back. */
	#lookedAtMs = Number.NEGATIVE_INFINITY;

	constructor(parts: SagaKeeperParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({
			clock: parts.clock,
			run: async () => {
				const waitMs = await this.#takeIdle();
				await parts.count.refresh();
				this.#task.wakeIn(waitMs);
			},
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => parts.log.warn('sagas could not be read', { error: String(error) }),
		});
	}

	/** Whether this instance owns sagas, or may be taking some. */
	get isBusy(): boolean {
		return this.#parts.runner.isBusy || this.#task.isRunning;
	}

	start(): void {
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
		const { database, owner, runner } = this.#parts;
		await runner.close();
		if (runner.running.length > 0) {
			// If this fails, the others wait for the end of the lease.
			await database.transaction((session) => releaseSagas(session, owner)).catch(() => {});
		}
		await this.#parts.owners?.leave();
	}

	/** Takes idle sagas, as far as there is room. Returns the time until the next poll. */
	async #takeIdle(): Promise<number> {
		const { database, owner, owners, runner, commands, clock, limits } = this.#parts;
		const hasSagas = await database.snapshot(hasSagasInFlight, 'read-committed');
		if (!hasSagas) return sagaLimits.countIntervalMs;
		const living = (await owners?.find()) ?? [];
		const { taken } = runner;
		const room = (depth: number): number => limits.sagaConcurrency - (taken.get(depth) ?? 0);
		const fullDepths = [...taken.keys()].filter((depth) => room(depth) <= 0);
		const others = living.filter((one) => one !== owner);
		const limit = runner.running.length + sagaLimits.takeoverBatchSize;
		const by = { others, fullDepths, limit, commands: [...commands.keys()] };
		const now = sharedNow(database, clock);
		const { found, nowMs, nextMs } = await database.snapshot(
			(session) => findIdleSagas(session, { now, ...by }),
			'read-committed',
		);
		if (nowMs < this.#lookedAtMs) await database.transaction(retryFailedSagas, 'read-committed');
		this.#lookedAtMs = nowMs;
		// Asked after the query: one that it has found may have begun here in the meantime.
		const idle = found
			.filter(({ id }) => !runner.isRunning(id))
			.slice(0, sagaLimits.takeoverBatchSize);
		const sagas = [...Map.groupBy(idle, ({ depth }) => depth)].flatMap(([depth, ofDepth]) =>
			ofDepth.slice(0, room(depth)),
		);
		if (sagas.some(({ isOrphan }) => isOrphan)) {
			// An idle instance is no member. It may have entered and begun a saga between the two reads.
			const members = (await owners?.find()) ?? [];
			if (members.some((one) => !living.includes(one))) return 0;
		}
		if (sagas.length > 0) {
			await owners?.enter();
			const owned = await database.transaction(
				(session) => takeSagas(session, sagas, owner),
				'read-committed',
			);
			for (const { saga, entries } of owned) if (this.#task.isActive) runner.run(saga, entries);
		}
		if (found.length === limit && (idle.length === 0 || sagas.length > 0)) this.#task.wake();
		// The clock may be set back, and other instances may end without a word.
		return Math.min(
			nextMs,
			database.shared ? databaseLimits.pollIntervalMs : sagaLimits.countIntervalMs,
		);
	}
}
