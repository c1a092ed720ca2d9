/** Fixed bounds of projections. */
export const projectionLimits = {
	/** Tokens in `after` of one `read`; more fail with `FLOTILLA_POSITION_INVALID`. */
	tokensPerRead: 16,
	/** Interval at which a projection polls for a rebuild, in case a notification was lost. */
	rebuildPollIntervalMs: 10_000,
	/** How long replaced tables are kept for reads in flight, and the interval at which old tables are dropped. */
	replacedTablesRetentionMs: 60_000,
	/** How long tables are kept for a rollback after the last process of their version has stopped. */
	unusedTablesRetentionMs: 3_600_000,
	/** Interval at which a `causal` or `eventual` read polls whether its projection has reached the replica. */
	replicaPollIntervalMs: 50,
} as const;
