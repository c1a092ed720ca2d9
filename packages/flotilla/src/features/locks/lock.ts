import type { TenantOptions } from '../../context/tenant-ids.ts';
import type { FeatureMembers } from '../../service/uses.ts';

/** How long a lock outlives its holder, and how long a call waits for it. */
export interface LockOptions extends TenantOptions {
	/**
	 * The time after which a holder that died or stalled loses the lock, in whole milliseconds: 1_000 to 3_600_000.
	 * Default: 15_000. A living holder renews it, and keeps it for any time.
	 */
	readonly ttlMs?: number;
	/**
	 * The longest wait in milliseconds: 0 to 3_600_000, and within the deadline of the call. Default: 5_000 or until
	 * that deadline. The store always has a second for its first response.
	 */
	readonly waitMs?: number;
}

/** A lock that a call holds. Declare it with `await using`, which releases it after the command's transaction. */
export interface HeldLock extends AsyncDisposable {
	/**
	 * The fencing token: a safe integer above that of every earlier holder of this lock. Send it with each write to another
	 * system, which must reject a token below the highest that it has seen.
	 */
	readonly token: number;
	/**
	 * Aborts when the holder must stop: no renewal has succeeded for two thirds of `ttlMs`, the store has dropped the
	 * lock, the call was cancelled, or the lock was released.
	 */
	readonly signal: AbortSignal;
	/** Passes the lock to the next waiter. Never rejects: if the store is unavailable, the lock expires. Idempotent. */
	release(): Promise<void>;
}

/**
 * One term of an elected instance: the argument of a function in `elect`.
 *
 * @typeParam T The service's transaction: `Transaction<typeof Orders>`.
 */
export interface Leadership<T> {
	/** The fencing token of this term: a safe integer above that of every earlier term. */
	readonly token: number;
	/** Aborts when the term ends. From then on, the calls, reads and transactions of the leader fail. */
	readonly signal: AbortSignal;
	/**
	 * Runs `work` in a fenced transaction, under the rules of `tx`. A leader may run any number of them. They have no
	 * idempotency key: keep the progress in the same transaction.
	 *
	 * @throws {FlotillaError} `FLOTILLA_LOCK_LOST` after the end of the term. Nothing was written.
	 */
	tx<Result>(work: (t: T) => Promise<Result> | Result): Promise<Result>;
}

/** The member that `locks` adds to the environment. */
export interface LockEnvironment {
	/**
	 * Takes a lock among all instances of this service; waiters get it in order. **A holder that stalled can overlap
	 * with its successor**: only `t.fence(held)`, or a check of `held.token`, keeps its writes out. The lock is not
	 * reentrant, and cannot be taken inside a transaction.
	 *
	 * @param name 1 to 255 characters. Each tenant has its own lock of this name, unless the options say otherwise.
	 * @throws {FlotillaError} `FLOTILLA_LOCK_BUSY`, `FLOTILLA_DEADLOCK`, `FLOTILLA_LOCK_LOST`, `FLOTILLA_OVERLOADED`,
	 *   `FLOTILLA_DEADLINE_EXCEEDED`, `FLOTILLA_TENANT_REQUIRED`, `FLOTILLA_UNAVAILABLE` or an error of the database:
	 *   all with `effect: 'none'`.
	 * @example
	 * await using held = await lock(`report ${month}`);
	 * return tx(async (t) => { await t.fence(held); … });
	 */
	lock(name: string, options?: LockOptions): Promise<HeldLock>;
}

/** The member that `locks` adds to transactions. */
export interface LockTransaction {
	/**
	 * Lets this transaction commit only if no successor has got the lock, and keeps successors out until the commit. A
	 * failure rolls the transaction back, even if it is caught.
	 *
	 * @throws {FlotillaError} `FLOTILLA_LOCK_LOST`
	 * @throws {TypeError} The lock was released or belongs to another service, or the command takes part in `atomic`.
	 */
	fence(held: HeldLock): Promise<void>;
}

/** The member that `locks` lets a service return. */
export interface Elections<T> {
	/**
	 * Functions that run in one of all instances, for all tenants, until their `signal` aborts; then another instance runs them.
	 * One that returns stays the leader. One that throws resigns, and campaigns again a second later.
	 */
	readonly elect?: Readonly<Record<string, (leadership: Leadership<T>) => unknown>>;
}

/** The members that `locks` adds to a service. */
export interface LockMembers extends FeatureMembers {
	readonly environment: LockEnvironment;
	readonly transaction: LockTransaction;
	readonly implementation: Elections<this['~t']>;
}
