import { databaseLimits } from '../database/limits.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Host } from '../host/host.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { sweepAttempts } from './attempt-store.ts';
import { sweepRecords } from './expired-records.ts';
import { workLimits } from './limits.ts';
import type { UnitOfWork } from './unit-of-work.ts';

export interface RecordSweeperParts {
	/** The transactions by name of the service. */
	readonly units: ReadonlyMap<string, UnitOfWork>;
	readonly host: Host;
	readonly telemetry: Telemetry;
}

/** Owns the idempotency records and the attempts of all services, and deletes expired ones. */
export class RecordSweeper {
	readonly #parts: RecordSweeperParts;
	readonly #task: BackgroundTask;

	constructor(parts: RecordSweeperParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({
			clock: parts.host.clock,
			intervalMs: workLimits.sweepIntervalMs,
			run: () => this.#sweep(),
		});
	}

	async start(): Promise<void> {
		this.#task.start(workLimits.sweepIntervalMs);
	}

	async close(): Promise<void> {
		// A sweep may wait for another process, which must not delay the shutdown.
		this.#task.stop();
		await Promise.all([...this.#parts.units.values()].map(({ attempts }) => attempts.close()));
	}

	async #sweep(): Promise<void> {
		const { units, host, telemetry } = this.#parts;
		for (const [service, { database, expiry, hooks }] of units) {
			const nowMs = expiry.nowMs();
			if (host.clock.wallMs() - nowMs > databaseLimits.clockJumpMs) {
				telemetry.log('warn', 'the clock has jumped forward by more than a day', { service });
			}
			try {
				await database.transaction(async (session) =>
					sweepAttempts(session, nowMs - workLimits.crashRetentionMs),
				);
				let fromMs: number | undefined = Number.MIN_SAFE_INTEGER;
				while (fromMs !== undefined && this.#task.isActive) {
					fromMs = await sweepRecords(database, { fromMs, nowMs }, (holders) =>
						hooks.livingHolders(holders),
					);
				}
			} catch (error) {
				const fields = { service, error: String(error) };
				telemetry.log('warn', 'expired idempotency records could not be deleted', fields);
			}
		}
	}
}
