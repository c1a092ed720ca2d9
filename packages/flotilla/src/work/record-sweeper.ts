import type { Migration } from '../database/migration.ts';
import type { Timer } from '../host/clock.ts';
import type { Host } from '../host/host.ts';
import { limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { Peers } from '../transport/discovery/peers.ts';
import { idempotencyMigrations, sweepRecords } from './idempotency-store.ts';
import { sweepSagaRecords } from './saga-records.ts';
import type { UnitOfWork } from './unit-of-work.ts';

export interface RecordSweeperParts {
	/** The transactions by name of the service. */
	readonly units: ReadonlyMap<string, UnitOfWork>;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly peers: Pick<Peers, 'ask'>;
}

/** Deletes the expired idempotency records of all services. */
export class RecordSweeper {
	readonly migrations: readonly Migration[] = idempotencyMigrations;
	readonly #parts: RecordSweeperParts;
	#timer: Timer | undefined;
	#closed = false;

	constructor(parts: RecordSweeperParts) {
		this.#parts = parts;
	}

	async start(): Promise<void> {
		this.#schedule();
	}

	async close(): Promise<void> {
		this.#closed = true;
		this.#timer?.cancel();
	}

	#schedule(): void {
		if (this.#closed) return;
		this.#timer = this.#parts.host.clock.setTimer(limits.recordsSweepEveryMs, () => {
			void this.#sweep().finally(() => this.#schedule());
		});
		this.#timer.keepAlive(false);
	}

	async #sweep(): Promise<void> {
		const { units, host, telemetry, peers } = this.#parts;
		for (const [service, { database, expiry }] of units) {
			const nowMs = expiry.nowMs();
			if (host.clock.wallMs() - nowMs > limits.clockJumpMs) {
				telemetry.log('warn', 'the clock has jumped forward by more than a day', { service });
			}
			try {
				let swept: number;
				do {
					swept = await database.transaction((session) => sweepRecords(session, nowMs));
				} while (swept === limits.recordsSweptAtOnce && !this.#closed);
				do {
					swept = await sweepSagaRecords(database, nowMs, peers);
				} while (swept === limits.recordsSweptAtOnce && !this.#closed);
			} catch (error) {
				const fields = { service, error: String(error) };
				telemetry.log('warn', 'expired idempotency records could not be deleted', fields);
			}
		}
	}
}
