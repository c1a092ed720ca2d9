/** Fixed bounds that all implementations of the host and its engines share. */
export const hostLimits = {
	/**
	 * How long a transaction waits for a prepared one. On SQLite every writer waits, and then fails with
	 * `FLOTILLA_DATABASE_UNAVAILABLE`. On PostgreSQL a transaction waits for any locked row, and then fails with
	 * `FLOTILLA_DATABASE_CONTENTION`.
	 */
	preparedWaitMs: 5_000,
	/** Prepared statements cached for one connection. */
	cachedStatements: 500,
	/** Bytes queued on one connection before `write` signals backpressure. */
	writeBufferBytes: 1_048_576,
	/** Connections whose handshake is incomplete; beyond it, the oldest is closed. */
	pendingHandshakes: 1_000,
	/** Interval at which an instance with lock waiters polls for dead holders and deadlocks. */
	lockPollIntervalMs: 500,
	/** Tokens that one setting lists during a rotation; a longer list is rejected. */
	tokensInList: 4,
	/** Characters of a token; a shorter one is rejected. */
	tokenLengthMin: 16,
} as const;
