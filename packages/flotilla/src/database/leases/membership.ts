import type { Clock } from '../../host/clock.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import { singleStatement } from '../session/single-statement.ts';
import { type Sql, sql } from '../statements/sql.ts';
import { GrantWatcher } from './grant-watcher.ts';
import { changeGrant, type Grant, releaseOf, renewalOf } from './lease-table.ts';

/** An idle member renews its lease at this interval, and is gone after three of them. */
const idleRenewalMs = 60_000;

/** How often a member renews its lease after a probe, once for each poll. */
const renewalsPerProbe = 10;

export interface MembershipParts {
	readonly database: Database;
	readonly clock: Pick<Clock, 'monotonicMs'>;
	/** The name of the group, such as `delivery`. */
	readonly group: string;
	/** The unique name of this member. */
	readonly name: string;
	/** How long a probed member must go without a renewal before it counts as gone. */
	readonly leaseMs: number;
	/** Whether all members count as probed, because they have a row only while others depend on them. */
	readonly isAlwaysProbed?: boolean;
}

/**
 * Knows which processes that share a database are alive, and writes almost nothing while nobody needs to know. Each member
 * has a row in `flotilla_leases`, and counts up in it once a minute. A process that depends on the others probes them: it
 * sets their counts below zero. A member with such a count renews at each poll, or is gone after `leaseMs`.
 *
 * Its owner polls the rows, at least three times within `leaseMs`, and passes them on. No clocks are compared.
 */
export class Membership {
	/** The name of the row of this member. */
	readonly name: string;
	/** The condition that selects the rows of the group. */
	readonly isMember: Sql;
	readonly #parts: MembershipParts;
	readonly #watcher: GrantWatcher;
	#own: Grant | undefined;
	#renewedAtMs = -Infinity;

	constructor(parts: MembershipParts) {
		this.#parts = parts;
		this.name = `${parts.group}/${parts.name}`;
		this.isMember = sql`name like ${`${parts.group}/%`}`;
		this.#watcher = new GrantWatcher(parts.database, parts.clock);
	}

	/**
	 * Inserts the row of this member, and probes the others, because it may replace one that has crashed.
	 *
	 * @param holder The description that others see.
	 */
	async join(holder: string, others: readonly SqlRow[]): Promise<void> {
		const { database, clock } = this.#parts;
		const { name } = this;
		this.#own = { name, holder };
		this.#renewedAtMs = clock.monotonicMs();
		await this.probe(others);
		await changeGrant(
			database,
			sql`
			insert into flotilla_leases (name, holder, renewal) values (${name}, ${holder}, 0)
			on conflict (name) do nothing`,
		);
	}

	/** Renews the row of this member if that is due. */
	async renew(own: SqlRow): Promise<void> {
		const { database, clock } = this.#parts;
		const nowMs = clock.monotonicMs();
		const intervalMs = isProbed(own) ? databaseLimits.pollIntervalMs / 2 : idleRenewalMs;
		if (this.#own === undefined || nowMs - this.#renewedAtMs < intervalMs) return;
		await changeGrant(database, renewalOf(this.#own));
		this.#renewedAtMs = nowMs;
	}

	/** Deletes the row of this member, and says whether it had one. Never rejects: the row then expires. */
	async leave(): Promise<boolean> {
		if (this.#own === undefined) return false;
		return changeGrant(this.#parts.database, releaseOf(this.#own)).catch(() => false);
	}

	/**
	 * Makes the idle ones among these members show within `leaseMs` that they are alive.
	 *
	 * @param rows Ordered by name, so that two processes lock them in the same order.
	 */
	async probe(rows: readonly SqlRow[]): Promise<void> {
		const { database } = this.#parts;
		const probes = rows
			.filter((row) => !isProbed(row))
			.map(
				({ name }) => sql`
				update flotilla_leases set renewal = ${-renewalsPerProbe} where name = ${String(name)} and renewal >= 0`,
			);
		if (probes.length === 0) return;
		await singleStatement(database.reserved ?? database, 'transaction', (session) =>
			Promise.all(probes.map((probe) => session.query(probe))),
		);
	}

	/** Returns the living members among these, in their order. Deletes the rows of the others. */
	watch(rows: readonly SqlRow[]): Promise<readonly Grant[]> {
		const { leaseMs, isAlwaysProbed } = this.#parts;
		const idleLeaseMs = isAlwaysProbed ? leaseMs : Math.max(leaseMs, 3 * idleRenewalMs);
		return this.#watcher.expire(rows, (grant) => (isProbed(grant) ? leaseMs : idleLeaseMs));
	}
}

/** Whether the member of a row must renew it at each poll. */
function isProbed({ renewal }: { readonly renewal?: unknown }): boolean {
	return Number(renewal) < 0;
}
