import {
	changeGrant,
	expiryOf,
	type ObservedGrant,
	observeGrant,
	releaseOf,
	renewalOf,
} from '../../database/leases/lease-table.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import { hostLimits } from '../../host/limits.ts';
import type {
	LockClaim,
	LockPlace,
	LockQueues,
	LockTicket,
	QueuedClaim,
} from '../../host/lock-store.ts';
import { lockLimits } from './limits.ts';
import { Poller } from './poller.ts';
import {
	append,
	claimOf,
	grantOf,
	isFirstInQueue,
	readClaims,
	readQueue,
	remove,
} from './queue-table.ts';

/** A claim of this process that does not hold its lock yet. */
interface Waiter {
	readonly lock: string;
	readonly wake: () => void;
}

/**
 * The locks of a service in its own database, on any engine. The database expires nothing: a process that sees a claim
 * stay unchanged for its `ttlMs` deletes exactly that renewal of it.
 */
export class SqlLocks implements LockQueues {
	readonly #database: Database;
	readonly #clock: Clock;
	/** By the names of their rows, which are also the notifications that wake them. */
	readonly #waiters = new Map<string, Waiter>();
	/** The last sightings, by lock and row. They outlive a wait, which may be shorter than `ttlMs`. */
	readonly #seen = new Map<string, ReadonlyMap<string, ObservedGrant>>();
	/** The locks whose queue a poll is reading or changing. */
	readonly #polled = new Set<string>();
	readonly #polls: Poller;
	readonly #sweeps: Poller;
	#cleared: Promise<unknown> | undefined;

	/** @param database Has the tables of the platform. If it is embedded, it has no other `SqlLocks`. */
	constructor(database: Database, clock: Clock) {
		this.#database = database;
		this.#clock = clock;
		this.#polls = new Poller(clock, hostLimits.lockPollIntervalMs, async () => this.#poll());
		this.#sweeps = new Poller(clock, lockLimits.sweepIntervalMs, () => this.#sweep());
		database.onNotify((message) => this.#wake(message));
		// A counter of renewals may reach the same value again.
		database.continuity?.onBreak(() => this.#seen.clear());
	}

	ticket(claim: LockClaim): LockTicket {
		const grant = grantOf(claim);
		const turn = Promise.withResolvers<void>();
		return {
			take: () => {
				// Its notification may overtake the database's response.
				this.#waiters.set(grant.name, { lock: claim.name, wake: turn.resolve });
				return this.#take(claim);
			},
			wait: async (signal) => {
				signal.throwIfAborted();
				signal.addEventListener('abort', () => turn.reject(signal.reason), { once: true });
				this.#polls.want();
				await turn.promise;
			},
			renew: () => {
				const mayBeOvertaken = this.#database.continuity?.breaks && !this.#waiters.has(grant.name);
				const renewal = renewalOf(grant);
				return changeGrant(
					this.#database,
					mayBeOvertaken ? sql`${renewal} and ${isFirstInQueue}` : renewal,
				);
			},
			release: () => {
				this.#waiters.delete(grant.name);
				return this.#remove(claim.name, [releaseOf(grant)]);
			},
		};
	}

	async list(): Promise<readonly QueuedClaim[]> {
		await this.#clear();
		return (await readClaims(this.#database)).map(claimOf);
	}

	async close(): Promise<void> {
		this.#polls.close();
		this.#sweeps.close();
	}

	async #take(claim: LockClaim): Promise<LockPlace> {
		this.#sweeps.want();
		await this.#clear();
		const queue = await append(this.#database, claim);
		const { name, token } = queue.at(-1) as SqlRow;
		await this.#examine(claim.name, queue);
		return { token: Number(token), ahead: this.#waiters.has(String(name)) ? queue.length - 1 : 0 };
	}

	/** An embedded database has one process, so the claims from before its start are dead. */
	async #clear(): Promise<void> {
		if (this.#database.kind !== 'embedded') return;
		const all = sql`delete from flotilla_leases where lock_name is not null`;
		this.#cleared ??= changeGrant(this.#database, all).catch((error: unknown) => {
			this.#cleared = undefined;
			throw error;
		});
		await this.#cleared;
	}

	/** Wakes the first claim of a queue, and deletes the expired ones. All age together, so dead waiters add no time. */
	async #examine(lock: string, queue: readonly SqlRow[]): Promise<void> {
		const before = this.#seen.get(lock);
		const seen = new Map<string, ObservedGrant>();
		const expiries: Sql[] = [];
		for (const row of queue) {
			const sighting = observeGrant(row, before?.get(String(row.name)), this.#clock);
			seen.set(sighting.name, sighting);
			if (sighting.stillMs >= claimOf(row).ttlMs) expiries.push(expiryOf(sighting));
		}
		this.#seen.set(lock, seen);
		if (expiries.length > 0) await this.#remove(lock, expiries);
		else if (queue[0] !== undefined) this.#wake(String(queue[0].name));
	}

	async #remove(lock: string, deletions: readonly Sql[]): Promise<void> {
		const first = await remove(this.#database, lock, deletions);
		if (first === undefined) this.#seen.delete(lock);
		else if (!this.#wake(String(first.name))) this.#database.notify(String(first.name));
	}

	/** Says whether the claim waited in this process. */
	#wake(row: string): boolean {
		this.#waiters.get(row)?.wake();
		return this.#waiters.delete(row);
	}

	/** Finds dead holders and lost notifications. A lock whose rows are blocked delays no other. */
	#poll(): boolean {
		for (const { lock } of this.#waiters.values()) {
			if (this.#polled.has(lock)) continue;
			this.#polled.add(lock);
			const done = (): boolean => this.#polled.delete(lock);
			readQueue(this.#database, lock)
				.then((queue) => this.#examine(lock, queue))
				.then(done, done);
		}
		return this.#waiters.size > 0;
	}

	/** Deletes the dead claims of locks for which nobody asks again. */
	async #sweep(): Promise<boolean> {
		const queues = Map.groupBy(await readClaims(this.#database), (row) => String(row.lock_name));
		for (const lock of this.#seen.keys()) if (!queues.has(lock)) this.#seen.delete(lock);
		for (const [lock, queue] of queues) await this.#examine(lock, queue);
		return queues.size > 0;
	}
}
