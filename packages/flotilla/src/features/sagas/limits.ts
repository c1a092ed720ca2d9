/** Fixed bounds of sagas. */
export const sagaLimits = {
	/** Signals queued for one saga; further ones are rejected with `FLOTILLA_OVERLOADED`. */
	queuedSignals: 1_000,
	/** Sagas that one poll takes over. */
	takeoverBatchSize: 50,
	/** Failures of a saga because of a bug, without progress in between, after which it is blocked. */
	sagaBugs: 5,
	/** Failed attempts to compensate a saga after which it is blocked: about an hour. */
	sagaUndoAttempts: 66,
	/** Longest delay between two attempts of a saga. */
	sagaRetryMaxMs: 60_000,
	/** How long a compensation waits for the saga's code to reach the steps in its journal. */
	compensationReplayMs: 10_000,
	/** Characters of the last error of a saga; the rest is truncated. */
	errorLength: 10_000,
	/** Interval at which the sagas of a service are counted. */
	countIntervalMs: 10_000,
} as const;
