/** Fixed bounds of shards. */
export const shardLimits = {
	/** Tenants that a process remembers as being on its shard; beyond it, it forgets all and reads them again. */
	knownTenants: 100_000,
	/** Interval at which a new shard asks to join. */
	joinIntervalMs: 500,
	/** Approximate size of the rows that a move copies with one statement. */
	pageBytes: 2_000_000,
	/** Time for which a move waits until no schedule is due on its two shards; then it is rejected. */
	scheduleWaitMs: 60_000,
} as const;
