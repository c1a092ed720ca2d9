import { callLimits } from '../../../call/limits.ts';
import { sleep } from '../../../call/sleep.ts';
import type { Clock } from '../../../host/clock.ts';
import { InFlight } from '../../../host/in-flight.ts';
import { jobLimits } from '../limits.ts';
import type { Ending } from '../model/ending.ts';
import type { Job } from '../model/job.ts';
import type { Lanes } from '../model/lanes.ts';
import type { Turn } from '../store/turn.ts';
import { JobAttempt, type JobAttemptParts } from './attempt.ts';

/** The part of a turn that concerns the jobs which an instance has claimed. */
export type Writes = Pick<Turn, 'endings' | 'progress' | 'unstarted'>;

/**
 * The jobs that this instance has claimed, from then until the database knows their outcome.
 *
 * Most are claimed by the transaction that enqueues them, and cost no further one before they start. Such a job is offered
 * after the commit. It starts if it gets a slot before the next turn, and otherwise goes to its line for all instances.
 */
export class ClaimedJobs {
	/** Changes whenever jobs may have been released that were claimed and not offered yet. */
	epoch = 0;
	readonly #parts: JobAttemptParts;
	readonly #clock: Clock;
	readonly #lanes: Lanes;
	readonly #onChange: () => void;
	readonly #running = new InFlight<JobAttempt, Promise<void>>();
	readonly #progressed = new Set<JobAttempt>();
	#offered: Job[] = [];
	#endings: Ending[] = [];
	#unstarted: string[] = [];
	/** The jobs that the database showed as claimed at the last survey, and that this process did not know. */
	#strays: ReadonlySet<string> = new Set();
	#checks = 0;
	/** See `Continuity`. */
	#breaks = 0;
	#progressAtMs = -Infinity;

	/** @param onChange Called when there is something to write. */
	constructor(parts: JobAttemptParts, lanes: Lanes, onChange: () => void) {
		this.#parts = parts;
		this.#clock = parts.host.clock;
		this.#lanes = lanes;
		this.#onChange = onChange;
	}

	get isBusy(): boolean {
		return this.#running.size + this.#offered.length + this.#endings.length > 0;
	}

	/** How many more jobs may ask for their sagas. */
	get roomForChecks(): number {
		return jobLimits.readBatchSize - this.#checks;
	}

