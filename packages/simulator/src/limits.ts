/** The limits of everything in this package that can grow. */
export const limits = {
	/** Worker threads of one batch of seeds. */
	jobs: 64,
	/** Default number of worker threads of one batch: one for each core, but no more than this. */
	jobsUnlessSaid: 8,
	/** How long the worker thread of a run may compute or wait before it counts as hung. A pause of the process does not count. */
	hangAfterMs: 120_000,
	/** A stuck run that has taken more real milliseconds than this is not shrunk. */
	stuckRunMs: 20_000,
	/** Bytes of a worker thread's heap above which the thread is replaced. Garbage alone reaches 300 MB between two collections. */
	workerHeapBytes: 400_000_000,
	/** Default number of runs to shrink a finding. */
	shrinkAttempts: 150,
	/** The same for a generated workload, whose runs are longer. */
	shrinkAttemptsOfWorkloads: 18,
	/** Other interleavings that are tried after the replay of a saved finding has passed, and their calls in all. */
	interleavings: 48,
	interleavedCalls: 400,
	/** Generated calls of one search of the oracles, and the events that it may spend on them, on the schedules of one request, and of two. */
	referenceCalls: 240,
	referenceEventsOfHistory: 300_000,
	referenceEventsAlone: 150_000,
	referenceEventsOfPairs: 350_000,
	/** Steps of one request before which the oracles pause it, and commits at which they let it crash. */
	pausesOfRequest: 12,
	/** Replays that shrink the calls before an anomaly. */
	shrinkAttemptsOfAnomaly: 20,
	/** The oracles search once for this many seeds of a batch. */
	seedsOfSearch: 10,
	/** The last events of a finding that are described. */
	entriesOfFinding: 20_000,
	/** Findings of one batch that are shrunk; further ones are only listed. */
	findingsShrunk: 20,
	/** Further seeds of a finding that are kept. */
	seedsOfFinding: 1_000,
	/** Seeds after which a condition that never occurred is a finding. */
	seedsThatShowAll: 20,
	/** Seeds of a simulation that run before the first is steered. Each further round is twice as long. */
	seedsBeforeSteering: 10,
	/** The last transactions, and the last actions, that a story shows of a stream or other code that may never end. */
	sideRunItems: 4,
	/** The last handlers, and the last transactions, that a run keeps for its checks and stories. */
	recordedRuns: 20_000,
	/** Migrated databases that a thread keeps for later runs, and the size of each. */
	databaseTemplates: 32,
	databaseTemplateBytes: 4_000_000,
	/** The rows of a snapshot from which a run starts, with those of the platform, and the size of its file. */
	snapshotRows: 100_000,
	snapshotBytes: 20_000_000,
	/** Queries of checks whose results a database keeps, the results of each, and the rows of a result. Others run again. */
	cachedQueries: 100,
	cachedResults: 50,
	cachedRows: 200,
	/** Characters of SQL for which a cache keeps what it has found out, such as the clauses of each statement. */
	cachedSqlLength: 500_000,
	/** Events of one run of cores, after which it counts as stuck. */
	eventsOfCores: 3_000_000,
};
