/** Fixed bounds of the event log and its delivery. */
export const eventLimits = {
	/** Events that get their positions in one transaction, on a shared database. */
	numberingBatchSize: 512,
	/** Positions after which a writer settles the log on a server. A reader searches about so many events for a gap. */
	settlingInterval: 1_000,
	/** First delay before a reader looks again at events that wait behind a gap. It doubles up to the interval of polls. */
	heldBackDelayMs: 2,
	/** Events that one statement reads from the log. */
	readBatchSize: 512,
	/** Positions that such a statement searches for the events that its reader wants. */
	scanSize: 16_384,
	/** Events of one service in memory for one subscriber, beside those of parked keys that catch up. */
	readAhead: 2_048,
	/** Events of one ordering key among these; the others stay in the database and leave room for other keys. */
	readAheadPerKey: 128,
	/** Tenants whose backlogs stay in the database while a subscriber gets later events of others; further ones keep the order of the log. */
	tenantsBehind: 32,
	/** How long the cursor waits for the backlog of a tenant after later events were delivered: 10 minutes. Then its keys are parked. */
	overtakingMs: 600_000,
	/** Characters of a service's broadcasts that wait for connections; beyond it, only connected instances get them. */
	queuedBroadcastLength: 4_194_304,
	/** Broadcasts that the subscribers of a service handle concurrently in one process; further ones are lost. */
	broadcastsInFlight: 10_000,
	/** Commands with `awaitOutcome` whose live query has not begun; beyond it, that of the oldest reads once more. */
	awaitedOutcomes: 1_024,
	/** New events whose keys one poll reads for the live queries of a service; beyond it, all of them read again. */
	changedKeys: 4_096,
	/** Live queries of a service that read each second, in turn, although no change is known. */
	quietLiveReads: 5,
	/** The same after an event, until each has had its turn: the event may concern other keys too. */
	busyLiveReads: 32,
	/** Interval at which the only instance of a service polls its log, after as long without any work. */
	idlePollIntervalMs: 10_000,
	/** Interval at which parked keys are polled, in case an operator has retried one through another instance. */
	parkedPollIntervalMs: 30_000,
	/** Consecutive failures of an event after which its ordering key is parked. */
	attemptsBeforeParking: 5,
	/** Interval at which the cursor of a reader is saved. After a crash, later events are delivered again. */
	cursorSaveIntervalMs: 1_000,
	/** Interval at which the backlog of a subscriber is counted. Each of its parked keys adds a millisecond. */
	countIntervalMs: 10_000,
	/** Events that such a count reads. The rest of a backlog is estimated from them. */
	countedEvents: 10_000,
	/** Interval at which old events are deleted. */
	sweepIntervalMs: 3_600_000,
	/** Old events that one transaction deletes. */
	sweepBatchSize: 1_000,
	/** Interval at which a service renews its subscriptions. */
	subscriptionRenewIntervalMs: 600_000,
	/** How long a service still gets events to which its newer instances no longer subscribe. */
	subscriptionTtlMs: 3_600_000,
	/** Interval at which a service polls its subscriptions, in case a notification was lost. */
	subscriptionPollIntervalMs: 10_000,
	/**
	 * How long the log keeps a new event for a reader that may still subscribe to it: 6 days. Later, a warning reports
	 * the gap.
	 */
	backfillRetentionMs: 518_400_000,
} as const;
