import type { Logger } from '../../../call/logger.ts';
import { separateReads } from '../../../database/session/single-statement.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { Gauge } from '../../../telemetry/series.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { sagaLimits } from '../limits.ts';
import { type Counted, countSagas } from '../store/status.ts';

const states = ['running', 'compensating', 'retrying', 'failed'] as const;

export interface SagaCountParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly telemetry: Telemetry;
	/** The commands of this version, by address. */
	readonly commands: ReadonlyMap<string, unknown>;
	readonly log: Logger;
}

/** Counts the sagas of a service at intervals. The more of them sleep, the less often those are counted. */
export class SagaCount {
	/** The sagas that have started and not ended, at the last count. */
	unfinished = 0;
	/** The ids that have signals and no saga yet. */
	expected = 0;
	readonly #parts: SagaCountParts;
	readonly #gauges: ReadonlyMap<string, Gauge>;
	readonly #missing = new Set<string>();
	#countedMs = Number.NEGATIVE_INFINITY;
	#asleep: readonly Counted[] = [];
	#asleepCountedMs = Number.NEGATIVE_INFINITY;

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

	/** Counts the sagas, unless that was done a moment ago. Returns whether it did. */
	async refresh(): Promise<boolean> {
		const { database, clock } = this.#parts;
		const nowMs = clock.monotonicMs();
		if (nowMs - this.#countedMs < sagaLimits.countIntervalMs) return false;
		this.#countedMs = nowMs;
		const countsAll = nowMs - this.#asleepCountedMs >= sumOf(this.#asleep);
		const session = separateReads(database);
		const [awake, asleep] = await Promise.all([
			countSagas(session, 'awake'),
			countsAll ? countSagas(session, 'asleep') : this.#asleep,
		]);
		this.#asleep = asleep;
		if (countsAll) this.#asleepCountedMs = nowMs;
		this.#show([...awake, ...asleep]);
		return true;
	}

	/** Takes the place of a count when the service is known to have no sagas. */
	clear(): void {
		this.#countedMs = this.#parts.clock.monotonicMs();
		this.#asleep = [];
		this.#show([]);
	}

	#show(counts: readonly Counted[]): void {
		for (const [state, gauge] of this.#gauges) {
			gauge.value = sumOf(counts.filter((count) => count.state === state));
		}
		this.expected = sumOf(counts.filter(({ state }) => state === 'expected'));
		this.unfinished = sumOf(counts) - this.expected;
		for (const { operation, state } of counts) if (state !== 'expected') this.#check(operation);
	}

	/** Warns once of sagas that wait for another version of the service. */
	#check(operation: string): void {
		if (this.#parts.commands.has(operation) || this.#missing.has(operation)) return;
		this.#missing.add(operation);
		this.#parts.log.warn('sagas wait for a version that has their command', { operation });
	}
}

function sumOf(counts: readonly Counted[]): number {
	return counts.reduce((sum, { sagas }) => sum + sagas, 0);
}
