import { databaseLimits } from '../../database/limits.ts';
import { portabilityProblem } from '../../database/statements/portable-sql.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { FeatureParts } from '../../service/feature.ts';
import { loggerOf } from '../../service/running-service.ts';
import type { Service } from '../../service/service.ts';
import { requireDatabase } from '../../work/calling-context.ts';
import { FollowedLog } from '../event-streaming/followed-log.ts';
import { logName } from '../events/model/token.ts';
import type { ProjectionProgress } from './admin-contract.ts';
import { type Projection, projectionsOf } from './definition.ts';
import { GenerationStore } from './generation-store.ts';
import { isBeingReplaced } from './generations.ts';
import { throwInvalidProjection } from './invalid-projection.ts';
import { projectionLimits } from './limits.ts';
import { PacedLog } from './paced-log.ts';
import { progressOf } from './progress.ts';
import { ProjectionMoves } from './projection-moves.ts';
import { ProjectionReads } from './projection-reads.ts';
import { Projector } from './projector.ts';
import type { ProjectionRuntime, Source } from './runtime.ts';

/** Notifies the other instances that an operator has changed the generations. */
const reloadMessage = 'view rebuilds';

/** The projections of one service in this process. */
export class ServiceProjections {
	readonly store: GenerationStore;
	readonly #projections: readonly Projection[];
	readonly #moves: ProjectionMoves;
	readonly #logs: () => ReadonlySet<PacedLog>;
	/** The newest version of each projection. Older ones only keep their tables up to date. */
	readonly #runtimes: readonly ProjectionRuntime[];
	readonly #projectors: readonly Projector[];
	readonly #sweeper: BackgroundTask;
	#isClosed = false;

