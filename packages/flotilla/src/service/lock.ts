// Pages see these types, too, and their libraries lack `AsyncDisposable`.
/// <reference lib="esnext.disposable" preserve="true" />

/** How long a lock outlives its holder, and how long a call waits for it. */
export interface LockOptions {
	/**
	 * The time after which a holder that died or stands still loses the lock, in whole milliseconds: 1_000 to 3_600_000,
	 * 15_000 when absent. A living holder renews it, and keeps it for any time.
	 */
	readonly ttlMs?: number;
	/**
	 * The longest wait in milliseconds: 0 to 3_600_000, and within the deadline of the call. When absent, 5_000 or until
	 * that deadline. The store always has a second for its first answer.
	 */
	readonly waitMs?: number;
}

/** A lock that a call holds. Declare it with `await using`, which releases it after the command's transaction. */
export interface HeldLock extends AsyncDisposable {
	/**
	 * The fencing token: a safe integer above that of every earlier holder of this lock. Send it with each write to another
	 * system, which must refuse a token below the highest that it has seen.
	 */
	readonly token: number;
	/**
	 * Aborts when the holder must stop: no renewal has succeeded for two thirds of `ttlMs`, the store has dropped the
	 * lock, the call was cancelled, or the lock was released.
	 */
	readonly signal: AbortSignal;
	/** Passes the lock to the next waiter. Never rejects: if the store is away, the lock expires. Idempotent. */
	release(): Promise<void>;
}
