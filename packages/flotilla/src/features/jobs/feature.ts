import type { Administration } from '../../admin/administer.ts';
import type { AdministeredQueue } from '../../admin/administered-queue.ts';
import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import { readOrigin } from '../../context/origin.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import type { Contract } from '../../contract/contract.ts';
import { isDeclaredError } from '../../contract/declared-error.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database } from '../../host/database.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import type { AttemptLog } from '../../work/attempt-log.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { Enqueuer, jobsMessage } from './enqueuer.ts';
import type { Job, Outcome } from './job.ts';
import { JobCount } from './job-count.ts';
import { JobDispatcher } from './job-dispatcher.ts';
import { hasJobs } from './job-store.ts';
import { jobsMigrations } from './migration.ts';
import { isScheduled, type Schedule } from './schedule.ts';
import { schedulesOf } from './schedules-of.ts';
import { findUnreadable } from './stored-jobs.ts';

/** The jobs of one service. */
interface Queue {
	/** The commands that jobs may call, by address. */
	readonly commands: ReadonlyMap<string, Operation>;
	readonly schedules: Map<string, Schedule>;
	/** Whether the service needs others that have commands. */
	readonly canEnqueue: boolean;
	readonly database: Database;
	readonly dispatcher: JobDispatcher;
}

/** The jobs feature: `t.enqueue` and `schedules`. */
export const jobs: Feature = feature({
	name: 'jobs',
	migrations: jobsMigrations,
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

	async admin(): Promise<Administration> {
		const { administerJobs } = await import('./administration.ts');
		return administerJobs(this.#administered());
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedJobs } = await import('./administration.ts');
		return failedJobs(this.#administered());
	}

	#administered(): ReadonlyMap<string, AdministeredQueue> {
		const { clock } = this.#parts.host;
		const queues = [...this.#queues].map(([service, { database, dispatcher }]) => {
			const wake = (): void => {
				dispatcher.wake();
				database.notify(jobsMessage);
			};
			return [service, { database, clock, wake }] as const;
		});
		return new Map(queues);
	}

	async start(): Promise<void> {
		for (const [service, queue] of this.#queues) await this.#checkJobs(service, queue);
		for (const { schedules, canEnqueue, database, dispatcher } of this.#queues.values()) {
			const isNeeded = canEnqueue || schedules.size > 0 || (await database.snapshot(hasJobs));
			if (isNeeded) dispatcher.start();
		}
	}

	async drain(): Promise<void> {
		for (const { dispatcher } of this.#queues.values()) dispatcher.drain();
	}

	async close(): Promise<void> {
		await Promise.all([...this.#queues.values()].map(({ dispatcher }) => dispatcher.close()));
	}

	/**
	 * Fails at startup on jobs that could only fail. On a shared database another instance may run a version
	 * that can call them, during an update for example: then it only logs a warning.
	 */
	async #checkJobs(service: string, { database, commands }: Queue): Promise<void> {
		const reason = await database.snapshot((session) => findUnreadable(session, service, commands));
		if (reason === undefined) return;
		if (!database.shared) throw new FlotillaError('FLOTILLA_JOB_UNREADABLE', reason);
		this.#parts.telemetry.log('warn', reason, { service });
	}

	#open(service: Service, unit: UnitOfWork): Queue {
		const { host, telemetry, peers, limits } = this.#parts;
		const { contract, needs } = service;
		const { database } = unit;
		const commandsOf = (contracts: readonly Contract[]): ReadonlyMap<string, Operation> =>
			new Map(
				contracts
					.flatMap(({ operations }) => [...operations.values()])
					.filter(({ kind }) => kind === 'command')
					.map((command) => [command.address, command]),
			);
		const canEnqueue = commandsOf(Object.values(needs)).size > 0;
		const commands = commandsOf([contract, ...Object.values(needs)]);
		const schedules = new Map<string, Schedule>();
		const count = new JobCount({ database, clock: host.clock, telemetry, limits });
		const dispatcher = new JobDispatcher({
			database,
			count,
			schedules,
			host,
			telemetry,
			instance: peers.instance,
			limits,
			paceOf: (operation) => {
				const { concurrency = Math.ceil(limits.jobConcurrency / 2), perSecond } = commands.get(
					operation,
				) ?? { concurrency: 1, perSecond: undefined };
				return { concurrency, perSecond };
			},
			call: (job, mayHaveRun) =>
				this.#call(contract.name, job, mayHaveRun ? unit.attempts : undefined),
		});
		const wake = (): void => dispatcher.wake();
		if (canEnqueue) unit.join(new Enqueuer({ service, database, count, host, wake, limits }));
		return { commands, schedules, canEnqueue, database, dispatcher };
	}

	/** Calls the command of a job, for the principal of its sender. */
	async #call(sender: string, job: Job, attempts: AttemptLog | undefined): Promise<Outcome> {
		const { trace, principal } = readOrigin(job.context);
		const { idempotencyKey, priority, schemaVersion } = job;
		const options = {
			idempotencyKey,
			principal,
			trace,
			schemaVersion,
			remote: { peer: sender, depth: 0, priority, isJob: true },
		};
		try {
			const command = this.#commandOf(sender, job);
			const input = job.input === '' ? undefined : JSON.parse(job.input);
			const call = () => this.#parts.calls.invoke(command, input, options);
			// A job belongs to no call, not even to the one whose commit has woken the dispatcher.
			const attempt = () => this.#parts.host.clock.detach(call);
			await (attempts?.run(`the job ${job.id}`, attempt, { request: job.operation }) ?? attempt());
			return 'completed';
		} catch (error) {
			const isRejected = isDeclaredError(error) && error.operation === job.operation;
			if (!isRejected) this.#parts.host.onHandlerError?.(`the job ${job.operation}`, error);
			const reason = isRejected ? `${error.code} ${JSON.stringify(error.data)}` : error;
			return { error: errorText(reason), cause: error, isRejected };
		}
	}

	/** The command of a job, which another version of the service may have sent. */
	#commandOf(sender: string, job: Job): Operation {
		const queue = this.#queues.get(sender);
		const command = queue?.commands.get(job.operation);
		const isKnown = !isScheduled(job) || queue?.schedules.has(job.id);
		if (command !== undefined && isKnown) return command;
		const what = isScheduled(job)
			? `has no schedule '${job.id}'`
			: `does not need ${job.operation}`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', `This version of '${sender}' ${what}.`);
	}
}
