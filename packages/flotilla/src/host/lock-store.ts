/**
 * A server that keeps locks, such as etcd. A lock is a queue of claims: the first claim holds it, the others wait. Every
 * implementation passes `lockSuite` of `@flotilla/conformance`.
 */
export interface LockStore {
	/**
	 * Opens the locks of a service, which are apart from those of other services. Connects at their first use.
	 *
	 * @param service Its name: `a-z`, `0-9` and `-`.
	 */
	openLocks(service: string): LockQueues;
}

/** The locks of one service. A request rejects with any error when the store is unavailable; it may have taken effect. */
export interface LockQueues {
	/** Prepares the requests for a claim, and sends none. */
	ticket(claim: LockClaim): LockTicket;
	/** Lists all claims, in any order. Expired ones may be among them. */
	list(): Promise<readonly QueuedClaim[]>;
	/** Closes connections and timers. The remaining claims expire. */
	close(): Promise<void>;
}

/** One request for a lock. The store keeps the result of `encodeClaim`. */
export interface LockClaim {
	/** The name of the lock: well-formed text without U+0000. */
	readonly name: string;
	/** A UUID of version 7, which no other claim has. */
	readonly id: string;
	/** The instance that asks, for operators. */
	readonly instance: string;
	/** The time after which the claim expires without a renewal, in whole milliseconds: 1_000 to 3_600_000. */
	readonly ttlMs: number;
	/** The ids of the claims that the same call holds already, the oldest first. They reveal deadlocks. */
	readonly holds: readonly string[];
}

/** A claim in the queue of its lock. */
export interface QueuedClaim extends LockClaim {
	/** The fencing token: a safe integer above that of every earlier claim of the lock. It orders the queue. */
	readonly token: number;
}

/** The requests for one claim. `take` comes first and once; the others follow after it has settled. */
export interface LockTicket {
	/** Appends the claim to the queue of its lock. */
	take(): Promise<LockPlace>;
	/**
	 * Resolves when the claim is the first of its queue, and never for one that expired before its turn. Rejects after
	 * `signal` has aborted. May be called again after a failure.
	 */
	wait(signal: AbortSignal): Promise<void>;
	/** Restarts the lifetime of the claim. Returns `false`, and changes nothing, when the claim is gone. */
	renew(): Promise<boolean>;
	/** Removes this claim and no other, also after a failed `take`. Wakes only the next waiter. Idempotent. */
	release(): Promise<void>;
}

/** The place that a claim got in its queue. */
export interface LockPlace {
	/** See `QueuedClaim`. */
	readonly token: number;
	/** The number of claims before it; 0 when it holds the lock. */
	readonly ahead: number;
	/** The lifetime in milliseconds, where the store may grant a shorter one than the claim asks for. */
	readonly ttlMs?: number;
}

/** Encodes a claim as JSON. `ttlMs` is stored as `lastsMs`, which instances of every release read. */
export function encodeClaim({ name, id, instance, ttlMs, holds }: LockClaim): string {
	return JSON.stringify({ name, id, instance, lastsMs: ttlMs, holds });
}

/** Reverses `encodeClaim`. */
export function decodeClaim(json: string): LockClaim {
	const { name, id, instance, lastsMs, holds } = JSON.parse(json);
	return { name, id, instance, ttlMs: lastsMs, holds };
}