	/** The time until there is something to write. */
	get waitMs(): number {
		if (this.#offered.length + this.#endings.length + this.#unstarted.length > 0) return 0;
		return this.#progressed.size === 0
			? Infinity
			: Math.max(0, this.#progressAtMs - this.#clock.monotonicMs());
	}

	/** Runs a job for which a slot is taken. */
	start(job: Job, delayMs = 0): void {
		const attempt = new JobAttempt(job, this.#parts);
		this.#running.set(attempt, this.#run(attempt, delayMs));
	}

	/** Lets a job ask whether its saga has ended. That takes no slot of this instance. */
	check(job: Job): void {
		this.#checks++;
		this.start(job);
	}

	offer(job: Job): void {
		if (this.#startIfFree(job)) return;
		this.#offered.push(job);
		this.#onChange();
	}

	/** Returns a job to its line. */
	decline(id: string): void {
		this.#unstarted.push(id);
		this.#onChange();
	}

	/**
	 * Finds jobs whose claim has committed unnoticed, because the response of the database was lost, and jobs whose end the
	 * database has lost. Call it between turns.
	 *
	 * @param ids The jobs that the database shows as claimed by this instance. Some are about to be offered, so a
	 * job is normally released only if the next survey shows it too.
	 * @param isAfterBreak Releases them at once, because the next survey may be a minute away.
	 */
	reconcile(ids: readonly string[], isAfterBreak: boolean): void {
		const known = this.#ids();
		const strays = ids.filter((id) => !known.has(id));
		const released = strays.filter((id) => isAfterBreak || this.#strays.has(id));
		for (const id of released) this.#unstarted.push(id);
		if (released.length > 0) {
			this.#parts.host.onState?.('job.claim-unnoticed');
			this.epoch++;
		}
		this.#strays = new Set(strays);
	}

	/** Gives up all jobs, because other instances may have taken them over. */
	abandon(): void {
		this.epoch++;
		for (const { id } of this.#offered.splice(0)) this.#unstarted.push(id);
		for (const attempt of this.#running.keys()) attempt.abandon();
	}

	/**
	 * Called at a break of the database. A job may be lost, or only the effect of its call, so no outcome is recorded.
	 * The jobs that are still stored run again under the same idempotency keys.
	 */
	forget(): void {
		this.abandon();
		this.#breaks++;
		this.#progressed.clear();
		for (const { job } of this.#endings.splice(0)) this.#repeat(job);
	}

	#repeat({ id, operation }: Job): void {
		this.#lanes.relieve(operation);
		this.#unstarted.push(id);
	}

	/** Takes what has to be written. If that fails, `restore` it. */
	takeWrites(): Writes {
		for (const { id } of this.#offered.splice(0)) this.#unstarted.push(id);
		const nowMs = this.#clock.monotonicMs();
		const progressed = nowMs >= this.#progressAtMs ? [...this.#progressed] : [];
		if (progressed.length > 0) {
			this.#progressed.clear();
			this.#progressAtMs = nowMs + callLimits.progressIntervalMs;
		}
		const unstarted = this.#unstarted.splice(0, jobLimits.turnSize);
		// A stray may have been offered, or claimed again, in the meantime.
		const known = unstarted.length === 0 ? undefined : this.#ids();
		const endings = this.#endings.splice(0, countForTurn(this.#endings));
		for (const { job } of endings) this.#lanes.relieve(job.operation);
		return {
			endings,
			progress: progressed.map(({ job, progress }) => [job, progress as string]),
			unstarted: unstarted.filter((id) => !known?.has(id)),
		};
	}

	/** Keeps outcomes however long the database is unavailable: without them, the jobs would run again. */
	restore({ endings, progress, unstarted }: Writes, isAfterBreak: boolean): void {
		if (isAfterBreak) {
			this.#unstarted.push(...unstarted, ...endings.map(({ job }) => job.id));
			return;
		}
		if (endings.length > 0) this.#parts.host.onState?.('job.outcome-unsaved');
		this.#endings = [...endings, ...this.#endings];
		this.#unstarted = [...unstarted, ...this.#unstarted];
		const jobs = new Set(progress.map(([job]) => job));
		for (const attempt of this.#running.keys())
			if (jobs.has(attempt.job)) this.#progressed.add(attempt);
	}

	/** Resolves when no handler runs. */
	async idle(): Promise<void> {
		while (this.#running.size > 0) await Promise.all(this.#running.values());
	}

	async #run(attempt: JobAttempt, delayMs: number): Promise<void> {
		if (delayMs > 0) await sleep(this.#clock, delayMs, undefined);
		const breaks = this.#breaks;
		const ending = await attempt.run(() => {
			if (breaks !== this.#breaks) return;
			this.#progressed.add(attempt);
			this.#onChange();
		});
		this.#running.delete(attempt);
		this.#progressed.delete(attempt);
		if (breaks === this.#breaks) this.#endings.push(ending);
		else this.#repeat(attempt.job);
		if (attempt.job.sagaSinceMs === undefined) this.#lanes.free(attempt.job);
		else this.#checks--;
		if (this.#offered[0] !== undefined && this.#startIfFree(this.#offered[0]))
			this.#offered.shift();
		this.#onChange();
	}

	#startIfFree(job: Job): boolean {
		if (this.#lanes.roomWithoutClaim(job) === 0) return false;
		this.#lanes.take(job, 1);
		this.start(job);
		return true;
	}

	#ids(): ReadonlySet<string> {
		const claimed = [...this.#running.keys(), ...this.#endings].map(({ job }) => job);
		return new Set([...claimed, ...this.#offered].map(({ id }) => id));
	}
}

/** How many endings one turn records. A replicated database logs each deleted row with its input, within a limit of bytes. */
function countForTurn(endings: readonly Ending[]): number {
	let length = 0;
	const beyond = endings.findIndex(({ job, progress = '' }, index) => {
		length += job.input.length + job.context.length + progress.length;
		return index === jobLimits.turnSize || (index > 0 && length > jobLimits.turnLength);
	});
	return beyond === -1 ? endings.length : beyond;
}
