/** Fixed bounds of sagas. */
export const sagaLimits = {
	/** Signals queued for one saga; further ones are rejected with `FLOTILLA_OVERLOADED`. */
	queuedSignals: 1_000,
	/** Sagas that one poll takes over. */
	takeoverBatchSize: 50,
	/** How long a compensation waits for the saga's code to reach the steps in its journal. */
	compensationReplayMs: 10_000,
	/** Characters of the last error of a saga; the rest is truncated. */
	errorLength: 10_000,
	/** Interval at which the sagas of a service are counted. */
	countIntervalMs: 10_000,
} as const;
