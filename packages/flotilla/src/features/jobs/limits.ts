/** Fixed bounds of jobs. */
export const jobLimits = {
	/** Delay after an instance has claimed a job of a newer major version, which does not count as an attempt. */
	newerVersionDelayMs: 2_000,
	/** How far in the future a job may be due, and how long a saga may wait: 10 years. */
	delayMaxMs: 315_576_000_000,
	/** Jobs of one service that ask for their sagas at once. */
	readBatchSize: 64,
	/** Rejected jobs that one transaction deletes. */
	sweepBatchSize: 1_000,
	/** Jobs that one statement counts. */
	countBatchSize: 10_000,
	/** Jobs that one statement puts in line when they are due, or in the order of their keys. */
	orderingBatchSize: 1_000,
	/** Outcomes of jobs that one transaction records, and jobs of one lane that it claims. */
	turnSize: 256,
	/** Characters of the jobs whose outcomes one transaction records, unless it is one job. */
	turnLength: 500_000,
	/** Shortest interval at which the jobs of a service are counted. */
	countIntervalMs: 10_000,
	/** Interval at which a queue is polled if it is embedded, or has had no job since the start of the instance. */
	quietPollIntervalMs: 10_000,
	/** Jobs that are counted per second, on average, while few are enqueued. So a long queue is counted less often. */
	countedPerSecond: 1_000,
	/** The share of its time that an instance spends on looking for jobs that nobody has announced, and on counting. */
	surveyShare: 0.005,
	/** Longest interval at which an instance looks for jobs that nobody has announced. */
	surveyIntervalMaxMs: 60_000,
	/** A lane with `perSecond` claims the jobs of this time together. */
	rateWindowMs: 100,
	/** How far the times of concurrent claims may be out of order. */
	claimLagMs: 100,
	/** Delay before an instance looks again at a job that another transaction had locked. */
	lockedDelayMs: 10,
	/** Shortest interval at which a job asks whether its saga has ended. */
	sagaCheckMinMs: 50,
	/** Longest interval at which a job asks whether its saga has ended. */
	sagaCheckMaxMs: 300_000,
	/** Lateness from which on a schedule with `missed: 'skip'` leaves a run out. */
	lateRunMs: 60_000,
	/** Different timings of enqueued schedules that a process keeps compiled. */
	compiledTimings: 1_000,
} as const;
