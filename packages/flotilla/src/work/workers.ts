// The processes that deliver the events, run the jobs or run the sagas of a service are its workers. Two rules hold for all:
//
// - A worker is alive while it has a row in `flotilla_leases`. It counts up in that row, and any other worker deletes a row whose
//   count stands still for too long. No clocks are compared.
// - Work belongs to the worker whose name it stores, until that worker is not alive. Then any other one may take it over.
//
// A worker that was paused may be taken for dead, so the work must tolerate a former owner: by idempotency keys, or by an epoch.

import { renewalIntervalMs } from '../database/leases/lease.ts';
import {
	changeGrant,
	type Grant,
	readGrants,
	releaseOf,
	renewalOf,
} from '../database/leases/lease-table.ts';
import { Membership } from '../database/leases/membership.ts';
import { databaseLimits } from '../database/limits.ts';
import { type Sql, sql } from '../database/statements/sql.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { Database, SqlRow } from '../host/database.ts';

export interface WorkersParts {
	readonly database: Database;
	readonly clock: Clock;
	readonly group: 'delivery' | 'jobs' | 'sagas';
	/** Unique for this process: one that starts again is another worker. */
	readonly id: string;
	/** The description that others see; the id by default. */
	readonly holder?: string;
	/** How long a worker that has work may go without a renewal. */
	readonly leaseMs: number;
	/**
	 * Makes it a group whose workers have a row only while they own work, so an idle one writes nothing. Without it they
	 * always have one, because they divide future work by their number. They then renew it rarely, unless they are probed.
	 */
	readonly onDemand?: Demand;
}

/** The work of a worker on demand. */
export interface Demand {
	/** Whether it owns work, or may be taking some. */
	readonly isBusy: () => boolean;
	/** Called when others may have taken its work over. */
	readonly onLost?: () => void;
}

/** The condition that the worker with a name is alive. */
export function isAlive(name: Sql | string): Sql {
	return sql`exists (select 1 from flotilla_leases where flotilla_leases.name = ${name})`;
}

/** The workers of one group, as one of them sees them. On an embedded database it is the only one, and needs no row. */
export class Workers {
	/** The name of this worker, which its work stores. */
	readonly name: string;
	/** The condition that selects the rows of the group. */
	readonly isMember: Sql;
	readonly #parts: WorkersParts;
	readonly #membership: Membership;
	readonly #own: Grant;
	/** Keeps the row of a worker on demand. */
	readonly #task: BackgroundTask;
	/** Whether that row exists. It is `unknown` after a write that has failed. */
	#row: 'absent' | 'present' | 'unknown' = 'absent';
	/** Whether an `enter` waits for the row. */
	#isWanted = false;
	#enteredAtMs = -Infinity;
	/** A new row begins its count above this. Otherwise it could look like an earlier row that was never renewed. */
	#writes = 0;
	#others: readonly Grant[] = [];

