/** Fixed bounds of sessions. */
export const sessionLimits = {
	/** Expired sessions that each sign-in deletes. */
	sweepBatchSize: 100,
	/** How long a refresh token may be reused after its exchange, and the shortest time between two exchanges. */
	refreshReuseMs: 30_000,
	/** How long a new signing key is published before it signs, because verifiers cache keys. */
	keyPublicationMs: 3_600_000,
} as const;
