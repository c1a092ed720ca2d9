import { type Lease, onDemandLease } from '../../database/leases/lease.ts';
import { databaseLimits } from '../../database/limits.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Gauge } from '../../telemetry/series.ts';
import { eventLimits } from '../events/limits.ts';
import { isSameMark, type Mark } from '../events/model/epochs.ts';
import { GenerationWriter } from './generation-writer.ts';
import { hasReached, maintained } from './generations.ts';
import { projectionLimits } from './limits.ts';
import type { ProjectionRuntime, Source } from './runtime.ts';
import { upcastingOf } from './stored-definition.ts';

/**
 * Keeps one version of a projection up to date. Each round gives a batch to the live generation and then one to the
 * generation that builds, so the second catches up with the first however fast events come.
 *
 * Instances that share a database elect one of them for each version, while it has events to apply. That only saves
 * work: the cursor decides whose batch commits.
 */
export class Projector {
	readonly #runtime: ProjectionRuntime;
	readonly #lease: Lease | undefined;
	/** Has no lease itself, because an instance may stand in for the holder. */
	readonly #task: BackgroundTask;
	readonly #watched = new Set<Source>();
	/** When each log was last asked to keep its events, on the monotonic clock. */
	readonly #heldAtMs = new Map<Source, number>();
	readonly #lagGauges = new Map<Source, LagGauges>();
	#writers: readonly GenerationWriter[] = [];
	#loadedAtMs = Number.NEGATIVE_INFINITY;
	/** Until when it works without the lease, on the monotonic clock. */
	#standsInUntilMs = Number.NEGATIVE_INFINITY;
	/** Whether the lease is free, or held by this instance. */
	#isEligible = false;

