/** Fixed bounds of sagas. */
export const sagaLimits = {
	/** Characters of the id of a saga. It is a part of the idempotency keys of its calls. */
	idLength: 100,
	/** Signals queued for one saga; further ones are rejected with `FLOTILLA_OVERLOADED`. */
	queuedSignals: 1_000,
	/** Characters of the key of a signal. A longer one is rejected with `FLOTILLA_INPUT_INVALID`. */
	signalKeyLength: 255,
	/** Characters of JSON that one attempt of a step may stream. Beyond that, `write` throws `FLOTILLA_OUTPUT_INVALID`. */
	stepPiecesLength: 4_194_304,
	/** How long a piece waits for others, so that they share a commit. */
	batchDelayMs: 50,
	/** Characters of a batch of pieces. A longer piece has a batch to itself. */
	batchLength: 65_536,
	/** Batches that one statement reads for a reader of a stream. */
	pageBatches: 32,
	/** Sagas that one poll takes over, or that one statement reads for a replay check. */
	takeoverBatchSize: 50,
	/** Sagas that one statement deletes, or whose owners it checks. */
	sweepBatchSize: 500,
	/** Steps from which on a saga logs that it should continue as new. */
	longJournalSteps: 1_000,
	/** How long a replay waits for code that awaits something other than a step. */
	replayTimeoutMs: 10_000,
	/** The same, when another branch of the code waits for the end of the replay. */
	replayGraceMs: 1_000,
	/** Time after which a running saga no longer counts against `sagaConcurrency`. */
	slowMs: 2_000,
	/** All running sagas of a command, including the slow ones, as a multiple of `sagaConcurrency`. */
	slowFactor: 20,
	/** Characters of the last error of a saga; the rest is truncated. */
	errorLength: 10_000,
	/** Interval at which the sagas of a service are counted. Sleeping ones add a millisecond each to their own interval. */
	countIntervalMs: 10_000,
} as const;
