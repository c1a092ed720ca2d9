import type { Context } from '../../../context/context.ts';
import { uuidV7 } from '../../../context/identifiers.ts';
import { lastingAddress } from '../../../context/identity.ts';
import { originOf } from '../../../context/origin.ts';
import { servicePrincipal, storedId } from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { storedJson } from '../../../contract/stored-json.ts';
import { schemaVersionOf } from '../../../contract/upcast.ts';
import { reported } from '../../../database/session/reported.ts';
import type { Nesting } from '../../../database/session/savepoints.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock } from '../../../host/clock.ts';
import type { RandomSource } from '../../../host/random.ts';
import type { Limits } from '../../../limits.ts';
import type { CancelledJob } from '../../../service/job-keys.ts';
import type { StoredCommands } from '../../../service/stored-commands.ts';
import type { EnqueueOptions } from '../../../service/transaction.ts';
import { boundMembers } from '../../../work/bound-members.ts';
import type { FencedRun } from '../../../work/tenant-fence.ts';
import { problemOfOptions } from '../model/enqueue-options.ts';
import type { NewJob } from '../model/job.ts';
import { laneName } from '../model/lane-overrides.ts';
import { enqueuedPrefix } from '../model/schedule.ts';
import { checkNewTiming, type StoredTimings } from '../model/stored-timings.ts';

export interface JobBatchParts {
	/** The name of the enqueuing service. */
	readonly sender: string;
	/** The result of `commandsByNeed`. */
	readonly commands: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
	readonly stored: Pick<StoredCommands, 'rangeOf'>;
	readonly context: Context;
	readonly nesting: Nesting;
	readonly fenced?: FencedRun | undefined;
	readonly clock: Clock;
	readonly random: RandomSource;
	/** Whether the service has as many jobs as it may. */
	readonly isFull: () => boolean;
	/** Cancels a stored job. */
	readonly cancel: (jobKey: string) => Promise<CancelledJob>;
	readonly timings: StoredTimings;
	readonly limits: Limits;
}

type Enqueue = (input?: unknown, options?: EnqueueOptions) => void;
type Cancel = (jobKey: string, options?: Pick<EnqueueOptions, 'tenant'>) => Promise<CancelledJob>;

/** The jobs of one run of a transaction. */
export class JobBatch {
	/** The functions of `t.enqueue`, which validate a job and collect it. */
	readonly enqueue: Readonly<Record<string, Readonly<Record<string, Enqueue>>>>;
	/** The functions of `t.cancelJob`. */
	readonly cancelJob: Readonly<Record<string, Readonly<Record<string, Cancel>>>>;
	readonly #parts: JobBatchParts;
	#jobs: NewJob[] = [];
	/** Every job key that was collected, so that most cancellations need no search. */
	#jobKeys: Set<string> | undefined;
	#closed = false;

	constructor(parts: JobBatchParts) {
		this.#parts = parts;
		this.enqueue = boundMembers(parts.commands, (commands) =>
			boundMembers(
				commands,
				(command): Enqueue =>
					(input, options) =>
						this.#add(command, input, options),
			),
		);
		this.cancelJob = boundMembers(parts.commands, (commands) =>
			boundMembers(
				commands,
				(command): Cancel =>
					(jobKey, options) =>
						this.#cancel(command, jobKey, options),
			),
		);
	}

	/** Rejects further jobs, and returns the collected ones in order. */
	close(): readonly NewJob[] {
		this.#closed = true;
		return this.#jobs;
	}