	/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID` */
	constructor(service: Service, parts: FeatureParts) {
		const { host, telemetry, units, peers, limits } = parts;
		const { contract } = service;
		const projections = projectionsOf(service);
		if ((service.database?.dialect ?? 'portable') === 'portable')
			projections.forEach(checkPortable);
		const unit = requireDatabase(units.get(contract.name), contract.name);
		const store = new GenerationStore(unit.database, host.clock);
		const sourced = withSources(service, parts);
		const logs = () => new Set(sourced.flatMap(({ sources }) => sources.map(({ paced }) => paced)));
		const moves = new ProjectionMoves(unit, host.clock, () => {
			for (const log of logs()) log.hurry();
		});
		const shared = {
			store,
			attempts: unit.attempts,
			handles: unit.handles,
			host,
			telemetry,
			moves,
			limits,
			logger: loggerOf(telemetry, contract.name),
		};
		const runtimes = sourced.map((one) => ({ ...one, ...shared }));
		const newest = runtimes.filter(
			({ projection: own }) =>
				!projections.some(({ name, version }) => name === own.name && version > own.version),
		);
		const stalled = (runtime: ProjectionRuntime): void =>
			this.#projectors[runtimes.indexOf(runtime)]?.standIn();
		const reads = new ProjectionReads({
			runtimes: newest,
			store,
			moves,
			stalled,
			clock: host.clock,
			limits,
		});
		unit.hooks.add({ snapshot: (work, request) => reads.snapshot(work, request) });
		unit.database.onNotify((message) => {
			if (message === reloadMessage) this.#reload();
		});
		unit.database.continuity?.onBreak(() => this.#reload());
		this.#projections = projections;
		this.store = store;
		this.#moves = moves;
		this.#logs = logs;
		this.#runtimes = newest;
		this.#projectors = runtimes.map((runtime) => new Projector(runtime, peers.instance));
		this.#sweeper = new BackgroundTask({
			clock: host.clock,
			intervalMs: projectionLimits.replacedTablesRetentionMs,
			run: () => store.sweep(projections),
			onError: (error) => {
				const fields = { service: contract.name, error: String(error) };
				telemetry.log('warn', 'old tables of projections could not be dropped', fields);
			},
		});
	}

	async start(): Promise<void> {
		await this.store.open(this.#projections);
		for (const projector of this.#projectors) projector.start();
		this.#sweeper.start();
	}

	/** Waits until each projection that another version has built is built again, so that a rolling deploy keeps its instances so long. */
	async ready(): Promise<void> {
		if (this.store.database.kind === 'embedded') return;
		using moved = this.#moves.watch();
		while (!this.#isClosed) {
			const all = await this.store.list().catch(() => undefined);
			if (all && !this.#projections.some((one) => isBeingReplaced(all, one))) return;
			await moved.idle(databaseLimits.pollIntervalMs);
		}
		throw new FlotillaError(
			'FLOTILLA_UNAVAILABLE',
			'This process stopped before its projections were built.',
		);
	}

	async progress(): Promise<readonly ProjectionProgress[]> {
		const all = (await this.store.list()).filter(({ state }) => state !== 'retired');
		const progressOfAll = (runtime: ProjectionRuntime) =>
			all
				.filter((one) => one.projection === runtime.projection.name)
				.map((one) => progressOf(runtime, one));
		return Promise.all(this.#runtimes.flatMap(progressOfAll));
	}

	/** Begins to build a projection again. @returns The new generation; none if the service has no such projection. */
	async rebuild(
		wanted: string,
	): Promise<readonly Pick<ProjectionProgress, 'projection' | 'generation'>[]> {
		const projection = this.#runtimes
			.map((one) => one.projection)
			.find(({ name }) => name === wanted);
		if (projection === undefined) return [];
		const { number } = await this.store.rebuild(projection);
		this.reloadEverywhere();
		return [{ projection: projection.name, generation: number }];
	}

	/** Makes every instance read the generations again, after an operator has changed them. */
	reloadEverywhere(): void {
		this.#reload();
		this.store.database.notify(reloadMessage);
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#moves.wake();
		for (const log of this.#logs()) log.close();
		await Promise.all([
			this.#sweeper.close(),
			...this.#projectors.map((projector) => projector.close()),
		]);
	}

	#reload(): void {
		for (const projector of this.#projectors) projector.reload();
	}
}

/** Finds the logs of each projection. Projections of one log share its long poll and its pages. */
function withSources(
	service: Service,
	{ peers, host: { clock }, limits }: FeatureParts,
): readonly Pick<ProjectionRuntime, 'projection' | 'sources'>[] {
	const { contract, needs } = service;
	const projections = projectionsOf(service);
	const handled = new Set(projections.flatMap(({ handlers }) => [...handlers.keys()]));
	const logs = [contract, ...Object.values(needs)].map((emitter) => {
		const log = new FollowedLog({ reader: contract.name, emitter, peers, clock });
		const events = [...handled].filter((address) =>
			address.startsWith(`${emitter.name}@${emitter.version}/`),
		);
		const paced = new Map<number, PacedLog>();
		const pacedOf = (shard: number): PacedLog =>
			paced.getOrInsertComputed(
				shard,
				() =>
					new PacedLog({
						log: log.ofShard(shard),
						events,
						clock,
						intervalMs: limits.projectionIntervalMs,
					}),
			);
		return { emitter, log, pacedOf };
	});
	return projections.map((projection, place) => {
		const reject = (reason: string): never =>
			throwInvalidProjection(projection.name, `'${contract.name}' ${reason}`);
		if (
			projections.findIndex(
				({ name, version }) => name === projection.name && version === projection.version,
			) < place
		)
			reject('lists it twice');
		const types = [...projection.handlers.values()].map(({ type }) => type);
		const sources: Source[] = [];
		for (const [name, own] of Map.groupBy(types, (type) => type.service)) {
			const { log, pacedOf } =
				logs.find(
					({ emitter }) =>
						emitter.name === name && own.every(({ version }) => version === emitter.version),
				) ?? reject(`lacks ${name}@${own[0]?.version} in its needs`);
			const events = own.map(({ address }) => address);
			const addNew = (): void => {
				for (const shard of log.shards) {
					const source = {
						name: logName(name, shard),
						log: log.ofShard(shard),
						paced: pacedOf(shard),
						events,
					};
					if (!sources.some((known) => known.name === source.name)) sources.push(source);
				}
			};
			addNew();
			log.onShards(addNew);
		}
		return { projection, sources };
	});
}

function checkPortable({ name, layout }: Projection): void {
	for (const [table, { columns }] of Object.entries(layout)) {
		const problem = portabilityProblem(columns);
		if (problem !== undefined) throwInvalidProjection(name, `in its table '${table}', ${problem}`);
	}
}