	/** @param instance The name of this instance. */
	constructor(runtime: ProjectionRuntime, instance: string) {
		const { store, host, projection, logger } = runtime;
		const { name, version } = projection;
		this.#runtime = runtime;
		for (const source of runtime.sources) this.#lagGauges.set(source, lagGaugesOf(runtime, source));
		const upcasting = upcastingOf(projection.definition);
		// The stored name of the lease must not change.
		this.#lease = onDemandLease(
			`view ${name}@${version}${upcasting && `+${upcasting}`}`,
			{ database: store.database, host, instance, limits: runtime.limits },
			() => this.#isEligible && this.#dueInMs < Number.POSITIVE_INFINITY,
		);
		this.#task = new BackgroundTask({
			clock: host.clock,
			intervalMs: projectionLimits.rebuildPollIntervalMs,
			run: () => this.#run(),
			retryDelayMs: databaseLimits.pollIntervalMs,
			onError: (error) => {
				logger.warn('a projection could not be updated', {
					projection: name,
					error: String(error),
				});
				this.#loadedAtMs = Number.NEGATIVE_INFINITY;
			},
		});
	}

	start(): void {
		this.#lease?.start((isEligible) => {
			this.#isEligible = isEligible;
			this.reload();
		});
		this.#task.start();
	}

	/** Called when the generations may have changed. */
	reload(): void {
		this.#loadedAtMs = Number.NEGATIVE_INFINITY;
		this.#task.wake();
	}

	/** Works without the lease for as long as a lease lasts, because its holder seems to have stopped. */
	standIn(): void {
		if (this.#isInCharge) return;
		this.#runtime.host.onState?.('projection.stand-in');
		this.#standsInUntilMs = this.#runtime.host.clock.monotonicMs() + this.#runtime.limits.leaseMs;
		this.reload();
	}

	get #isInCharge(): boolean {
		return this.#lease === undefined || this.#isEligible || this.#standsIn;
	}

	get #standsIn(): boolean {
		return this.#runtime.host.clock.monotonicMs() < this.#standsInUntilMs;
	}

	/** The time until the next batch is due; `Infinity` when there is none. */
	get #dueInMs(): number {
		const { sources } = this.#runtime;
		return Math.min(
			...this.#writers.flatMap((writer) => sources.map((source) => writer.dueInMs(source))),
		);
	}

	/** Waits for the batch in progress. */
	async close(): Promise<void> {
		await this.#task.close();
		await this.#lease?.close();
	}

	async #run(): Promise<void> {
		if (this.#isInCharge) await this.#round();
		else this.#writers = [];
		this.#measure();
		const delayMs = this.#dueInMs;
		if (delayMs > 0) this.#task.wakeIn(Math.ceil(delayMs));
		else this.#task.wake();
	}

	async #round(): Promise<void> {
		const { sources, host } = this.#runtime;
		if (host.clock.monotonicMs() - this.#loadedAtMs >= projectionLimits.rebuildPollIntervalMs)
			await this.#load();
		await this.#rebuildAsFault();
		for (const source of sources) this.#watch(source);
		const heads = Object.fromEntries(
			sources.map(({ name, paced }) => [name, paced.head ?? Number.POSITIVE_INFINITY]),
		);

		const ordered = host.faults?.reversesLogs?.() ? sources.toReversed() : sources;
		for (const writer of this.#writers) {
			for (const source of ordered) {
				if (await writer.checkCursor(source)) return this.reload();
				if (writer.dueInMs(source) <= 0) {
					if (!(await this.#claim())) return;
					if (!(await writer.step(source))) this.reload();
				}
			}
			const { state, cursors } = writer.generation;
			if (state === 'building' && hasReached(cursors, heads)) await this.#switchTo(writer);
		}
	}

	/** Takes the lease for a batch. Returns whether this instance may apply it. */
	async #claim(): Promise<boolean> {
		if (this.#isEligible) await this.#lease?.claim();
		return this.#isInCharge;
	}

	async #rebuildAsFault(): Promise<void> {
		const { store, projection, host } = this.#runtime;
		const isSettled = this.#writers.every(({ generation }) => generation.state === 'live');
		if (!isSettled || host.faults?.strikes('point.projection-rebuilt') !== true) return;
		await store.rebuild(projection);
		await this.#load();
	}

	async #load(): Promise<void> {
		const { store, projection, host, sources } = this.#runtime;
		this.#loadedAtMs = host.clock.monotonicMs();
		if (this.#writers.length === 0) for (const { paced } of sources) paced.refresh();
		this.#writers = maintained(await store.list(), projection).map((generation) => {
			const known = this.#writers.find((one) => one.generation.number === generation.number);
			known?.reloaded(generation);
			return known ?? new GenerationWriter(this.#runtime, generation);
		});
		if (this.#writers.length > 0) return;
		// This process was stalled for so long that another version has dropped its tables.
		await store.open([projection]);
		this.reload();
	}

	async #switchTo({ generation }: GenerationWriter): Promise<void> {
		const { store, logger, moves, host } = this.#runtime;
		this.#loadedAtMs = Number.NEGATIVE_INFINITY;
		if (!(await store.switchTo(generation))) return;
		const { projection, version, positionsRead: positions } = generation;
		logger.info('a projection was built', { projection, version, positions });
		if (this.#writers.length > 1) host.onState?.('projection.rebuilt');
		moves.switched();
		this.#task.wake();
	}

	/** Wakes the loop when a log has grown. A log that is unavailable does not delay the others. */
	#watch(source: Source): void {
		if (this.#watched.has(source)) return;
		this.#watched.add(source);
		const { paced } = source;
		const head = paced.headMark;
		// Projections share a log, so another one may hear of a new head in the meantime.
		void this.#hold(source)
			.then(() => (isUnchanged(paced.headMark, head) ? paced.changed() : undefined))
			.then(() => {
				this.#watched.delete(source);
				this.#task.wake();
			});
	}

	async #hold(source: Source): Promise<void> {
		const nowMs = this.#runtime.host.clock.monotonicMs();
		const heldAtMs = this.#heldAtMs.get(source) ?? Number.NEGATIVE_INFINITY;
		if (nowMs - heldAtMs < eventLimits.subscriptionRenewIntervalMs) return;
		try {
			await source.log.hold(this.#runtime.projection.name);
			this.#heldAtMs.set(source, nowMs);
		} catch {
			// The next round tries again.
		}
	}

	#measure(): void {
		for (const source of this.#runtime.sources) {
			const gauges = this.#lagGauges.getOrInsertComputed(source, () =>
				lagGaugesOf(this.#runtime, source),
			);
			const { positions = 0, seconds = 0 } = this.#writers[0]?.lag(source) ?? {};
			gauges.positions.value = positions;
			gauges.seconds.value = seconds;
		}
	}
}

function isUnchanged(head: Mark | undefined, known: Mark | undefined): boolean {
	return head === undefined || known === undefined ? head === known : isSameMark(head, known);
}

/** How far a projection is behind one log. */
interface LagGauges {
	readonly positions: Gauge;
	readonly seconds: Gauge;
}

function lagGaugesOf(
	{ store, projection, telemetry }: ProjectionRuntime,
	source: Source,
): LagGauges {
	const labels = {
		service: store.database.name,
		projection: `${projection.name}@${projection.version}`,
		emitter: source.name,
	};
	const gauge = (name: string, help: string) => telemetry.metrics.gauge(name, help, labels);
	return {
		positions: gauge(
			'flotilla.projection.lag_positions',
			'Positions of a log that a projection has yet to read.',
		),
		seconds: gauge('flotilla.projection.lag[s]', 'The age of the event at its cursor.'),
	};
}
