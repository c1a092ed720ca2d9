import type { Administrations } from '../../admin/administer.ts';
import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import { lastingAddress } from '../../context/identity.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import type { LaneOptions } from '../../contract/definition.ts';
import { withSchema } from '../../database/migrations/current-schema.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { imported } from '../../host/lazy-import.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import { StoredCommands } from '../../service/stored-commands.ts';
import type { Feature } from '../../service/uses.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import type { AdministeredLanes } from './admin/lane-administration.ts';
import { commandsOf, laneOptionsOf } from './model/lane-overrides.ts';
import type { Schedule } from './model/schedule.ts';
import { schedulesOf } from './model/schedules-of.ts';
import { StoredTimings } from './model/stored-timings.ts';
import { JobCount } from './runner/count.ts';
import type { JobDispatcher, JobDispatcherParts } from './runner/dispatcher.ts';
import { Enqueuer } from './runner/enqueuer.ts';
import { QueueClock } from './runner/queue-clock.ts';
import { jobsMigrations } from './store/migrations.ts';
import { hasJobs } from './store/queue.ts';
import { jobsSchema } from './store/schema.ts';
import { findUnreadable } from './store/stored-jobs.ts';

/** The jobs of one service. */
interface Queue extends JobDispatcherParts {
	/** The addresses of the commands that the service can enqueue. */
	readonly needed: ReadonlySet<string>;
	/** Those and its own. */
	readonly all: readonly Operation[];
	readonly schedules: Map<string, Schedule>;
	dispatcher: JobDispatcher | undefined;
}

/** The jobs feature: `t.enqueue`, `t.cancelJob` and `schedules`. */
export const jobs: Feature = feature({
	name: 'jobs',
	migrations: withSchema(jobsSchema, jobsMigrations),
	create: (parts) => new Jobs(parts),
});

class Jobs implements FeatureInstance {
	readonly #parts: FeatureParts;
	readonly #queues = new Map<string, Queue>();

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		for (const service of parts.services) {
			const unit = parts.units.get(service.contract.name);
			if (unit !== undefined) this.#queues.set(service.contract.name, this.#open(service, unit));
		}
	}

	implemented(service: Service, implementation: AnyImplementation): void {
		const queue = this.#queues.get(service.contract.name);
		for (const schedule of schedulesOf(service, implementation)) {
			queue?.schedules.set(schedule.id, schedule);
		}
	}

	async admin(): Promise<Administrations> {
		const [{ administerJobs }, { administerLanes }, queues] = await Promise.all([
			import('./admin/administration.ts'),
			import('./admin/lane-administration.ts'),
			this.#administered(),
		]);
		return [administerJobs(queues), administerLanes(queues)];
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedJobs } = await import('./admin/administration.ts');
		return failedJobs(await this.#administered());
	}

	async #administered(): Promise<ReadonlyMap<string, AdministeredLanes>> {
		const { clock } = this.#parts.host;
		const { JobDispatcher } = await import('./runner/dispatcher.ts');
		const queues = [...this.#queues].map(([service, queue]) => {
			const { database, needed, schedules, optionsOf } = queue;
			const dispatcher = (): JobDispatcher => {
				queue.dispatcher ??= new JobDispatcher(queue);
				return queue.dispatcher;
			};
			const scheduled = [...schedules.values()].map(({ operation }) => operation);
			const commands = queue.all.filter(
				({ address }) => needed.has(address) || scheduled.includes(lastingAddress(address)),
			);
			const wake = () => dispatcher().wakeAll();
			const awaitPause = () => dispatcher().awaitPause();
			return [service, { database, clock, wake, commands, optionsOf, awaitPause }] as const;
		});
		return new Map(queues);
	}

	async start(): Promise<void> {
		for (const [service, queue] of this.#queues) await this.#checkJobs(service, queue);
		for (const queue of this.#queues.values()) {
			const { schedules, needed, database } = queue;
			if (needed.size + schedules.size === 0 && !(await database.snapshot(hasJobs))) continue;
			const { clock } = this.#parts.host;
			const { JobDispatcher } = await imported(clock, import('./runner/dispatcher.ts'));
			queue.dispatcher ??= new JobDispatcher(queue);
			queue.dispatcher.start();
		}
	}

	async drain(): Promise<void> {
		for (const { dispatcher } of this.#queues.values()) dispatcher?.drain();
	}

	async close(): Promise<void> {
		const queues = [...this.#queues.values()];
		await Promise.all(
			queues.flatMap(({ dispatcher, count }) => [dispatcher?.close(), count.close()]),
		);
	}

	/**
	 * Fails at startup on jobs that could only fail. On a shared database another instance may run a version
	 * that can call them, during an update for example: then it only logs a warning.
	 */
	async #checkJobs(service: string, { database, commands }: Queue): Promise<void> {
		const reason = await database.snapshot((session) => findUnreadable(session, service, commands));
		if (reason === undefined) return;
		if (database.kind === 'embedded') throw new FlotillaError('FLOTILLA_JOB_UNREADABLE', reason);
		this.#parts.telemetry.log('warn', reason, { service });
	}

	#open(service: Service, unit: UnitOfWork): Queue {
		const { app, host, telemetry, peers, limits, calls, lanes = {} } = this.#parts;
		const { contract, needs } = service;
		const { database, attempts } = unit;
		const needed = new Set(commandsOf(Object.values(needs)).map(({ address }) => address));
		const contracts = [contract, ...Object.values(needs)];
		const all = new Map(commandsOf(contracts).map((command) => [command.address, command]));
		const commands = new StoredCommands(app, contracts);
		const optionsOf = (operation: string): LaneOptions => {
			const command = commands.newest(operation);
			// Another version has enqueued it, and its calls can only fail here.
			return command === undefined ? { concurrency: 1 } : laneOptionsOf(command, lanes);
		};
		const queue: Queue = {
			sender: contract.name,
			instance: peers.instance,
			commands,
			needed,
			all: [...all.values()],
			optionsOf,
			schedules: new Map(),
			timings: new StoredTimings(),
			count: new JobCount({ database, clock: host.clock, telemetry, limits }),
			queueClock: new QueueClock(database, host.clock, telemetry),
			dispatcher: undefined,
			database,
			attempts,
			fence: unit.fence,
			calls,
			host,
			telemetry,
			limits,
		};
		if (needed.size > 0)
			unit.join(new Enqueuer({ ...queue, service, dispatcher: () => queue.dispatcher }));
		return queue;
	}
}
