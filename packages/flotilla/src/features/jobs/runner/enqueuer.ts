import { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { commandsByNeed } from '../../../contract/commands-by-name.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { reported } from '../../../database/session/reported.ts';
import type { Nesting, Rewind } from '../../../database/session/savepoints.ts';
import type { Database, SqlRow, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import type { Limits } from '../../../limits.ts';
import type { CancelledJob } from '../../../service/job-keys.ts';
import type { Service } from '../../../service/service.ts';
import type { StoredCommands } from '../../../service/stored-commands.ts';
import type { FencedRun } from '../../../work/tenant-fence.ts';
import type { TransactionPart, TransactionRun } from '../../../work/transaction-part.ts';
import { independentRuns } from '../model/independent-runs.ts';
import type { Job, NewJob } from '../model/job.ts';
import { nextMissed } from '../model/schedule.ts';
import type { StoredTimings } from '../model/stored-timings.ts';
import { handOver, owesRun } from '../store/handover.ts';
import { cancelJob, keepJob } from '../store/job-keys.ts';
import { firstKeyOf, insertJobs, insertUnlessTaken, type PlacedJob } from '../store/queue.ts';
import type { Opening } from '../store/rows.ts';
import { readReplacedSchedule } from '../store/schedules.ts';
import { JobBatch, type JobBatchParts } from './batch.ts';
import type { JobCount } from './count.ts';
import type { JobDispatcher } from './dispatcher.ts';
import type { QueueClock } from './queue-clock.ts';

export interface EnqueuerParts {
	readonly service: Service;
	readonly commands: StoredCommands;
	readonly database: Database;
	readonly count: JobCount;
	readonly host: Host;
	readonly queueClock: QueueClock;
	/** `undefined` early in the start of the process. The dispatcher then finds the jobs by itself. */
	readonly dispatcher: () => JobDispatcher | undefined;
	readonly timings: StoredTimings;
	readonly limits: Limits;
}

/** Adds `t.enqueue` and `t.cancelJob` to the transactions of one service. */
export class Enqueuer implements TransactionPart {
	readonly #parts: EnqueuerParts;
	readonly #commands: JobBatchParts['commands'];

	constructor(parts: EnqueuerParts) {
		this.#parts = parts;
		this.#commands = commandsByNeed(parts.service.needs);
	}

	begin(
		context: Context,
		session: SqlSession,
		_t: unknown,
		nesting: Nesting,
		fenced?: FencedRun,
	): TransactionRun {
		const { service, count, host, limits, timings } = this.#parts;
		const isPrepared = context instanceof CallContext && context.branch !== undefined;
		// Most transactions have no job.
		let changes: JobChanges | undefined;
		const opened = (): JobChanges => (changes ??= new JobChanges(session, this.#parts, isPrepared));
		const batch = new JobBatch({
			sender: service.contract.name,
			commands: this.#commands,
			stored: this.#parts.commands,
			context,
			nesting,
			fenced,
			clock: host.clock,
			random: host.random,
			isFull: () => count.isFull,
			cancel: (jobKey) => opened().cancel(jobKey),
			timings,
			limits,
		});
		return {
			members: { enqueue: batch.enqueue, cancelJob: batch.cancelJob },
			savepoint: () => opened().savepoint(batch),
			write: () => {
				const jobs = batch.close();
				return (jobs.length > 0 ? opened() : changes)?.write(jobs);
			},
			committed: () => changes?.committed(),
		};
	}
}

/** Writes the jobs of one run of a transaction, and hands them to the dispatcher after the commit. */
class JobChanges {
	readonly #session: SqlSession;
	readonly #parts: EnqueuerParts;
	readonly #isPrepared: boolean;
	readonly #openings: Opening[] = [];
	readonly #claimed: Job[] = [];
	#epoch = 0;
	#count = 0;
	/** Settles after the last cancellation, which its caller may not have awaited. */
	#cancelling: Promise<unknown> | undefined;

	/** @param isPrepared Whether another service decides about the transaction. Its jobs then start only from the database. */
	constructor(session: SqlSession, parts: EnqueuerParts, isPrepared: boolean) {
		this.#isPrepared = isPrepared;
		this.#session = session;
		this.#parts = parts;
	}

	cancel(jobKey: string): Promise<CancelledJob> {
		const cancelling = reported(this.#cancel(jobKey));
		this.#cancelling = reported(Promise.all([this.#cancelling, cancelling]));
		return cancelling;
	}

	/** See `SavepointParticipant`. */
	async savepoint(batch: JobBatch): Promise<Rewind> {
		const cancelling = this.#cancelling;
		await cancelling;
		const [restore, openings] = [batch.mark(), this.#openings.length];
		return async () => {
			await this.#cancelling?.catch(() => {});
			this.#cancelling = cancelling;
			this.#openings.length = openings;
			restore();
		};
	}

	write(jobs: readonly NewJob[]): void | Promise<void> {
		this.#count = jobs.length;
		const hasKeys =
			this.#cancelling !== undefined || jobs.some(({ jobKey }) => jobKey !== undefined);
		return hasKeys ? this.#writeWithKeys(jobs) : this.#insert(jobs);
	}

	committed(): void {
		if (this.#count + this.#openings.length === 0) return;
		const { count, dispatcher } = this.#parts;
		dispatcher()?.committed(this.#openings, { jobs: this.#claimed, epoch: this.#epoch });
		count.added(this.#count);
	}

	async #cancel(jobKey: string): Promise<CancelledJob> {
		const { found, openings } = await cancelJob(this.#session, jobKey);
		this.#openings.push(...openings);
		return found;
	}

	/** Jobs that have no key in common share their round trips. The others keep their order. */
	async #writeWithKeys(jobs: readonly NewJob[]): Promise<void> {
		await this.#cancelling;
		for (const independent of independentRuns(jobs)) {
			this.#insert(independent.filter(({ jobKey }) => jobKey === undefined));
			await this.#put(independent.filter(({ jobKey }) => jobKey !== undefined));
		}
	}

	/** Inserts jobs with different job keys, in the place of those that have these keys. */
	async #put(given: readonly NewJob[]): Promise<void> {
		const { database, host, queueClock } = this.#parts;
		const jobs = await Promise.all(given.map((job) => this.#withFirstRun(job)));
		let waiting = jobs.map((job) => this.#place(job));
		for (const job of waiting) this.#openings.push(this.#openingOf(job));
		const replaced = new Map<PlacedJob, SqlRow | undefined>();
		const makeRoom = async (job: PlacedJob): Promise<readonly PlacedJob[]> => {
			const jobKey = job.jobKey as string;
			replaced.delete(job);
			if (job.keepsExisting && (await keepJob(this.#session, jobKey, firstKeyOf(job)))) return [];
			const { openings, deleted } = await cancelJob(
				this.#session,
				jobKey,
				job.schedule !== undefined,
			);
			this.#openings.push(...openings);
			replaced.set(job, deleted);
			return [job];
		};
		// A concurrent transaction may insert a key after its cancellation.
		while (waiting.length > 0) {
			const taken = await insertUnlessTaken(
				this.#session,
				waiting,
				sharedNow(database, host.clock),
			);
			waiting = (await Promise.all(taken.map(makeRoom))).flat();
		}
		const owing = [...replaced.values()].filter(
			(row) => row !== undefined && owesRun(row, queueClock.nowMs()),
		);
		for (const openings of await Promise.all(
			owing.map((row) => handOver(this.#session, row as SqlRow)),
		))
			this.#openings.push(...openings);
	}

	async #withFirstRun(job: NewJob): Promise<NewJob> {
		if (job.schedule === undefined) return job;
		const { database, host, timings, limits } = this.#parts;
		const now = sharedNow(database, host.clock);
		const {
			nowMs,
			plannedMs = Infinity,
			runMs,
		} = await readReplacedSchedule(this.#session, job, now);
		const { next, missed } = timings.compile(job.schedule);
		// The runs after one that has begun are still owed.
		const lastMs = missed === 'all' ? Math.min(nowMs, runMs ?? nowMs) : nowMs;
		// A run that is due keeps its time.
		const atMs = Math.min(nextMissed(next, lastMs, nowMs, limits.missedRuns), plannedMs);
		return { ...job, due: { atMs } };
	}

	#insert(jobs: readonly NewJob[]): void {
		if (jobs.length === 0) return;
		const { database, host } = this.#parts;
		const placed = jobs.map((job) => this.#claim(this.#place(job)));
		for (const job of placed)
			if (job.worker === undefined) this.#openings.push(this.#openingOf(job));
		insertJobs(this.#session, placed, sharedNow(database, host.clock));
	}

	/** Claims a job for this instance if it needs nothing but a slot, and one is free. */
	#claim(job: PlacedJob): PlacedJob {
		const dispatcher = this.#isPrepared ? undefined : this.#parts.dispatcher();
		const { place, orderingKey } = job;
		if (dispatcher === undefined || place === undefined || orderingKey !== undefined) return job;
		if (this.#claimed.length >= dispatcher.roomFor(job)) return job;
		if (this.#claimed.length === 0) this.#epoch = dispatcher.epoch;
		this.#claimed.push({
			...job,
			state: 'running',
			idempotencyKey: firstKeyOf(job),
			origin: { kind: 'job' },
			place,
			dueMs: 0,
			attempts: 0,
			takeovers: 0,
		});
		return { ...job, worker: dispatcher.worker };
	}

	#place(job: NewJob): PlacedJob {
		return job.due === 'now' ? { ...job, place: this.#parts.queueClock.nextPlace() } : job;
	}

	/** Call it before the database reads its clock, so that the time is not later than the stored one. */
	#openingOf({ due, operation, priority, place = 0 }: PlacedJob): Opening {
		if (due === 'now') return { operation, priority, place };
		return { dueMs: 'atMs' in due ? due.atMs : this.#parts.queueClock.nowMs() + due.afterMs };
	}
}
