/** Fixed bounds of database access. */
export const databaseLimits = {
	/** Interval at which a service polls for events, jobs and changes, in case a notification was lost. */
	pollIntervalMs: 1_000,
	/** How long an instance keeps the lease of jobs, sagas, a projection or a connector after its last work. */
	idleLeaseMs: 3_000,
	/**
	 * After the wall clock jumps forward by more than this, nothing expires until it has stayed there for as long: a
	 * day.
	 */
	clockJumpMs: 86_400_000,
	/** Attempts to update a versioned row in one transaction; then `FLOTILLA_DATABASE_CONTENTION`. */
	rowUpdateAttempts: 10,
	/** SQLite transactions that share a COMMIT. More would delay the first of them for little gain. */
	transactionsPerCommit: 256,
	/** Bytes of items, such as messages, that the platform puts into one transaction or one statement. A larger item is alone. */
	batchBytes: 1_048_576,
	/** Rows of a result from which a generated function converts them. A general loop converts fewer. */
	rowsForBuilder: 32,
	/** Such functions in a process, one for each list of columns. A further one replaces the oldest. */
	rowBuilders: 500,
	/** Snapshots of one SQLite database that run before other queued work. */
	snapshotsPerTurn: 256,
	/** Turns of the event loop that a growing batch of SQLite transactions or snapshots may wait. More gain little. */
	batchDelayTurns: 2,
	/** Further turns that a group of SQLite transactions may wait while it is much smaller than the recent ones. */
	commitDelayTurns: 12,
	/** The time after which such a group waits for no further turn. */
	commitDelayMs: 10,
	/** Delay between attempts to purge erased data from a write-ahead log that another process reads. */
	purgeRetryDelayMs: 10_000,
	/** How long one attempt of a migration waits for a lock on PostgreSQL, and so delays the queries behind it. */
	migrationLockTimeoutMs: 500,
	/** How long `flotilla migrate` keeps the tables of one service on PostgreSQL locked while it migrates others. */
	migrationHoldMs: 3_000,
	/** A connection that the server has closed fails within this time. Only a server that does not respond takes longer. */
	closedConnectionMs: 1_000,
	/** Timeout for a read replica to report its position; then the read goes to the primary. */
	replicaTimeoutMs: 1_000,
	/** How long a read replica still serves `eventual` reads after it has been promoted. */
	promotedReplicaMs: 10_000,
	/** How long a read replica may lack the mark of a new run of its primary; then it is reported, and serves no reads until it has it. */
	historyMarkMs: 10_000,
	/** Delay between the writes of that mark, while the read replica lacks it. */
	historyRetryMs: 1_000,
	/** How long reads go to the primary after its read replica has failed. */
	replicaCooldownMs: 5_000,
} as const;
