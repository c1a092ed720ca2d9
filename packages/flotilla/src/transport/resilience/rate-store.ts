/** A server that counts rates for several processes together. */
export interface RateStore {
	/** Connects to nothing yet. The caller closes the result. */
	openRates(): SharedRates;
}

/** The counts on such a server: the algorithm of `RateLimiter`, by the clock of the server. */
export interface SharedRates {
	/**
	 * Connects if necessary, and deletes clients that have their whole rate again. Call it first, after every
	 * failure, and now and then. Rejects when the server is unavailable.
	 */
	maintain(): Promise<void>;
	/**
	 * Grants as much of each claim as its rate allows, atomically. No two claims have the same key. Returns one
	 * grant for each, in any order. When it rejects, the claims may have been counted.
	 */
	take(claims: readonly RateClaim[]): Promise<readonly RateGrant[]>;
	close(): Promise<void>;
}

/** The requests of one client under one rate. All numbers are integers, 1 or more. */
export interface RateClaim {
	/** Names the rate and the client. */
	readonly key: string;
	readonly wanted: number;
	/** The time after which the client gets one request back. */
	readonly intervalUs: number;
	/** The requests that may come at once. */
	readonly burst: number;
}

/** The response to the claim with the same key. */
export interface RateGrant {
	readonly key: string;
	/** 0 to `wanted`. */
	readonly granted: number;
	/** The time until the client has its whole rate again. */
	readonly usedUs: number;
}
