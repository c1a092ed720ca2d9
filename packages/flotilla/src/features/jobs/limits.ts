/** Fixed bounds of jobs. */
export const jobLimits = {
	/** How far in the future a job may be due, and how long a saga may wait: 10 years. */
	delayMaxMs: 315_576_000_000,
	/** Due jobs that one statement reads, in addition to those in memory. */
	readBatchSize: 64,
	/** Jobs with an ordering key that one statement puts in order. */
	orderingBatchSize: 1_000,
	/** Interval at which the jobs of a service are counted. */
	countIntervalMs: 10_000,
} as const;
