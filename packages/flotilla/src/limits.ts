/** The value of `limits.jsonDepth` for code in pages, which need not load the whole table. */
export const jsonDepthMax = 200;

/** The value of `limits.issuePathLength`, for the same reason. */
export const issuePathLengthMax = 1_000;

/** The value of `limits.jobsUnderWay`, for the same reason. */
export const jobsUnderWayMax = 64;

/** The value of `limits.jobsUnderWayOfCommand`, for the same reason. */
export const jobsUnderWayOfCommandMax = 32;

/**
 * Every bound on something that can grow. docs/reference/limits.md is generated from this table. This
 * file imports nothing, so every layer may use it.
 */
export const limits = {
	/** Calls in progress in one process; further ones fail with `FLOTILLA_OVERLOADED`, background work from half of it. */
	callsUnderWay: 10_000,
	/** Open streaming results in one process; further ones fail with `FLOTILLA_OVERLOADED`. */
	streamsOpen: 10_000,
	/** Depth of calls within calls. Deeper calls fail: the usual cause is a cycle between services. */
	callDepth: 32,
	/** Commands that one handler has called in vain; further ones fail with `FLOTILLA_OVERLOADED`. */
	innerCommandsUnanswered: 1_000,
	/** Nesting depth of objects and arrays in values that cross a service boundary. */
	jsonDepth: jsonDepthMax as typeof jsonDepthMax,
	/** Characters of a key in the path of an issue, and of the path before it; the rest is omitted. */
	issuePathLength: issuePathLengthMax as typeof issuePathLengthMax,
	/** Label sets of one metric; further ones are counted together as `other`. */
	seriesPerMetric: 2_000,
	/** Attributes of a span; a definition with more is refused. */
	spanAttributes: 8,
	/** Characters of the error of a span; the rest is only in the log. */
	spanErrorLength: 512,
	/** Spans that wait for the next export; further ones replace the oldest, which are counted. */
	exportedSpans: 65_536,
	/** Characters of an idempotency key. */
	idempotencyKeyLength: 255,
	/** How long idempotency records are kept, of commands and of delivered events: 7 days. */
	recordsKeptMs: 604_800_000,
	/** A wall clock that jumps forward by more than this must stay there so long before records and events expire: a day. */
	clockJumpMs: 86_400_000,
	/** Crashes in a row whose job or event a data folder remembers; earlier ones are forgotten. */
	crashesKept: 200,
	/** Jobs and events whose beginning and end a process notes after a kill; of later ones only the suspects. */
	crashWorkWatched: 1_000,
	/** The longest pause of a job or an event that was running at several kills of its process: an hour. */
	crashPauseMaxMs: 3_600_000,
	/** How far in the future the timestamp of a generated idempotency key may lie. */
	idempotencyKeyAheadMs: 86_400_000,
	/** How much longer a record is kept each time that the saga which may need it has not ended: a day. */
	recordsRenewedMs: 86_400_000,
	/** Expired idempotency records that one sweep deletes in a transaction. */
	recordsSweptAtOnce: 500,
	/** The time between two sweeps of expired idempotency records. */
	recordsSweepEveryMs: 600_000,
	/** Characters of a recorded answer, as JSON. */
	answerLength: 4_194_304,
	/** Characters of the last error of a parked key or a job. */
	errorLength: 4_096,
	/** Events of one transaction. */
	eventsPerTransaction: 1_000,
	/** Characters of the data of one event, as JSON. */
	eventLength: 1_048_576,
	/** Characters of an ordering key. */
	orderingKeyLength: 255,
	/** Rows that one `t.all` returns. */
	rowsPerQuery: 10_000,
	/** Tries of one change of a versioned row in one run of a transaction; then `FLOTILLA_DATABASE_CONTENTION`. */
	rowChangeTries: 10,
	/** Events that get their positions in one transaction, on a database of several processes. */
	eventsNumberedAtOnce: 512,
	/** Events that one statement reads from the log. */
	eventsReadAtOnce: 512,
	/** Events of one service in memory for one subscriber. */
	eventsReadAhead: 2_048,
	/** Events of one ordering key among these: the others wait in the database and leave room for other keys. */
	eventsReadAheadOfKey: 128,
	/** Concurrent deliveries to one subscriber, each for another ordering key. */
	deliveriesUnderWay: 64,
	/** Characters of a service's events for every instance that wait for connections. Beyond, only connected instances get them. */
	broadcastLengthWaiting: 4_194_304,
	/** Events for every instance that the subscribers of a service handle at once, in one process. Further ones are lost. */
	broadcastsUnderWay: 10_000,
	/** Messages of a broker that an inbound connector takes in one transaction. */
	feedMessagesAtOnce: 128,
	/** Rejected messages that an inbound connector keeps. Then it waits until an operator has retried or dropped some. */
	feedMessagesRejected: 1_000,
	/** The longest pause between two attempts to deliver an event. */
	deliveryRetryMaxMs: 30_000,
	/** Failures of an event in a row after which its ordering key is parked. */
	attemptsBeforeParking: 5,
	/** Parked keys of a reader that `flotilla events` shows. */
	parkedKeysListed: 1_000,
	/** How often the cursor of a reader is saved. After a crash, the events since then come again. */
	cursorSavedEveryMs: 1_000,
	/** How often the events that wait for a subscriber are counted. */
	eventsCountedEveryMs: 10_000,
	/** How long the log keeps events that every reader has passed: 7 days. */
	eventsKeptMs: 604_800_000,
	/** How long the log keeps events for a reader that is not running: 30 days. */
	readerKeptMs: 2_592_000_000,
	/** How often old events are deleted. */
	logSweepEveryMs: 3_600_000,
	/** Old events that one transaction deletes. */
	eventsDeletedAtOnce: 1_000,
	/** Bytes of event data after which a page of a stream or a batch of a view ends. */
	logPageBytes: 262_144,
	/** The age at which a stream reads a page with personal fields again, because they may be erased by now. */
	revealedPageKeptMs: 1_000,
	/** Positions in which one page looks for the events of one ordering key. */
	positionsReadForKey: 16_384,
	/** How long a request waits for the log to grow; then its reader asks again. */
	logAwaitedMs: 10_000,
	/** How far the times of events may be out of order without a stream from a time missing its first events. */
	eventTimesDifferMs: 60_000,
	/** How long a `read` waits for a view; then it fails with `FLOTILLA_PROJECTION_BEHIND`. Longer than another instance needs to take the view over. */
	viewAwaitedMs: 8_000,
	/** Tokens in `after` of one `read`; more fail with `FLOTILLA_POSITION_INVALID`. */
	tokensPerRead: 16,
	/** Interval at which a projection looks for a rebuild, in case a notification was lost. */
	viewsReadEveryMs: 10_000,
	/** How long replaced tables of a view stay for reads in progress, and how often old tables are dropped. */
	viewRetiredKeptMs: 60_000,
	/** How long tables of a view stay after the last process of their version has stopped, for a rollback. */
	viewUnusedKeptMs: 3_600_000,
	/** Events of a stream between two snapshots of its state. */
	eventsPerSnapshot: 100,
	/** Events of aggregates that one statement reads, and the most of one page of `history`. */
	streamEventsAtOnce: 100,
	/** A step of a verification ends with the snapshot that takes it beyond this many replayed events. */
	eventsVerifiedAtOnce: 5_000,
	/** Characters of the state of an aggregate, as JSON. A change that leads beyond is refused. */
	stateLength: 4_194_304,
	/** Characters of the states of one service in memory. Beyond, those that were not used lately are dropped. */
	statesCachedLength: 16_777_216,
	/** How long after a change its events are sealed: the hash of the chain is stored. */
	sealAfterMs: 1_000,
	/** The time between attempts to purge erased data from a write-ahead log that another program reads. */
	purgeRetryMs: 10_000,
	/** Jobs of one transaction. */
	jobsPerTransaction: 1_000,
	/** Characters of the input of a job, as JSON. */
	jobLength: 1_048_576,
	/** Jobs of one service that have not ended; further ones are refused with `FLOTILLA_OVERLOADED`. */
	jobsKept: 1_000_000,
	/** How far in the future a job may be due: 10 years. */
	jobDelayMs: 315_576_000_000,
	/** Jobs that one service runs at once. */
	jobsUnderWay: jobsUnderWayMax as typeof jobsUnderWayMax,
	/** Jobs of one command that a service runs at once, where the contract says nothing else. */
	jobsUnderWayOfCommand: jobsUnderWayOfCommandMax as typeof jobsUnderWayOfCommandMax,
	/** Due jobs that one statement reads, besides those in memory. */
	jobsReadAtOnce: 64,
	/** Jobs with a key that one statement puts into the order of their key. */
	jobsOrderedAtOnce: 1_000,
	/** Failed calls of a job after which it is parked. */
	jobAttempts: 20,
	/** The longest pause between two calls of a job. */
	jobRetryMaxMs: 3_600_000,
	/** Jobs of one service that `flotilla jobs` lists. */
	jobsListed: 1_000,
	/** How often the jobs of a service are counted. */
	jobsCountedEveryMs: 10_000,
	/** How long a job is kept that its command has refused: 7 days. */
	jobsRefusedKeptMs: 604_800_000,
	/** How long a prepared transaction waits for its outcome before its service asks the coordinator, and between two questions. */
	doubtAskedEveryMs: 1_000,
	/** How long a transaction waits for a prepared one: on SQLite every writer, which then fails with `FLOTILLA_DATABASE_UNAVAILABLE`; on PostgreSQL one that needs a row of any other transaction, which then fails with `FLOTILLA_DATABASE_CONTENTION`. */
	preparedAwaitedMs: 5_000,
	/** How long a prepared transaction may wait for its outcome before a warning. */
	doubtReportedMs: 10_000,
	/** How often a service looks for prepared transactions and decisions that ended processes left behind. */
	leftTransactionsReadEveryMs: 10_000,
	/** Commits whose participants have not all confirmed them, that one statement reads. */
	decisionsReadAtOnce: 1_000,
	/** How long the answer of an atomic command waits until the participants have made its changes visible. */
	outcomeToldMs: 1_000,
	/** Characters of the input of a command that is a saga, as JSON. */
	sagaInputLength: 1_048_576,
	/** Characters of the result of a step of a saga, as JSON. */
	sagaValueLength: 262_144,
	/** Steps of one saga. */
	sagaSteps: 1_000,
	/** Signals that wait for one saga; further ones are refused with `FLOTILLA_OVERLOADED`. */
	sagaSignals: 1_000,
	/** Sagas of one service that have not ended; further ones are refused with `FLOTILLA_OVERLOADED`. */
	sagasKept: 100_000,
	/**
	 * Sagas of one service that an instance runs at once, for each depth of calls. The others wait in the database.
	 */
	sagasUnderWay: 500,
	/** Sagas that one look at the database takes over. */
	sagasTakenAtOnce: 50,
	/** Failures of a saga because of a bug, without progress in between, after which it is blocked. */
	sagaBugs: 5,
	/** Failed attempts to undo a saga after which it is blocked: about an hour. */
	sagaUndoAttempts: 66,
	/** The longest pause between two attempts of a saga. */
	sagaRetryMaxMs: 60_000,
	/** How long an attempt to undo looks for the steps that the journal has, where the code does other work first. */
	sagaUndoSearchMs: 10_000,
	/** How long a saga is kept after its end: 7 days. */
	sagasEndedKeptMs: 604_800_000,
	/** Characters of the last error of a saga; the rest is cut off. */
	sagaErrorLength: 10_000,
	/** Sagas of one service that `flotilla sagas` lists. */
	sagasListed: 1_000,
	/** How often the sagas of a service are counted. */
	sagasCountedEveryMs: 10_000,
	/** Interval at which a service polls for events, jobs and changes, in case a notification was lost. */
	pollEveryMs: 1_000,
	/** How long closing waits for calls in progress, then for deliveries to other processes, and for `stop` of each service. */
	drainMs: 10_000,
	/** How long a stopping process waits until its callers close their connections. They do so at once, unless they stand still. */
	callersLeaveMs: 1_000,
	/** Bytes of a frame between instances: enough for an answer of `answerLength` in any characters. */
	frameBytes: 16_777_216,
	/** Nesting depth of a frame between instances: `jsonDepth` for its value, and some levels around it. */
	frameDepth: 210,
	/** Bytes after which the log of a member begins a new file. A start writes the last one again. */
	logSegmentBytes: 8_388_608,
	/** Entries of a replicated log after which a member takes a snapshot. */
	snapshotAfterEntries: 100_000,
	/** Bytes of entries after which a member takes a snapshot. */
	snapshotAfterBytes: 67_108_864,
	/** Bytes of undecided entries, beyond which further ones are refused. A promise of Paxos has twice this and two entries in one frame. */
	undecidedBytes: 3_145_728,
	/** Bytes that a member has yet to write or apply. Beyond it, the member ignores messages. */
	memberBacklogBytes: 134_217_728,
	/** Connections to the port of a member; beyond it, the address with the most loses its oldest. */
	memberConnections: 16,
	/** Messages that wait for the connection to a member; beyond it, the oldest is dropped. */
	memberMessagesWaiting: 16,
	/** Time for the answer of a member, and for a member that lags to catch up with a read. */
	memberAnswerMs: 2_000,
	/** Bytes of the state of a machine as JSON. A command that would exceed it fails. */
	machineStateBytes: 1_048_576,
	/** Bytes of a call of a machine, with its name and id, and of all calls in one request. */
	machineCallBytes: 4_000,
	/** Bytes of an answer of a machine. */
	machineAnswerBytes: 16_384,
	/** Calls of a machine that share one signed request. */
	machineCallsInRequest: 32,
	/** Calls of a machine that wait in one process; further ones fail with `FLOTILLA_OVERLOADED`. */
	machineCallsWaiting: 1_000,
	/** Bytes of the idempotency records that a machine keeps for each member; beyond it, the oldest go. */
	machineRecordsBytes: 262_144,
	/** Characters of the handler name in a frame. */
	handlerNameLength: 100,
	/** Bytes of a frame from a peer that has not yet authenticated. */
	handshakeBytes: 16_384,
	/** Timeout for connecting to an instance, and again for the handshake. */
	connectMs: 3_000,
	/** Connections from other instances; further ones are closed. */
	connectionsAccepted: 10_000,
	/** Further connections whose handshake has not ended; beyond it, the oldest is closed. */
	handshakesAtOnce: 1_000,
	/**
	 * Bytes queued for an instance. Beyond it, calls fail with `FLOTILLA_OVERLOADED`, and a peer that
	 * does not read its answers is disconnected.
	 */
	connectionBytesWaiting: 67_108_864,
	/** Silence after which an instance that owes an answer gets a ping. */
	pingEveryMs: 2_000,
	/** Silence after which an instance that owes no answer gets a ping. */
	pingIdleEveryMs: 10_000,
	/** The longest wait for a `pong`; then the connection ends. */
	pongWithinMs: 4_000,
	/** Silence after which the connection of a calling instance is closed: a live one would have sent a ping. */
	silenceMs: 30_000,
	/** First pause before another attempt to reach an instance that failed. */
	instancePauseFirstMs: 50,
	/** Longest pause before another attempt to reach an instance that failed. */
	instancePauseMaxMs: 2_000,
	/** Calls in progress to one service in other processes; further ones fail with `FLOTILLA_OVERLOADED`. */
	callsToService: 1_000,
	/** The time after which an unanswered query is also sent to another instance. */
	queryAttemptMs: 1_000,
	/** The time for which a circuit breaker counts calls. */
	breakerWindowMs: 10_000,
	/** Calls in this time below which a circuit breaker does not open. */
	breakerCallsMin: 20,
	/** How long a circuit breaker refuses calls before its first probe. */
	breakerOpenFirstMs: 1_000,
	/** The longest time between two probes of a circuit breaker. */
	breakerOpenMaxMs: 30_000,
	/** A deadline that a caller has shortened to less than this is no failure for a circuit breaker. */
	breakerPatienceMs: 1_000,
	/** The time for which calls and retries are counted for the retry budget. */
	retryBudgetWindowMs: 10_000,
	/** Retries to one service, as a part of its calls. */
	retryShare: 0.2,
	/** Retries to one service in `retryBudgetWindowMs` that are allowed however few calls there are. */
	retriesAlways: 100,
	/** The longest time in which the recent latency of an instance loses most of its weight. */
	latencyRememberedMs: 10_000,
	/** The time after its connection in which an instance gets fewer calls than the others. */
	slowStartMs: 10_000,
	/** Attempts of a call between instances, where a retry is safe. */
	callAttempts: 8,
	/** The longest pause between two attempts of a call. */
	callRetryMaxMs: 500,
	/** The guards of a service that a process remembers. Beyond it, the one that was not used for longest starts anew. */
	guards: 1_000,
	/** Items of a streaming result from another instance that are buffered ahead of the reader. */
	streamItemsAhead: 16,
	/** Interval at which a service renews its subscriptions. */
	subscriptionRenewEveryMs: 600_000,
	/** How long a service still gets events to which its newer instances no longer subscribe. */
	subscriptionKeptMs: 3_600_000,
	/** How long the log keeps a new event for a reader that may still subscribe to it: 6 days. Later, a warning reports the gap. */
	backfillKeptMs: 518_400_000,
	/** Interval at which a service reads its subscriptions, in case a notification was lost. */
	subscriptionsReadEveryMs: 10_000,
	/** Timeout for the delivery of one event to an instance; after it another instance gets the event. */
	deliveryAnswerMs: 30_000,
	/** Lifetime of the lease to deliver a service's events when its holder does not renew it. */
	deliveryLeaseMs: 5_000,
	/** Locks that one instance of a service holds or awaits; further ones fail with `FLOTILLA_OVERLOADED`. */
	locks: 10_000,
	/** Locks that one call holds or awaits; further ones fail with `FLOTILLA_OVERLOADED`. */
	locksOfCall: 100,
	/** Waiters for one lock, over all instances; further ones fail with `FLOTILLA_OVERLOADED`. */
	lockWaiters: 1_000,
	/** Characters of the name of a lock or an election. */
	lockNameLength: 255,
	/** The usual `ttlMs` of a lock. */
	lockLastsMs: 15_000,
	/** The shortest `ttlMs` of a lock. */
	lockLastsMinMs: 1_000,
	/** The longest `ttlMs` and `waitMs` of a lock. */
	lockLastsMaxMs: 3_600_000,
	/** The usual `waitMs` of a lock. */
	lockWaitMs: 5_000,
	/** Time that a lock store has for its first answer, however short `waitMs` is; and the longest wait for a release. */
	lockAnswerMs: 1_000,
	/** Interval at which an instance with waiters looks for dead holders and deadlocks. */
	locksPolledEveryMs: 500,
	/** Interval at which an instance that uses locks deletes the rows of dead holders for which nobody waits. */
	locksSweptEveryMs: 60_000,
	/** Time after which a leader that died or stands still has a successor. */
	electionLastsMs: 10_000,
	/** Prepared statements cached for one connection. */
	statementsKept: 500,
	/** Queued transactions, and queued snapshots, of one SQLite database; further ones fail with `FLOTILLA_OVERLOADED`. */
	transactionsWaiting: 10_000,
	/** SQLite transactions that share a COMMIT. More would delay the first of them for little gain. */
	transactionsPerCommit: 256,
	/** Snapshots of one SQLite database that run before other queued work. */
	snapshotsPerTurn: 256,
	/** Bytes of a change notification between the processes of one database. */
	notificationBytes: 4_000,
	/** Bytes queued on one connection before `write` asks the caller to pause. */
	streamBytesWaiting: 1_048_576,
	/** Bytes of a log line; a longer one is truncated. */
	logLineBytes: 65_536,
	/** Bytes of log lines queued for a slow reader; further records are dropped and counted. */
	logBytesWaiting: 8_388_608,
	/** How long a flush of the log, and so the exit of the process, waits for a blocked reader. */
	logFlushMs: 2_000,
	/** How long a program that is told to stop during its start may continue to start. */
	startAbandonedMs: 5_000,
	/** UTF-8 bytes of a password. */
	passwordBytes: 1_024,
	/**
	 * Passwords queued for hashing; further ones fail with `FLOTILLA_OVERLOADED`. A full queue takes
	 * 4 to 8 seconds: a longer one would exceed the usual deadline of 10 seconds.
	 */
	passwordsWaiting: 64,
	/** How long a user stays signed in: 30 days. */
	sessionMs: 2_592_000_000,
	/** Sessions of one user; beyond it, the oldest ends. */
	sessionsOfUser: 100,
	/** Expired sessions that each sign-in deletes. */
	sessionsSweptAtOnce: 100,
	/** How long an access token is valid, and so how long it outlives its session at most. */
	accessTokenMs: 600_000,
	/** How long a refresh token may come again after its exchange, and the shortest time between two exchanges. */
	refreshRepeatedMs: 30_000,
	/** The age at which a key that signs access tokens gets a successor: 30 days. */
	signingKeyMs: 2_592_000_000,
	/** How long the successor is public before it signs, because verifiers keep the keys that they know. */
	signingKeyAnnouncedMs: 3_600_000,
	/** How often a `causal` or `eventual` read looks whether its view has reached the replica. */
	replicaPollEveryMs: 50,
	/** Time for a read replica on a server to tell its position. Beyond it, the primary answers. */
	replicaAnswerMs: 1_000,
	/** How long reads go to the primary after its read replica has failed. */
	replicaRestMs: 5_000,
	/** Characters of the name of a CRDT. */
	sharedNameLength: 255,
	/** Bytes of a CRDT with its bookkeeping; of each key, if it is a map. A write that grows it further is refused. */
	sharedValueBytes: 65_536,
	/** Bytes of all CRDTs of a service, in 256 equal parts. A write that grows a full part is refused. */
	sharedServiceBytes: 67_108_864,
	/** How often the instances of a service compare digests of their CRDTs. */
	sharedDigestsEveryMs: 10_000,
	/** How long an instance waits for the CRDTs of the others when it starts. */
	sharedStartMs: 2_000,
	/** Bytes of CRDTs after which an answer to digests ends. The rest follows in further answers. */
	sharedBatchBytes: 1_048_576,
	/** Characters that the file of CRDTs gains before it is written anew, if it has also doubled. */
	sharedJournalLength: 1_048_576,
	/** Bytes of the changes of one transaction on a replicated database: keys, and new values. Beyond it, `FLOTILLA_DATABASE_STATEMENT`. */
	replicatedChangesBytes: 4_194_304,
	/** How long a member waits for a majority. Then a read or a transaction fails with `FLOTILLA_UNAVAILABLE`, or with `FLOTILLA_COMMIT_UNKNOWN` if it was proposed. */
	majorityAwaitedMs: 3_000,
	/** The same while its process starts. Before the first majority there is no limit. */
	majorityAtStartMs: 60_000,
	/** How long other members wait for one whose turn it is to write. */
	writeTurnMs: 500,
	/** The same for a transaction that has outlasted a turn, at most. */
	writeTurnMaxMs: 60_000,
	/** Runs of a transaction during which another member wrote. Then it fails with `FLOTILLA_UNAVAILABLE`. */
	writeTurnsLost: 5,
	/** The time from an erasure to the snapshot that removes the data from a member's log. */
	logPurgedAfterMs: 60_000,
	/** How far an entry may advance the clock of a member: a day. A later time is ignored. */
	groupClockLeapMs: 86_400_000,
	/** Cryptographic keys whose parsed form is cached. */
	keysKept: 256,
	/** Keys that one rate limiter remembers. Beyond it, the least recently used starts afresh. */
	rateLimitedKeys: 100_000,
	/** How long a proxy avoids a target that it could not reach. Then one request probes the target. */
	ejectionMs: 5_000,
	/** Ejected targets that a proxy remembers. Beyond it, the one that failed longest ago gets requests again. */
	ejectedTargets: 1_000,
	/** Time for the check of one part of a process, such as a database. */
	healthCheckMs: 5_000,
	/** How long the result of a health check serves readiness probes, which anybody can send. */
	healthCacheMs: 1_000,
	/** Free bytes on the disk of an embedded database, below which its process is not ready. */
	diskFreeBytes: 1_048_576,
	/** Connections to the operations port of a process; beyond it, the oldest is closed. */
	operationsConnections: 100,
	/** Characters of a request body on the operations port. */
	operationsBodyLength: 65_536,
	/** The same for an import with the token: enough for the longest event, encrypted. */
	importBodyLength: 8_388_608,
	/** Time for a complete request on the operations port. */
	operationsRequestMs: 10_000,
	/** Latest calls of one operation that a double remembers. */
	doubleCalls: 1_000,
} as const;
