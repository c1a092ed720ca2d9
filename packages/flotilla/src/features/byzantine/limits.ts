/** Fixed bounds of replicated state machines. All members must agree on them. */
export const byzantineLimits = {
	/** Bytes of the state as JSON. A command that would exceed it fails. */
	stateBytes: 1_048_576,
	/** Bytes of a call, with its name and id, and of all calls in one request. */
	callBytes: 4_000,
	/** Bytes of a response. */
	responseBytes: 16_384,
	/** Calls that share one signed request. */
	callsPerRequest: 32,
	/** Calls queued in one process; further ones fail with `FLOTILLA_OVERLOADED`. */
	queuedCalls: 1_000,
	/** Bytes of the idempotency records that are kept for each member; beyond it, the oldest are deleted. */
	recordsBytes: 262_144,
} as const;
