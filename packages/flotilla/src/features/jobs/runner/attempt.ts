import { reportFailure } from '../../../admin/failed-work.ts';
import type { Supervisor } from '../../../call/supervisor.ts';
import { Cancellation } from '../../../context/cancellation.ts';
import { addressIn, lastingAddress } from '../../../context/identity.ts';
import { readOrigin, tenantOf } from '../../../context/origin.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { isDeclaredError } from '../../../contract/declared-error.ts';
import type { LaneOptions } from '../../../contract/definition.ts';
import { causeTexts, errorText } from '../../../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import { homeShard } from '../../../host/registry.ts';
import type { FeatureParts } from '../../../service/feature.ts';
import type { StoredCommands } from '../../../service/stored-commands.ts';
import type { AttemptLog } from '../../../work/attempt-log.ts';
import type { TenantFence } from '../../../work/tenant-fence.ts';
import { decideAttempt, type Ending, isUndeclared } from '../model/ending.ts';
import type { Awaiting, Decision, Job, Outcome } from '../model/job.ts';
import { hasConcurrency } from '../model/lanes.ts';
import { isScheduled, isSkipped, type Schedule } from '../model/schedule.ts';
import type { StoredTimings } from '../model/stored-timings.ts';
import { problemOfZone } from '../model/timing.ts';

export interface JobAttemptParts
	extends Pick<FeatureParts, 'calls' | 'host' | 'telemetry' | 'limits'> {
	/** The name of the enqueuing service. */
	readonly sender: string;
	/** The commands that jobs may call. */
	readonly commands: StoredCommands;
	/** The schedules of the implementation, by the ids of their jobs. */
	readonly schedules: ReadonlyMap<string, Schedule>;
	readonly timings: StoredTimings;
	readonly optionsOf: (operation: string) => LaneOptions;
	readonly attempts: AttemptLog;
	/** Present in a sharded service. */
	readonly fence?: TenantFence | undefined;
}

/** One call of a job that this instance has claimed, for the principal of its sender. */
export class JobAttempt {
	readonly job: Job;
	/** The latest progress, as JSON. */
	progress: string | undefined;
	readonly #parts: JobAttemptParts;
	readonly #cancellation = new Cancellation();
	#schedule: Schedule | undefined;
	#isSagaRunning = false;

	constructor(job: Job, parts: JobAttemptParts) {
		this.job = job;
		this.progress = job.progress;
		this.#parts = parts;
	}

	/** Resolves when the handler has returned, or cannot be reached any more. Never rejects. */
	async run(onProgress: () => void): Promise<Ending> {
		const link: Supervisor = {
			lastProgress: this.progress,
			report: ({ progress, isDelegated }) => {
				this.#isSagaRunning ||= isDelegated === true;
				if (progress === undefined || progress === this.progress) return;
				this.progress = progress;
				onProgress();
			},
		};
		const decision = this.#decide(await this.#outcome(link));
		this.#report(decision);
		return { job: this.job, decision, progress: this.progress, schedule: this.#schedule };
	}

	/** Aborts the signal of the handler, because other instances may be running the job now. */
	abandon(): void {
		this.#parts.host.onState?.('job.abandoned');
		const message = `The instance of '${this.#parts.sender}' that ran the job ${this.job.id} has lost its lease, or its database server.`;
		this.#cancellation.cancel(
			new FlotillaError('FLOTILLA_UNAVAILABLE', message, { effect: 'unknown' }),
		);
	}

	async #outcome(link: Supervisor): Promise<Outcome> {
		const { job } = this;
		try {
			this.#schedule = this.#findSchedule();
			if (this.#schedule !== undefined && isSkipped(this.#schedule, job)) return 'completed';
			const { fence } = this.#parts;
			await this.#call(link, fence !== undefined && (await this.#isOfShard(fence)));
			return 'completed';
		} catch (error) {
			const isRejected =
				isDeclaredError(error) && lastingAddress(error.operation) === job.operation;
			if (!isRejected) this.#parts.host.onHandlerError?.(`the job ${this.#address}`, error);
			const reason = isRejected
				? `${error.code} ${JSON.stringify(error.data)}`
				: this.#withTrace(error);
			return { error: errorText(reason), cause: error, isRejected };
		}
	}

