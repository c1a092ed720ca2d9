/** Fixed bounds of event sourcing. */
export const aggregateLimits = {
	/** Events of aggregates that one statement reads, and the largest page of `history`. */
	readBatchSize: 100,
	/** Replayed events after which a step of a verification ends, at the next snapshot. */
	verificationBatchSize: 5_000,
	/** Characters of the state of an aggregate, as JSON. A change that exceeds it is rejected. */
	stateLength: 4_194_304,
	/** Characters of the states of one service in memory; beyond it, the least recently used are evicted. */
	cacheLength: 16_777_216,
	/** Delay after a change until its events are sealed: the hash of the chain is stored. */
	sealDelayMs: 1_000,
} as const;