	constructor(parts: WorkersParts) {
		const { database, clock, group, id, holder = id, leaseMs, onDemand } = parts;
		const isAlwaysProbed = onDemand !== undefined;
		this.#parts = parts;
		this.#membership = new Membership({
			database,
			clock,
			group,
			name: id,
			leaseMs,
			isAlwaysProbed,
		});
		this.name = this.#membership.name;
		this.isMember = this.#membership.isMember;
		this.#own = { name: this.name, holder };
		this.#task = new BackgroundTask({ clock, run: () => this.#keepRow() });
	}

	/** The other living workers, as of the last `observe`. */
	get others(): readonly Grant[] {
		return this.#others;
	}

	/** Whether this worker on demand may own work, as far as it knows. */
	get isPresent(): boolean {
		return this.#row === 'present' || this.#parts.database.kind === 'embedded';
	}

	/** The condition that the others have not taken this worker for dead. */
	get isAlive(): Sql {
		return this.#parts.database.kind !== 'embedded' ? isAlive(this.name) : sql`1 = 1`;
	}

	/** The condition that the worker in a column is another one, and alive. */
	isLivingOther(column: Sql): Sql {
		if (this.#parts.database.kind === 'embedded') return sql`1 = 0`;
		return sql`(${column} <> ${this.name} and ${isAlive(column)})`;
	}

	/**
	 * Called by a worker on demand before it takes work. It stays for `databaseLimits.idleLeaseMs`, and then as long as it is busy.
	 *
	 * @returns Whether the others can see it. Never rejects.
	 */
	async enter(): Promise<boolean> {
		this.#enteredAtMs = this.#parts.clock.monotonicMs();
		if (this.isPresent) return true;
		this.#isWanted = true;
		this.#task.start(Infinity);
		await this.#task.runNow();
		return this.isPresent;
	}

	/** Like `enter`, for a caller that cannot wait. Does nothing unless this worker is present already. */
	stay(): boolean {
		if (this.isPresent) this.#enteredAtMs = this.#parts.clock.monotonicMs();
		return this.isPresent;
	}

	/**
	 * Deletes the rows of the workers that have died. One that is not on demand also inserts or renews its own. Call it at each poll.
	 *
	 * @param rows The name, holder and renewal of the rows of `isMember`, which the caller has just read with its own data.
	 * @returns Whether it has changed who is alive.
	 */
	async observe(rows: readonly SqlRow[]): Promise<boolean> {
		const own = rows.find(({ name }) => name === this.name);
		const others = rows.filter((row) => row !== own);
		const isStanding = this.#parts.onDemand === undefined;
		if (isStanding && own === undefined) {
			await this.#membership.join(this.#own.holder, others);
			return true;
		}
		this.#others = await this.#membership.watch(others);
		if (isStanding && own !== undefined) await this.#membership.renew(own);
		return this.#others.length < others.length;
	}

	/** Reads the rows, and observes them. */
	async poll(): Promise<void> {
		const { database } = this.#parts;
		const query = sql`select name, holder, renewal from flotilla_leases where ${this.isMember} order by name`;
		if (database.kind !== 'embedded') await this.observe(await readGrants(database, query));
	}

	/** Makes the idle ones among the others show within `leaseMs` that they are alive. @param rows Ordered by name. */
	probe(rows: readonly SqlRow[]): Promise<void> {
		return this.#membership.probe(rows.filter(({ name }) => name !== this.name));
	}

	/** Lets the others take over at once. Returns whether it has deleted a row. Never rejects: the row then expires. */
	async leave(): Promise<boolean> {
		if (this.#parts.onDemand === undefined) return this.#membership.leave();
		await this.#task.close();
		return this.#row === 'present' && this.#deleteRow().catch(() => false);
	}

	async #keepRow(): Promise<void> {
		const { clock, onDemand } = this.#parts;
		const before = this.#row;
		const isNeeded = this.#isWanted || onDemand?.isBusy() === true;
		const isIdle =
			!isNeeded && clock.monotonicMs() - this.#enteredAtMs >= databaseLimits.idleLeaseMs;
		this.#isWanted = false;
		try {
			if (before === 'present') {
				const wasAlive = await (isIdle ? this.#deleteRow() : this.#write(renewalOf(this.#own)));
				if (!wasAlive) this.#row = 'unknown';
			} else if (isNeeded) await this.#insertRow();
			else if (before === 'unknown') await this.#deleteRow();
		} catch {
			// A renewal that fails loses nothing: if the database is unavailable, it is for the others too.
			if (this.#row !== 'present') this.#row = 'unknown';
		}
		if (this.#row === 'unknown' && before !== 'unknown' && this.#task.isActive)
			onDemand?.onLost?.();
		this.#task.wakeIn(this.#row === 'present' ? renewalIntervalMs : databaseLimits.pollIntervalMs);
	}

	async #insertRow(): Promise<void> {
		const { name, holder } = this.#own;
		this.#enteredAtMs = this.#parts.clock.monotonicMs();
		await this.#write(sql`
			insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, ${this.#writes + 1})
			on conflict (name) do update set renewal = excluded.renewal`);
		this.#row = 'present';
	}

	#deleteRow(): Promise<boolean> {
		// From now on `enter` waits, and inserts it again.
		this.#row = 'absent';
		return this.#write(releaseOf(this.#own));
	}

	/** Returns whether the statement has changed the row. */
	#write(statement: Sql): Promise<boolean> {
		this.#writes++;
		return changeGrant(this.#parts.database, statement);
	}
}
