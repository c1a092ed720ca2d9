/** Fixed bounds of the connections between instances, of discovery, and of the resilience policies. */
export const transportLimits = {
	/** Timeout for connecting to an instance, and again for the handshake. */
	connectTimeoutMs: 3_000,
	/** Connections from other instances; further ones are closed. */
	inboundConnections: 10_000,
	/**
	 * Bytes queued for an instance. Beyond it, calls fail with `FLOTILLA_OVERLOADED`, and a peer that does not read
	 * its responses is disconnected.
	 */
	sendBufferBytes: 67_108_864,
	/** Silence after which an instance that owes a response gets a ping. */
	pingIntervalMs: 2_000,
	/** Silence after which an idle instance gets a ping. */
	idlePingIntervalMs: 10_000,
	/** Timeout for a `pong`; then the connection is closed. */
	pongTimeoutMs: 4_000,
	/** Silence after which the connection of a calling instance is closed: a live one would have sent a ping. */
	idleTimeoutMs: 30_000,
	/** How long a stopping process waits for its callers to close their connections. */
	disconnectTimeoutMs: 1_000,
	/** First delay before reconnecting to an instance that failed. */
	reconnectBackoffMinMs: 50,
	/** Longest delay before reconnecting to an instance that failed. */
	reconnectBackoffMaxMs: 2_000,
	/** Window in which a circuit breaker counts calls. */
	breakerWindowMs: 10_000,
	/** Calls in this window below which a circuit breaker does not open. */
	breakerMinCalls: 20,
	/** How long a circuit breaker rejects calls before its first probe. */
	breakerOpenMinMs: 1_000,
	/** Longest delay between two probes of an external system. An instance of the fleet is probed each `breakerOpenMinMs`. */
	breakerOpenMaxMs: 30_000,
	/** How long a probe of an instance may be without a response before the next one begins. */
	breakerProbeWaitMs: 2_000,
	/** A missed deadline that the caller has shortened to less than this does not count as a failure. */
	breakerMinDeadlineMs: 1_000,
	/** Window in which calls and retries are counted for the retry budget. */
	retryBudgetWindowMs: 10_000,
	/** Retries to one service, as a share of its calls. */
	retryBudgetRatio: 0.2,
	/** Retries to one service that are allowed in each window, however few calls there are. */
	retryBudgetMin: 100,
	/** Time in which a latency sample of an instance loses most of its weight. */
	latencyDecayMs: 10_000,
	/** How long a newly connected instance gets fewer calls than the others. */
	slowStartMs: 10_000,
	/** Keys that one rate limiter tracks; beyond it, the least recently used one is reset. */
	rateLimitedKeys: 100_000,
	/** How long a proxy avoids a target that it could not reach. Then one request probes the target. */
	ejectionMs: 5_000,
	/** Ejected targets that a proxy tracks; beyond it, the oldest one gets requests again. */
	ejectedTargets: 1_000,
	/** Tenants of a sharded service whose shard a process remembers; beyond it, it forgets all, and is redirected again. */
	routedTenants: 100_000,
	/** Redirects between shards that a request follows at once; further ones wait as during a move. */
	shardRedirects: 3,
} as const;
