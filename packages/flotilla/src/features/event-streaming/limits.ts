/** Fixed bounds of readers that pull the event log. */
export const streamingLimits = {
	/** Bytes of event data after which a page of a stream or a batch of a projection ends. */
	pageBytes: 262_144,
	/** Age at which a stream reloads a page with personal fields, which may have been erased. */
	personalPageTtlMs: 1_000,
	/** Events that one page scans for those of one ordering key. */
	eventsScannedPerKey: 16_384,
	/** How long a request waits for new events before its reader asks again. */
	longPollMs: 10_000,
	/** How far the times of events may be out of order without a stream that starts at a time missing events. */
	eventTimeSkewMs: 60_000,
	/** Longest delay between two attempts to read a log that is unavailable. */
	backoffMaxMs: 500,
	/** Interval at which a reader looks whether it has read enough of a tenant's former shard to go on with the new one. */
	arrivalPollMs: 50,
} as const;
