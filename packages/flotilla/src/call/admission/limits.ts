/** Fixed bounds of admission control. */
export const admissionLimits = {
	/** The length of a turn of the event loop that a saturated process aims at. */
	turnMs: 10,
	/** Requests that may start in each turn if they take little time at first, so that they still share their commits. */
	startsMin: 16,
	/** Requests that start without waiting in one turn. Those that were read together do not show their cost before the last has started. */
	directStarts: 64,
	/** How many times as long as `admissionDelayMs` a burst may last, and its requests may wait. */
	burstFactor: 3,
	/** Requests ahead of one that still counts as a burst under overload. */
	nearFront: 8,
	/** Transactions or reads of new calls that may always wait for a database. */
	databaseWaitingMin: 4,
	/** How long the expected wait for a database must stay too long before new calls are held back. */
	congestedMs: 100,
	/** Requests of one command that may always wait for its outcome. */
	outcomesMin: 32,
	/** The time of which the fastest outcome is taken. */
	outcomeWindowMs: 100,
	/** The recent time from which the rate of a queue is measured. */
	rateWindowMs: 1_000,
	/** The interval at which waiting requests are checked. */
	checkMs: 25,
	/** The delay that a rejected caller is asked to keep, as in `Retry-After`. */
	retryAfterMs: 1_000,
	/** The shortest interval between two warnings about one overloaded resource. */
	warningMs: 10_000,
} as const;
