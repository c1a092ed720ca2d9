/** Fixed bounds of the host on Node. */
export const nodeLimits = {
	/** Bytes of a log line; a longer one is truncated. */
	logLineBytes: 65_536,
	/** Bytes of log lines queued for a slow reader; further records are dropped and counted. */
	logBufferBytes: 8_388_608,
	/** How long a flush of the log, and so the exit of the process, waits for a blocked reader. */
	logFlushTimeoutMs: 2_000,
	/** UTF-8 bytes of a password. */
	passwordBytes: 1_024,
	/**
	 * Passwords queued for hashing; further ones fail with `FLOTILLA_OVERLOADED`. A full queue takes 4 to 8 seconds,
	 * which is within the default call timeout.
	 */
	queuedPasswords: 64,
	/** Cryptographic keys whose parsed form is cached. */
	cachedKeys: 256,
	/** Connections to the operations port of a process; beyond it, the oldest is closed. */
	operationsConnections: 100,
	/** Timeout for a complete request on the operations port. */
	operationsRequestTimeoutMs: 10_000,
} as const;
