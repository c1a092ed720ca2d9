import { uuidV7 } from '../../context/identifiers.ts';
import { BackgroundTask, type TaskLease } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import { limitTable } from '../../limits.ts';
import { databaseLimits } from '../limits.ts';
import { type Sql, sql } from '../statements/sql.ts';
import {
	changeGrant,
	type ObservedGrant,
	observeGrant,
	readGrants,
	releaseOf,
	renewalOf,
} from './lease-table.ts';

/** Independent of `leaseMs`, because another instance may be configured with the shortest one. */
export const renewalIntervalMs: number = limitTable.leaseMs.min / 3;

export interface LeaseParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The name of the task. */
	readonly name: string;
	/** The unique name of the instance. */
	readonly holder: string;
	/** How long the lease of another instance must go without a renewal before this one takes it. */
	readonly leaseMs: number;
	/** Makes it a lease on demand, and says whether the work of the last `claim` is still in progress. */
	readonly isBusy?: (() => boolean) | undefined;
}

/** The process that competes for a lease. */
export interface TaskLeaseParts {
	/** The database of the service whose instances compete. */
	readonly database: Database;
	readonly host: Pick<Host, 'clock' | 'random'>;
	/** The name of this instance. */
	readonly instance: string;
	readonly limits: Limits;
}

/**
 * Makes a `BackgroundTask` run in only one of the instances that share a database.
 *
 * @param name The name of the task, unique within the database.
 * @returns `undefined` for an embedded database, which has only one process.
 */
export function taskLease(name: string, parts: TaskLeaseParts): TaskLease | undefined {
	return leaseOf(name, parts, {});
}

/** Like `taskLease`, for a lease that is held only while there is work. See `Lease.claim`. */
export function onDemandLease(
	name: string,
	parts: TaskLeaseParts,
	isBusy: () => boolean,
): Lease | undefined {
	return leaseOf(name, parts, { isBusy });
}

function leaseOf(
	name: string,
	{ database, host, instance, limits: { leaseMs } }: TaskLeaseParts,
	kind: Pick<LeaseParts, 'isBusy'>,
): Lease | undefined {
	if (database.kind === 'embedded') return undefined;
	// A restarted process is another holder, even if it keeps its name.
	const holder = `${instance}/${uuidV7(host.clock, host.random)}`;
	return new Lease({ database, clock: host.clock, name, holder, leaseMs, ...kind });
}

/**
 * Elects one of the instances that share a database for a task that would be wasteful to do in all. It
 * only saves work and is not a lock: a holder that was paused may continue for a while beside its
 * successor, so the task must tolerate that.
 *
 * It shares its table and its rule of expiry with locks, but has no queue: a waiter in a queue must write to keep its
 * place, and the other instances here only read.
 *
 * A lease on demand costs no writes while there is no work. While nobody holds it, the task is active in every
 * instance, watches for work, and calls `claim` before it does any.
 */
export class Lease implements TaskLease {
	readonly #parts: LeaseParts;
	readonly #task: BackgroundTask;
	/** `free`: a lease on demand that nobody held at the last poll. `other`: another instance may hold it. */
	#state: 'held' | 'free' | 'other' = 'other';
	/** Whether a `claim` waits for the lease. */
	#isWanted = false;
	/** The time of the last `claim`, on the monotonic clock. */
	#claimedAtMs = Number.NEGATIVE_INFINITY;
	/** A new row begins its counter above this. Otherwise it could look like an earlier row that was never renewed. */
	#writes = 0;
	#seen: ObservedGrant | undefined;
	#onChange: (isHeld: boolean) => void = () => {};

	constructor(parts: LeaseParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({ clock: parts.clock, run: () => this.#update() });
	}

	get held(): boolean {
		return this.#state === 'held';
	}

	start(onChange: (isHeld: boolean) => void): void {
		this.#onChange = onChange;
		this.#task.start();
	}

	/**
	 * Takes a lease on demand, or keeps it, for `databaseLimits.idleLeaseMs` and then as long as `isBusy`.
	 *
	 * @returns Whether this instance holds it. If not, the task is inactive until the lease is free again.
	 */
	async claim(): Promise<boolean> {
		this.#claimedAtMs = this.#parts.clock.monotonicMs();
		if (this.held) return true;
		this.#isWanted = true;
		await this.#task.runNow();
		return this.held;
	}

	async close(): Promise<void> {
		await this.#task.close();
		// If the release fails, the lease simply expires.
		if (this.held) await this.#release().catch(() => {});
	}

	async #update(): Promise<void> {
		const wasActive = this.#state !== 'other';
		try {
			await (this.held ? this.#renewOrRelease() : this.#tryFor());
		} catch {
			// If the database is unavailable, it is for the other instances too.
			if (!this.held) this.#state = 'other';
		}
		const isActive = this.#state !== 'other';
		if (isActive !== wasActive && this.#task.isActive) this.#onChange(isActive);
		this.#task.wakeIn(this.held ? renewalIntervalMs : databaseLimits.pollIntervalMs);
	}

	async #renewOrRelease(): Promise<void> {
		const { clock, isBusy } = this.#parts;
		this.#isWanted = false;
		const isIdle = clock.monotonicMs() - this.#claimedAtMs >= databaseLimits.idleLeaseMs;
		if (isIdle && isBusy?.() === false) await this.#release();
		else if (!(await this.#write(renewalOf(this.#parts)))) this.#state = 'other';
	}

	async #release(): Promise<void> {
		// From now on a claim waits, and takes the lease again.
		this.#state = 'free';
		// Another instance has taken it over.
		if (!(await this.#write(releaseOf(this.#parts)))) this.#state = 'other';
	}

	async #tryFor(): Promise<void> {
		const isWanted = this.#isWanted || this.#parts.isBusy?.() !== false;
		this.#isWanted = false;
		const isTaken = isWanted && this.#state === 'free' && (await this.#take(undefined));
		this.#state = isTaken ? 'held' : await this.#poll(isWanted);
	}

	async #poll(isWanted: boolean): Promise<'held' | 'free' | 'other'> {
		const { database, clock, name, holder, leaseMs } = this.#parts;
		const query = sql`select name, holder, renewal from flotilla_leases where name = ${name}`;
		const [row] = await readGrants(database, query);
		const seen = row && observeGrant(row, this.#seen, clock);
		this.#seen = seen;
		if (seen === undefined && !isWanted) return 'free';
		// It finds its own name after a write whose outcome was unknown.
		const mayTake = seen === undefined || seen.holder === holder || seen.stillMs >= leaseMs;
		return mayTake && (await this.#take(seen)) ? 'held' : 'other';
	}

	async #take(from: ObservedGrant | undefined): Promise<boolean> {
		const { name, holder, clock } = this.#parts;
		this.#claimedAtMs = clock.monotonicMs();
		return this.#write(
			from === undefined
				? sql`
					insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, ${this.#writes + 1})
					on conflict (name) do nothing`
				: sql`
					update flotilla_leases set holder = ${holder}, renewal = renewal + 1
					where name = ${name} and holder = ${from.holder} and renewal = ${from.renewal}`,
		);
	}

	/** Says whether the statement changed the lease. */
	#write(statement: Sql): Promise<boolean> {
		this.#writes++;
		return changeGrant(this.#parts.database, statement);
	}
}