	/** Returns a function that restores the jobs that are collected now. */
	mark(): () => void {
		// The list only grows: a cancellation makes a new one.
		const [jobs, { length }] = [this.#jobs, this.#jobs];
		return () => {
			jobs.length = length;
			this.#jobs = jobs;
		};
	}

	#cancel(
		command: Operation,
		key: string,
		options: Pick<EnqueueOptions, 'tenant'> = {},
	): Promise<CancelledJob> {
		this.#parts.nesting.noteWork();
		const problem = problemOfOptions({ ...options, jobKey: key ?? '' }, this.#parts.clock.wallMs());
		if (problem !== undefined) {
			const message = `No job of ${command.address} was cancelled: ${problem}.`;
			throw new FlotillaError('FLOTILLA_INPUT_INVALID', message, { effect: 'none' });
		}
		const tenant = options.tenant ?? this.#parts.context.principal?.tenant;
		this.#parts.fenced?.name(tenant);
		const jobKey = storedKeyOf(command, tenant, key);
		const isCollected =
			this.#jobKeys?.has(jobKey) === true && this.#jobs.some((job) => job.jobKey === jobKey);
		if (isCollected) this.#jobs = this.#jobs.filter((job) => job.jobKey !== jobKey);
		return reported(
			this.#parts
				.cancel(jobKey)
				.then((found) => (found === 'none' && isCollected ? 'cancelled' : found)),
		);
	}

	#add(command: Operation, input: unknown, options: EnqueueOptions = {}): void {
		this.#parts.nesting.noteWork();
		if (this.#closed) {
			const message = `The job ${command.address} was enqueued after its transaction had ended, and is lost.`;
			throw new FlotillaError('FLOTILLA_TX_CLOSED', message);
		}
		const { limits } = this.#parts;
		if (this.#parts.isFull()) {
			const reason = `this service has ${limits.pendingJobs} unfinished jobs (limit 'pendingJobs')`;
			throw rejection('FLOTILLA_OVERLOADED', command, reason);
		}
		if (this.#jobs.length >= limits.jobsPerTransaction) {
			const reason = `its transaction has ${limits.jobsPerTransaction} jobs already (limit 'jobsPerTransaction')`;
			throw rejection('FLOTILLA_INPUT_INVALID', command, reason);
		}
		const job = jobOf(command, input, options, this.#parts);
		if (this.#parts.fenced !== undefined) this.#checkShard(this.#parts.fenced, job, options);
		this.#jobs.push(job);
		if (job.jobKey === undefined) return;
		this.#jobKeys ??= new Set();
		this.#jobKeys.add(job.jobKey);
	}

	/** A key orders and replaces jobs within one queue, so a job that has one must be in the queue of its tenant's shard. */
	#checkShard(fenced: FencedRun, job: NewJob, options: EnqueueOptions): void {
		const { sender, context } = this.#parts;
		const tenant = options.tenant ?? context.principal?.tenant;
		const reject = (reason: string): never => {
			const message = `The job ${job.operation} was not enqueued: '${sender}' is sharded, ${reason}.`;
			throw new FlotillaError('FLOTILLA_CROSS_SHARD', message);
		};
		if (options.allTenants) reject('so no key can order the jobs of all tenants');
		if (tenant === undefined && job.service === sender && context.isShardWide !== true)
			reject('and a job without a tenant would see only one shard');
		// Each shard runs a schedule, so one that served the tenants of others would do so several times.
		if (job.orderingKey !== undefined || context.isShardWide) fenced.name(tenant);
	}
}

function jobOf(
	command: Operation,
	input: unknown,
	options: EnqueueOptions,
	{ sender, context, clock, random, limits, timings, stored: commands }: JobBatchParts,
): NewJob {
	const nowMs = clock.wallMs();
	const problem = problemOfOptions(options, nowMs) ?? problemOfSchedule(options, timings);
	if (problem !== undefined) throw rejection('FLOTILLA_INPUT_INVALID', command, problem);
	const { key, priority = 'background', tenant, allTenants } = options;
	const principal = tenant === undefined ? context.principal : servicePrincipal(sender, tenant);
	const stored =
		command.input === undefined
			? { json: '' }
			: storedJson(command.input, input, limits, 'jobInputLength');
	if ('problem' in stored) throw rejection('FLOTILLA_INPUT_INVALID', command, stored.problem);
	const jobKey = options.jobKey && storedKeyOf(command, principal?.tenant, options.jobKey);
	const schedule = options.schedule && JSON.stringify(options.schedule);
	return {
		id: `${schedule === undefined ? '' : enqueuedPrefix}${uuidV7(clock, random)}`,
		service: command.service,
		operation: lastingAddress(command.address),
		versions: commands.rangeOf(command),
		// So a job waits for the one that it has replaced.
		orderingKey:
			key === undefined ? jobKey : storedId(allTenants ? undefined : principal?.tenant, key),
		input: stored.json,
		schemaVersion: schemaVersionOf(command),
		// Each run of a schedule has its own trace.
		context:
			schedule === undefined
				? originOf({ trace: context.trace, principal })
				: JSON.stringify({ principal }),
		priority,
		retry: options.retry && { ...options.retry },
		due: dueOf(options),
		sentAtMs: nowMs,
		group: options.group ?? principal?.tenant ?? '',
		jobKey,
		keepsExisting: options.ifExists === 'keep',
		schedule,
	};
}

/** A job key as it is stored, and as operators see it: `mailer.remind/acme/42`. It outlives a major version of the command. */
function storedKeyOf(command: Operation, tenant: string | undefined, key: string): string {
	const escaped = (tenant ?? '').replaceAll('%', '%25').replaceAll('/', '%2F');
	return `${laneName(command)}/${escaped}/${key}`;
}

function problemOfSchedule(
	{ schedule }: EnqueueOptions,
	timings: StoredTimings,
): string | undefined {
	if (schedule === undefined) return undefined;
	try {
		timings.compile(JSON.stringify(schedule));
		checkNewTiming(schedule);
		return undefined;
	} catch (error) {
		return `its \`schedule\` is invalid: ${(error as Error).message}`;
	}
}

function dueOf({ delayMs = 0, at }: EnqueueOptions): NewJob['due'] {
	// Whether a time has passed is for the clock of the database to say.
	if (at !== undefined) return { atMs: Math.max(1, at.getTime()) };
	return delayMs === 0 ? 'now' : { afterMs: Math.ceil(delayMs) };
}

function rejection(
	code: 'FLOTILLA_INPUT_INVALID' | 'FLOTILLA_OVERLOADED',
	{ address }: Operation,
	reason: string,
): FlotillaError {
	const message = `The job ${address} was not enqueued: ${reason}.`;
	return new FlotillaError(code, message, { effect: 'none' });
}
