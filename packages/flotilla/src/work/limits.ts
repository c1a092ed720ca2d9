/** Fixed bounds of idempotency records and attempts. */
export const workLimits = {
	/** How much longer an expired record is kept while the stored work that may need it is running: a day. */
	recordExtensionMs: 86_400_000,
	/** Expired idempotency records that one transaction deletes. */
	sweepBatchSize: 500,
	/** Interval between two sweeps of expired idempotency records. */
	sweepIntervalMs: 600_000,
	/** How long the crashes of work are remembered without a further attempt: 30 days. */
	crashRetentionMs: 2_592_000_000,
	/** Interval at which a command polls an embedded database for the result of the work to which it was delegated. */
	resultPollIntervalMs: 10_000,
} as const;
