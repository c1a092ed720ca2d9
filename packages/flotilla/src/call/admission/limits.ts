/** Fixed bounds of admission control. */
export const admissionLimits = {
	/** The length of a turn of the event loop that a saturated process aims at. */
	turnMs: 10,
	/** Requests that may start in each turn if they take little time at first, so that they still share their commits. */
	startsMin: 16,
	/** Requests that start without waiting in one turn. Those that were read together do not show their cost before the last has started. */
	directStarts: 64,
	/** The longest time between two turns of work in which a saturated process only accepts connections and reads. */
	acceptFirstMs: 100,
	/** How long it waits before that for handlers that continue after responses from the network. */
	unheldWorkMs: 250,
	/** How many times as long as `admissionDelayMs` a burst may last, and its requests may wait. */
	burstFactor: 3,
	/** Requests ahead of one that still counts as a burst under overload. */
	nearFront: 8,
	/** Transactions or reads of new calls that may always wait in the queue of a database. */
	databaseWaitingMin: 4,
	/** Those that may wait in the queue of a database that has been idle. Further ones take turns before it. */
	databaseWaitingFirst: 64,
	/** Requests of one command that may always wait for its outcome. */
	outcomesMin: 32,
	/** Those that may start at once although no outcome has arrived lately. */
	outcomesFirst: 128,
	/** The time over which the usual time to an outcome rises. */
	usualOutcomeMs: 60_000,
	/** The recent time from which the rate of a queue is measured. */
	rateWindowMs: 1_000,
	/** The interval at which waiting requests are checked. */
	checkMs: 25,
	/** The delay that a rejected caller is asked to keep, as in `Retry-After`. */
	retryAfterMs: 1_000,
	/** The shortest interval between two warnings about one overloaded resource. */
	warningMs: 10_000,
} as const;
