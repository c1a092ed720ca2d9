import type { Clock, Timer } from '../host/clock.ts';
import type { Database } from '../host/database.ts';
import { limits } from '../limits.ts';
import {
	changeGrant,
	type ObservedGrant,
	observeGrant,
	readGrants,
	releaseOf,
	renewalOf,
} from './lease-table.ts';
import { type Sql, sql } from './sql.ts';

export interface LeaseParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The name of the task. */
	readonly name: string;
	/** The unique name of the instance. */
	readonly holder: string;
	readonly gained: () => void;
	readonly lost: () => void;
}

/**
 * Elects one of the instances that share a database for a task that would be wasteful to do in all. It
 * only saves work and is not a lock: a holder that was paused may continue for a while beside its
 * successor, so the task must tolerate that.
 *
 * It shares its table and its rule of expiry with locks, but has no queue: a waiter in a queue must write to keep its
 * place, and the other instances here only read.
 */
export class Lease {
	readonly #parts: LeaseParts;
	#held = false;
	#seen: ObservedGrant | undefined;
	#timer: Timer | undefined;
	#turning: Promise<void> | undefined;
	#closed = false;

	constructor(parts: LeaseParts) {
		this.#parts = parts;
	}

	get held(): boolean {
		return this.#held;
	}

	/** Starts to compete for the lease. */
	start(): void {
		this.#turning = this.#turn().then(() => this.#schedule());
	}

	/** Releases the lease, so that another instance can take it immediately. */
	async close(): Promise<void> {
		this.#closed = true;
		this.#timer?.cancel();
		await this.#turning;
		if (!this.#held) return;
		this.#held = false;
		// If the release fails, the lease simply expires.
		await this.#write(releaseOf(this.#parts)).catch(() => {});
	}

	#schedule(): void {
		if (this.#closed) return;
		const waitMs = this.#held ? limits.deliveryLeaseMs / 3 : limits.pollEveryMs;
		this.#timer = this.#parts.clock.setTimer(waitMs, () => {
			this.#turning = this.#turn().then(() => this.#schedule());
		});
		this.#timer.keepAlive(false);
	}

	/** Renews the lease, or tries to take it. Errors are ignored until the next attempt. */
	async #turn(): Promise<void> {
		try {
			const held = this.#held ? await this.#renew() : await this.#tryFor();
			if (held === this.#held || this.#closed) return;
			this.#held = held;
			if (held) this.#parts.gained();
			else this.#parts.lost();
		} catch {
			// The database is unreachable, for the other instances too.
		}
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
		return this.#seen.stillMs >= limits.deliveryLeaseMs ? this.#take(this.#seen) : false;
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
