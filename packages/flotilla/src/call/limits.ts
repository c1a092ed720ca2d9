/** Fixed bounds of calls. */
export const callLimits = {
	/** Failed nested commands per handler; further ones fail with `FLOTILLA_OVERLOADED`. */
	failedNestedCommands: 1_000,
	/** Resilience policies that a process tracks for one service; beyond it, the least recently used one is reset. */
	resilientTargets: 1_000,
	/** Silence after which a streaming call no longer counts towards `callsPerService`. */
	quietStreamMs: 1_000,
	/** Size of the progress in a heartbeat, as JSON. */
	progressLength: 4_096,
	/** Shortest interval at which the progress of a job is sent to its queue, and at which it is stored there. */
	progressIntervalMs: 1_000,
	/** Longest interval at which a call asks again while its tenant is moving. */
	pausedRetryMs: 250,
	/** Share of `callsInFlight` that may wait for a tenant that is moving; further calls fail with `FLOTILLA_WRONG_SHARD`. */
	pausedCallsShare: 0.25,
} as const;
