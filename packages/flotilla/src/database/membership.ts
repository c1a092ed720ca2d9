import type { Clock } from '../host/clock.ts';
import type { Database } from '../host/database.ts';
import { Lease } from './lease.ts';
import {
	changeGrant,
	expiryOf,
	type ObservedGrant,
	observeGrant,
	readGrants,
} from './lease-table.ts';
import { databaseLimits } from './limits.ts';
import { sql } from './sql.ts';

export interface MembershipParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The name of the group, such as `sagas`. */
	readonly group: string;
	/** The unique name of this member. */
	readonly name: string;
	/** How long the lease of a member must go without a renewal before it counts as gone. */
	readonly leaseMs: number;
	/** Makes this a member on demand, which leaves when it has had no work for a while. See `Lease.claim`. */
	readonly isBusy?: () => boolean;
}

/**
 * Knows which processes that share a database are alive. Each has its own lease, which no other competes for.
 *
 * No clocks are compared: a member is gone when its lease has not been renewed for a while. Only time in which this
 * process could read the leases counts, because nobody can renew one while the database is unavailable.
 */
export class Membership {
	readonly #parts: MembershipParts;
	readonly #prefix: string;
	readonly #entered = Promise.withResolvers<void>();
	#lease: Lease | undefined;
	/** The last renewal of each lease. */
	#seen = new Map<string, ObservedGrant>();
	#watchedMs = 0;
	#lookedAtMs = 0;

	constructor(parts: MembershipParts) {
		this.#parts = parts;
		this.#prefix = `${parts.group}/`;
	}

	/**
	 * Resolves when others can see that this member is alive. A member on demand calls it before each piece of work, and
	 * does not wait for a database that is unavailable.
	 *
	 * @param description The description that other members see. Default: its name.
	 */
	async enter(description?: string): Promise<void> {
		const { database, clock, name, leaseMs, isBusy } = this.#parts;
		if (this.#lease === undefined) {
			const grant = { name: `${this.#prefix}${name}`, holder: description ?? name };
			this.#lease = new Lease({ database, clock, leaseMs, isBusy, ...grant });
			this.#lease.start(() => this.#entered.resolve());
		}
		await (isBusy === undefined ? this.#entered.promise : this.#lease.claim());
	}

	/** Leaves the group, so that the others learn of it at once. */
	async leave(): Promise<void> {
		await this.#lease?.close();
	}

	/** Returns the descriptions of the living members, ordered by their names. Deletes the leases of the others. */
	async find(): Promise<readonly string[]> {
		const { database, clock } = this.#parts;
		const rows = await readGrants(
			database,
			sql`
				select name, holder, renewal from flotilla_leases
				where name like ${`${this.#prefix}%`} order by name`,
		);
		const nowMs = clock.monotonicMs();
		this.#watchedMs += Math.min(nowMs - this.#lookedAtMs, databaseLimits.pollIntervalMs);
		this.#lookedAtMs = nowMs;
		const before = this.#seen;
		this.#seen = new Map();
		const living: string[] = [];
		const watched = { monotonicMs: () => this.#watchedMs };
		for (const row of rows) {
			const seen = observeGrant(row, before.get(String(row.name)), watched);
			this.#seen.set(seen.name, seen);
			const isAlive = seen.stillMs < this.#parts.leaseMs;
			if (isAlive) living.push(seen.holder);
			else await changeGrant(database, expiryOf(seen));
		}
		return living;
	}
}
