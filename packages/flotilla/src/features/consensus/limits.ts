/** Fixed bounds of replicated logs. */
export const consensusLimits = {
	/** Bytes after which the log of a member begins a new file. A start rewrites the last one. */
	logSegmentBytes: 8_388_608,
	/** Entries after which a member takes a snapshot. */
	snapshotAfterEntries: 100_000,
	/** Bytes of entries after which a member takes a snapshot. */
	snapshotAfterBytes: 67_108_864,
	/**
	 * Bytes of undecided entries; further ones are rejected. A promise of Paxos has twice this and two entries in one
	 * frame.
	 */
	undecidedBytes: 3_145_728,
	/** Bytes that a member has yet to write or apply; beyond it, the member ignores messages. */
	backlogBytes: 134_217_728,
	/** Connections to the port of a member; beyond it, the address with the most loses its oldest. */
	connections: 16,
	/** Messages that wait for the connection to a member; beyond it, the oldest is dropped. */
	queuedMessages: 16,
	/** Timeout for the response of a member, and for a lagging member to catch up with a read. */
	responseTimeoutMs: 2_000,
	/** Interval at which a member reports the end of its log to all others, and saves their reports. */
	witnessIntervalMs: 5_000,
	/** Logs of current and former members whose ends a member remembers; beyond it, the oldest is forgotten. */
	witnessedLogs: 64,
} as const;
