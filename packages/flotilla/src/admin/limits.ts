/** The fixed bounds of the operator API. */
export const adminLimits = {
	/** Items in one page; the rest follows its cursor. */
	pageItems: 1_000,
	/** Characters of the items of one service or process, after which their page ends early. */
	pageLength: 1_048_576,
	/** Items that a bulk action changes in one transaction. */
	bulkBatchSize: 100,
	/** Items of one bulk action; with more it is rejected. */
	bulkItems: 1_000_000,
	/** Attempts of a batch of a bulk action whose service is unavailable, a second apart. */
	bulkAttempts: 30,
	/** Time for a process to accept an operation; after it the process is reported as unreachable. */
	surveyTimeoutMs: 5_000,
	/** Time for an operation whose definition has no `timeoutMs`. */
	timeoutMs: 10_000,
} as const;
