/** Fixed bounds of webhooks. */
export const webhookLimits = {
	/** The `data` of a message as JSON, in UTF-8. A larger message is rejected when it is enqueued. */
	dataBytes: 262_144,
	/** The characters of the URL of an endpoint. A longer one is rejected. */
	urlLength: 2_048,
	/** The types that one endpoint selects. A longer list is rejected. */
	typesPerEndpoint: 100,
	/** The requests in flight to one endpoint, in each of the two lanes. Further ones wait. */
	requestsPerEndpoint: 3,
	/** The attempts that the log keeps of one delivery. Earlier ones are dropped. */
	loggedAttempts: 20,
	/** The start of a response's body that the log keeps. The rest is not read. */
	responseBytes: 512,
	/** The deliveries that one transaction replays or deletes. */
	batchSize: 1_000,
	/** The endpoints whose logs one hourly sweep prunes, beginning with the oldest log. */
	sweptEndpoints: 50_000,
	/** How long an endpoint with more than `deliveriesPerEndpoint` pending deliveries may fail before a sweep disables it. */
	backlogGraceMs: 3_600_000,
	/** How long a replaced secret still signs beside its successor: 24 hours. */
	secretOverlapMs: 86_400_000,
	/** How long an unused connection stays open. Many servers close theirs after 5 seconds. */
	idleConnectionMs: 4_000,
} as const;