	/** The stack of a bug in another process is only in the log of that process. */
	#withTrace(error: unknown): unknown {
		if (!isFlotillaError(error, 'FLOTILLA_HANDLER_FAILED') || error.cause !== undefined)
			return error;
		const { trace } = readOrigin(this.job.context);
		if (trace === undefined) return error;
		return [`${error} Trace id: ${trace.traceId}`, ...causeTexts(error)].join(' Caused by: ');
	}

	/** A job of a sharded service for itself runs here, unless its tenant is on another shard. */
	async #isOfShard(fence: TenantFence): Promise<boolean> {
		if (this.job.service !== this.#parts.sender) return false;
		const tenant = tenantOf(this.job.context);
		return tenant === undefined || fence.isHere(tenant);
	}

	#call(link: Supervisor, isOfThisShard: boolean): Promise<unknown> {
		const { calls, host, sender, attempts, fence } = this.#parts;
		const { job } = this;
		const { trace, principal } = readOrigin(job.context);
		const { idempotencyKey, origin, priority, schemaVersion } = job;
		// A declared schedule runs on each shard, and the keys of all that it calls derive from its own.
		const shard = fence !== undefined && isScheduled(job) ? fence.shard : homeShard;
		const options = {
			idempotencyKey: shard === homeShard ? idempotencyKey : `${idempotencyKey} shard ${shard}`,
			origin,
			principal,
			trace,
			schemaVersion,
			supervisor: link,
			operatorRetries: job.operatorRetries,
			cancellation: this.#cancellation,
			remote: { peer: sender, depth: 0, priority, isQueued: true, isOfThisShard },
		};
		const command = this.#command();
		const input = job.input === '' ? undefined : JSON.parse(job.input);
		// A job belongs to no call, not even to the one whose commit has started it.
		const attempt = () => host.clock.detach(() => calls.invoke(command, input, options));
		this.#reportState();
		const mayHaveRun = job.attempts + job.takeovers > 0 && job.sagaSinceMs === undefined;
		return mayHaveRun
			? attempts.run(`the job ${job.id}`, attempt, { request: command.address })
			: attempt();
	}

	#reportState(): void {
		const { onState } = this.#parts.host;
		if (onState === undefined) return;
		const { attempts, takeovers } = this.job;
		if (this.#schedule === undefined) {
			onState(attempts === 0 ? 'job.started' : 'job.retried');
			if (takeovers > 0) onState('job.taken-over');
		} else {
			if (attempts > 0) onState('schedule.retried');
			if (takeovers > 0) onState('schedule.taken-over');
		}
	}

	#findSchedule(): Schedule | undefined {
		const { id, service, operation, versions, retry, schedule } = this.job;
		if (schedule === undefined) return this.#parts.schedules.get(id);
		const problem = problemOfZone(JSON.parse(schedule));
		if (problem !== undefined) {
			this.#parts.telemetry.log('warn', 'a stored schedule has an ambiguous time zone', {
				service: this.#parts.sender,
				id,
				problem,
				remedy: 'Enqueue it again with its `jobKey`.',
			});
		}
		const { version } = versions;
		return { id, service, operation, version, retry, ...this.#parts.timings.compile(schedule) };
	}

	/** The command of the job, which another version of the service may have sent. */
	#command(): Operation {
		const { commands, sender } = this.#parts;
		const { id, operation, versions, schemaVersion } = this.job;
		const found = commands.find(operation, { ...versions, schemaVersion });
		if (found === undefined || isUndeclared(this.job, this.#schedule)) {
			const what = isScheduled(this.job)
				? `has no schedule '${id}'`
				: `does not need ${this.#address}`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', `This version of '${sender}' ${what}.`);
		}
		if ('operation' in found) return found.operation;
		const message = `This version of '${sender}' cannot run the job: ${found.problem}.`;
		throw new FlotillaError('FLOTILLA_JOB_UNREADABLE', message, {
			details: { isNewer: found.isNewer },
		});
	}

	get #address(): string {
		return addressIn(this.job.versions.version, this.job.operation);
	}

	#decide(outcome: Outcome): Decision | Awaiting {
		const { host, limits } = this.#parts;
		const attempt = {
			job: this.job,
			schedule: this.#schedule,
			awaitsSaga: this.#isSagaRunning && this.#holdsUpOthers,
		};
		return decideAttempt(attempt, outcome, { limits, random: () => host.random.next() });
	}

	/** Whether it matters to another job, or to the next run, when this one ends. */
	get #holdsUpOthers(): boolean {
		const { orderingKey, operation } = this.job;
		return (
			orderingKey !== undefined ||
			this.#schedule !== undefined ||
			hasConcurrency(this.#parts.optionsOf(operation))
		);
	}

	#report(decision: Decision | Awaiting): void {
		if (decision.state === 'ended' || decision.state === 'awaiting') return;
		const { sender, telemetry } = this.#parts;
		const { state, attempts, error } = decision;
		const hasNextRun = this.#schedule !== undefined || isScheduled(this.job);
		reportFailure(telemetry, sender, {
			kind: 'job',
			id: this.job.id,
			name: this.#address,
			state: state === 'retrying' || hasNextRun ? 'retrying' : 'failed',
			attempts,
			// The data after the code of a declared error may be personal. It stays with the job.
			error: state === 'rejected' ? (error.split(' ')[0] as string) : error,
		});
	}
}
