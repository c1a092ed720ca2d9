import { uuidV7 } from '../context/identifiers.ts';
import { BackgroundTask, type TaskLease } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { Database } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import { limitTable } from '../limits.ts';
import {
	changeGrant,
	type ObservedGrant,
	observeGrant,
	readGrants,
	releaseOf,
	renewalOf,
} from './lease-table.ts';
import { databaseLimits } from './limits.ts';
import { type Sql, sql } from './sql.ts';

/** Independent of `leaseMs`, because another instance may be configured with the shortest one. */
const renewalIntervalMs = limitTable.leaseMs.min / 3;

export interface LeaseParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The name of the task. */
	readonly name: string;
	/** The unique name of the instance. */
	readonly holder: string;
	/** How long the lease of another instance must go without a renewal before this one takes it. */
	readonly leaseMs: number;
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
	const { database, host, instance, limits } = parts;
	if (!database.shared) return undefined;
	// A restarted process is another holder, even if it keeps its name.
	const holder = `${instance}/${uuidV7(host.clock, host.random)}`;
	return new Lease({ database, clock: host.clock, name, holder, leaseMs: limits.leaseMs });
}

/**
 * Elects one of the instances that share a database for a task that would be wasteful to do in all. It
 * only saves work and is not a lock: a holder that was paused may continue for a while beside its
 * successor, so the task must tolerate that.
 *
 * It shares its table and its rule of expiry with locks, but has no queue: a waiter in a queue must write to keep its
 * place, and the other instances here only read.
 */
export class Lease implements TaskLease {
	readonly #parts: LeaseParts;
	readonly #task: BackgroundTask;
	#held = false;
	#seen: ObservedGrant | undefined;
	#onChange: (isHeld: boolean) => void = () => {};

	constructor(parts: LeaseParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({ clock: parts.clock, run: () => this.#renewOrAcquire() });
	}

	get held(): boolean {
		return this.#held;
	}

	start(onChange: (isHeld: boolean) => void): void {
		this.#onChange = onChange;
		this.#task.start();
	}

	async close(): Promise<void> {
		await this.#task.close();
		if (!this.#held) return;
		this.#held = false;
		// If the release fails, the lease simply expires.
		await this.#write(releaseOf(this.#parts)).catch(() => {});
	}

	async #renewOrAcquire(): Promise<void> {
		const wasHeld = this.#held;
		// If the database is unavailable, it is for the other instances too.
		this.#held = await (wasHeld ? this.#renew() : this.#tryFor()).catch(() => wasHeld);
		if (this.#held !== wasHeld && this.#task.isActive) this.#onChange(this.#held);
		this.#task.wakeIn(this.#held ? renewalIntervalMs : databaseLimits.pollIntervalMs);
	}

	#renew(): Promise<boolean> {
		return this.#write(renewalOf(this.#parts));
	}

	async #tryFor(): Promise<boolean> {
		const { database, clock, name } = this.#parts;
		const query = sql`select name, holder, renewal from flotilla_leases where name = ${name}`;
		const [row] = await readGrants(database, query);
		if (row === undefined) return this.#take(undefined);
		this.#seen = observeGrant(row, this.#seen, clock);
		return this.#seen.stillMs >= this.#parts.leaseMs ? this.#take(this.#seen) : false;
	}

	async #take(from: ObservedGrant | undefined): Promise<boolean> {
		const { name, holder } = this.#parts;
		return this.#write(
			from === undefined
				? sql`
					insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, 1)
					on conflict (name) do nothing`
				: sql`
					update flotilla_leases set holder = ${holder}, renewal = renewal + 1
					where name = ${name} and holder = ${from.holder} and renewal = ${from.renewal}`,
		);
	}

	/** Says whether the statement changed the lease. */
	#write(statement: Sql): Promise<boolean> {
		return changeGrant(this.#parts.database, statement);
	}
}
