import type { Logger } from '../../call/logger.ts';
import { sharedNow } from '../../database/shared-clock.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';
import type { Gauge } from '../../telemetry/series.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { sagaLimits } from './limits.ts';
import { countSagas, deleteEndedSagas, type SagasCounted } from './saga-store.ts';

const states = ['running', 'compensating', 'retrying', 'failed'] as const;

export interface SagaCountParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly telemetry: Telemetry;
	/** The commands of this version, by address. */
	readonly commands: ReadonlyMap<string, unknown>;
	readonly log: Logger;
	readonly limits: Limits;
}

/** Counts the sagas of a service at intervals, and deletes those that ended long ago. */
export class SagaCount {
	readonly #parts: SagaCountParts;
	readonly #gauges: ReadonlyMap<string, Gauge>;
	readonly #missing = new Set<string>();
	#countedMs = Number.NEGATIVE_INFINITY;
	#isFull = false;

	constructor(parts: SagaCountParts) {
		const { database, telemetry } = parts;
		this.#parts = parts;
		this.#gauges = new Map(
			states.map((state) => [
				state,
				telemetry.metrics.gauge('flotilla.sagas', 'Sagas of a service that have not ended.', {
					'rpc.service': database.name,
					state,
				}),
			]),
		);
	}

	/** Whether the service has as many sagas as it may. */
	get isFull(): boolean {
		return this.#isFull;
	}

	/** Counts the sagas, unless that was done a moment ago. */
	async refresh(): Promise<void> {
		const { database, clock, limits } = this.#parts;
		const sinceMs = clock.monotonicMs() - this.#countedMs;
		if (sinceMs < sagaLimits.countIntervalMs) return;
		this.#countedMs = clock.monotonicMs();
		const counts = await database.snapshot(countSagas, 'read-committed');
		for (const [state, gauge] of this.#gauges) {
			gauge.value = sumOf(counts.filter((count) => count.state === state));
		}
		this.#isFull = sumOf(counts) >= limits.pendingSagas;
		for (const { operation } of counts) this.#check(operation);
		const now = sharedNow(database, clock);
		await database.transaction(
			(session) => deleteEndedSagas(session, now, limits.sagaRetentionMs),
			'read-committed',
		);
	}

	/** Warns once of sagas that wait for another version of the service. */
	#check(operation: string): void {
		if (this.#parts.commands.has(operation) || this.#missing.has(operation)) return;
		this.#missing.add(operation);
		this.#parts.log.warn('sagas wait for a version that has their command', { operation });
	}
}

function sumOf(counts: readonly SagasCounted[]): number {
	return counts.reduce((sum, { sagas }) => sum + sagas, 0);
}
