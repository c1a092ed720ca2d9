// The limits that users can set. Fixed bounds are in the `limits.ts` of the directory that uses them. This file imports
// nothing, so every layer may use it.

/** A limit that users can set to a whole number from `min` to `max`, or to `Infinity` if that is `max`. */
export interface LimitDefinition {
	readonly min: number;
	readonly default: number;
	readonly max: number;
	readonly unit: 'ms' | 'bytes' | 'characters' | 'count';
	/** The bounded quantity and the behaviour beyond the bound, in Markdown. */
	readonly description: string;
}

/** Limits by name. Validation, the reference and the configuration schema are generated from such tables. */
export type LimitTable<Name extends string = string> = Readonly<Record<Name, LimitDefinition>>;

/** The value of each limit of a table. */
export type LimitValues<Table extends LimitTable> = { readonly [Name in keyof Table]: number };

/** The limits of a process. `limitTable` describes them. */
export type Limits = LimitValues<typeof limitTable>;

/**
 * The limits that `run(app, { limits })` accepts. Each process applies its own values, and any values within the ranges
 * can be mixed in one fleet, as during a rollout.
 */
export const limitTable = {
	drainMs: {
		min: 0,
		default: 10_000,
		max: 3_600_000,
		unit: 'ms',
		description:
			'How long a stopping process waits for requests and calls in flight, then for deliveries, then for `stop` of each service. It cancels what is left.',
	},
	callTimeoutMs: {
		min: 100,
		default: 10_000,
		max: 3_600_000,
		unit: 'ms',
		description:
			'Timeout of a call whose contract and caller set none. Streaming calls have no default timeout.',
	},
	admissionDelayMs: {
		min: 10,
		default: 1_000,
		max: Infinity as number,
		unit: 'ms',
		description:
			'How long a new request may wait for a saturated CPU or database before it fails with `FLOTILLA_OVERLOADED`. A burst may wait three times as long, within half of its timeout. `Infinity` turns admission control off.',
	},
	callsInFlight: {
		min: 2,
		default: 10_000,
		max: 1_000_000,
		unit: 'count',
		description:
			'Calls in flight in one process; further ones fail with `FLOTILLA_OVERLOADED`, background calls from half of it.',
	},
	streamingCalls: {
		min: 1,
		default: 10_000,
		max: 1_000_000,
		unit: 'count',
		description:
			'Open streaming calls in one process; further ones fail with `FLOTILLA_OVERLOADED`.',
	},
	callDepth: {
		min: 1,
		default: 32,
		max: 100,
		unit: 'count',
		description:
			'Depth of nested calls; deeper ones fail with `FLOTILLA_OVERLOADED`. The usual cause is a cycle between services.',
	},
	callsPerService: {
		min: 1,
		default: 1_000,
		max: 1_000_000,
		unit: 'count',
		description:
			'Calls in flight to one service in other processes; further ones fail with `FLOTILLA_OVERLOADED`. `policies` overrides it for a service.',
	},
	callAttempts: {
		min: 1,
		default: 8,
		max: 100,
		unit: 'count',
		description: 'Attempts of a call to another process, where a retry is safe.',
	},
	callBackoffMaxMs: {
		min: 20,
		default: 500,
		max: 60_000,
		unit: 'ms',
		description: 'Longest delay between two attempts of a call to another process.',
	},
	queryHedgeMs: {
		min: 1,
		default: 1_000,
		max: 3_600_000,
		unit: 'ms',
		description:
			'Time without a response after which a query is also sent to another instance. `policies` overrides it for a service.',
	},
	instanceStallMs: {
		min: 100,
		default: 1_000,
		max: 3_600_000,
		unit: 'ms',
		description:
			'How long an instance may stay silent, even after a ping, before its waiting calls also go to another instance. Keep it above the round trip, and above the longest time that a handler blocks its process.',
	},
	peerTimeoutMs: {
		min: 15_000,
		default: 30_000,
		max: 3_600_000,
		unit: 'ms',
		description:
			'Timeout for the delivery of an event to another process, and for other internal requests. The event is then delivered again.',
	},
	idempotencyRetentionMs: {
		min: 86_400_000,
		default: 604_800_000,
		max: 31_622_400_000,
		unit: 'ms',
		description:
			'How long idempotency records are kept. Those of delivered events, of jobs and of calls between services last at least 7 days, because the platform repeats that work.',
	},
	rowsPerQuery: {
		min: 10,
		default: 100_000,
		max: 10_000_000,
		unit: 'count',
		description: 'Rows that one `t.all` returns; more fail with `FLOTILLA_ROW_COUNT`.',
	},
	queuedTransactions: {
		min: 100,
		default: 10_000,
		max: 1_000_000,
		unit: 'count',
		description:
			'Transactions that wait for one database, and separately its reads; further ones fail with `FLOTILLA_OVERLOADED`.',
	},
	databaseConnections: {
		min: 1,
		default: 10,
		max: 1_000,
		unit: 'count',
		description:
			'Connections of one service to a database server, plus one for notifications. Writes leave one free for the decisions of `atomic`, which therefore needs 2.',
	},
	databaseConnectionsPerProcess: {
		min: 1,
		default: 50,
		max: 10_000,
		unit: 'count',
		description:
			'Connections of one process to a database server. Services in one database share a pool of four fifths of their part, and at least 8. Any other service gets an even part, and at least 3. The registry of a fleet needs up to 3 more.',
	},
	statementTimeoutMs: {
		min: 1,
		default: 30_000,
		max: 3_600_000,
		unit: 'ms',
		description: 'Time after which a database server cancels a statement.',
	},
	migrationWaitMs: {
		min: 0,
		default: 300_000,
		max: 86_400_000,
		unit: 'ms',
		description:
			'How long migrations on PostgreSQL retry while another transaction holds a lock that they need; then they fail with `FLOTILLA_MIGRATION_FAILED`.',
	},
	leaseMs: {
		min: 5_000,
		default: 5_000,
		max: 300_000,
		unit: 'ms',
		description:
			'Time after which other instances take over the events, jobs, sagas and projections of one that stopped renewing its leases, and the registry drops it.',
	},
	workCrashes: {
		min: 2,
		default: 4,
		max: 100,
		unit: 'count',
		description:
			'Consecutive crashes during retries of one job, event, saga step, projection or message, after which it has failed.',
	},
	healthCheckTimeoutMs: {
		min: 100,
		default: 5_000,
		max: 60_000,
		unit: 'ms',
		description: 'Timeout for the health check of one part of a process, such as a database.',
	},
	eventLength: {
		min: 1_024,
		default: 1_048_576,
		max: 2_000_000,
		unit: 'characters',
		description:
			'Size of the data of a new event, as JSON. Stored events stay readable after it is lowered.',
	},
	eventsPerTransaction: {
		min: 128,
		default: 100_000,
		max: 1_000_000,
		unit: 'count',
		description: 'Events that one transaction emits.',
	},
	subscriberConcurrency: {
		min: 1,
		default: 64,
		max: 1_024,
		unit: 'count',
		description:
			'Concurrent deliveries from one service to one subscriber, each for another ordering key. The process of the emitting service applies it.',
	},
	subscriberAttempts: {
		min: 1,
		default: Infinity as number,
		max: Infinity as number,
		unit: 'count',
		description:
			'Attempts of a subscriber at one event, after which it has failed. Outages do not count. `retry` of a subscriber overrides it.',
	},
	subscriberBackoffMaxMs: {
		min: 100,
		default: 30_000,
		max: 86_400_000,
		unit: 'ms',
		description:
			'Longest delay between two attempts of a subscriber. `retry` of a subscriber overrides it.',
	},
	eventRetentionMs: {
		min: 0,
		default: 604_800_000,
		max: Infinity as number,
		unit: 'ms',
		description:
			'How long the log keeps events that every reader has passed. The option `eventRetentionMs` of a service overrides it.',
	},
	inactiveReaderRetentionMs: {
		min: 172_800_000,
		default: 2_592_000_000,
		max: Infinity as number,
		unit: 'ms',
		description:
			'How long the log keeps unread events for a reader that is not running. Daily warnings are logged before they are deleted.',
	},
	jobInputLength: {
		min: 1_024,
		default: 5_500_000,
		max: 5_500_000,
		unit: 'characters',
		description: 'Size of the input of a new job, as JSON.',
	},
	jobsPerTransaction: {
		min: 1,
		default: 200_000,
		max: 1_000_000,
		unit: 'count',
		description: 'Jobs that one transaction enqueues.',
	},
	jobTimeoutMs: {
		min: 100,
		default: 900_000,
		max: 86_400_000,
		unit: 'ms',
		description:
			'Time after the start or the last heartbeat of a job at which it is aborted and retried, at least `callTimeoutMs`. `timeoutMs` of its command overrides it. The process of that command applies it.',
	},
	jobConcurrency: {
		min: 1,
		default: 64,
		max: 1_024,
		unit: 'count',
		description:
			'Jobs that one instance of a service runs concurrently. One command may use half of them, unless its lane sets another number. A command that runs no job may always start one.',
	},
	urgentJobReserve: {
		min: 0,
		default: 16,
		max: 1_024,
		unit: 'count',
		description: "Slots beyond `jobConcurrency` that only jobs with `priority: 'normal'` may use.",
	},
	missedRuns: {
		min: 1,
		default: 100,
		max: 1_000,
		unit: 'count',
		description:
			"Runs that a schedule with `missed: 'all'` may be behind. After the first missed one it continues with the latest so many.",
	},
	jobAttempts: {
		min: 1,
		default: 20,
		max: Infinity as number,
		unit: 'count',
		description: 'Attempts of a job, after which it has failed. `retry` of a job overrides it.',
	},
	jobBackoffMaxMs: {
		min: 1_000,
		default: 3_600_000,
		max: 86_400_000,
		unit: 'ms',
		description: 'Longest delay between two attempts of a job. `retry` of a job overrides it.',
	},
	pendingJobs: {
		min: 1,
		default: 1_000_000,
		max: 1_000_000_000,
		unit: 'count',
		description:
			'Unfinished jobs and schedules of one service, counted at most every 10 seconds; further ones are rejected with `FLOTILLA_OVERLOADED`.',
	},
	rejectedJobRetentionMs: {
		min: 60_000,
		default: 604_800_000,
		max: 31_622_400_000,
		unit: 'ms',
		description: 'How long a job is kept after its command rejected it with a declared error.',
	},
	sagaInputLength: {
		min: 1_024,
		default: 5_500_000,
		max: 5_500_000,
		unit: 'characters',
		description: 'Size of the input of a new saga, as JSON.',
	},
	sagaValueLength: {
		min: 1_024,
		default: 262_144,
		max: 4_194_304,
		unit: 'characters',
		description: 'Size of the result of a step, and of the data of a signal, as JSON.',
	},
	sagaSteps: {
		min: 10,
		default: 10_000,
		max: 50_000,
		unit: 'count',
		description: 'Steps in one journal of a saga. `s.continueAsNew` begins another one.',
	},
	sagaStepTimeoutMs: {
		min: 1,
		default: 300_000,
		max: 86_400_000,
		unit: 'ms',
		description:
			'Time after which an attempt of a step or of its compensation is aborted and retried. `timeoutMs` of a step overrides it.',
	},
	sagaReplayChecks: {
		min: 0,
		default: 1_000,
		max: 100_000,
		unit: 'count',
		description:
			'Unfinished sagas of a service that a start replays against its code. With 0 it starts even if it cannot continue some.',
	},
	sagaConcurrency: {
		min: 1,
		default: 500,
		max: 10_000,
		unit: 'count',
		description:
			'Sagas of one command that an instance runs concurrently, for each call depth. Those that have run for 2 seconds do not count, up to 20 times as many. The others wait in the database.',
	},
	sagaStepAttempts: {
		min: 1,
		default: 500,
		max: Infinity as number,
		unit: 'count',
		description:
			'Attempts of a step, after which its saga has failed: by default about six hours. Outages do not count. `retry` of a step overrides it.',
	},
	sagaCompensationAttempts: {
		min: 1,
		default: 66,
		max: Infinity as number,
		unit: 'count',
		description:
			'Attempts of a compensation, after which its saga has failed: by default about 45 minutes. Outages do not count.',
	},
	sagaBackoffMaxMs: {
		min: 1_000,
		default: 60_000,
		max: 86_400_000,
		unit: 'ms',
		description: 'Longest delay between two attempts of a saga. `retry` of a step overrides it.',
	},
	pendingSagas: {
		min: 1,
		default: 10_000_000,
		max: 100_000_000,
		unit: 'count',
		description:
			'Unfinished sagas of one service, counted at intervals; further ones are rejected with `FLOTILLA_OVERLOADED`.',
	},
	sagaRetentionMs: {
		min: 60_000,
		default: 604_800_000,
		max: 31_622_400_000,
		unit: 'ms',
		description: 'How long a saga and its journal are kept after it has ended.',
	},
	projectionWaitMs: {
		min: 100,
		default: 8_000,
		max: 3_600_000,
		unit: 'ms',
		description:
			'How long a `read` waits for a projection to catch up before it fails. Keep it above `leaseMs`, so that reads outlast a takeover.',
	},
	projectionIntervalMs: {
		min: 0,
		default: 200,
		max: 60_000,
		unit: 'ms',
		description:
			'How long projections collect events between two batches, unless a `read` waits for them or their batches are full.',
	},
	projectionAttempts: {
		min: 1,
		default: Infinity as number,
		max: Infinity as number,
		unit: 'count',
		description:
			'Attempts of a projection at one event, after which it has failed. Outages do not count. `retry` of a projection overrides it.',
	},
	projectionBackoffMaxMs: {
		min: 100,
		default: 30_000,
		max: 86_400_000,
		unit: 'ms',
		description:
			'Longest delay between two attempts of a projection. `retry` of a projection overrides it.',
	},
	eventsPerSnapshot: {
		min: 1,
		default: 100,
		max: 100_000,
		unit: 'count',
		description: 'Events of an aggregate between two snapshots of its state.',
	},
	lockTtlMs: {
		min: 1_000,
		default: 15_000,
		max: 3_600_000,
		unit: 'ms',
		description: 'Time after which a lock that is not renewed expires, unless `lock` sets another.',
	},
	lockWaitMs: {
		min: 0,
		default: 5_000,
		max: 3_600_000,
		unit: 'ms',
		description: 'How long `lock` waits for a lock, unless it sets another time.',
	},
	electionTtlMs: {
		min: 1_000,
		default: 10_000,
		max: 3_600_000,
		unit: 'ms',
		description: 'Time after which a leader that has crashed or stalled is replaced.',
	},
	sessionTtlMs: {
		min: 60_000,
		default: 2_592_000_000,
		max: 31_622_400_000,
		unit: 'ms',
		description:
			'How long a user stays signed in. A session keeps the lifetime with which it began.',
	},
	accessTokenTtlMs: {
		min: 10_000,
		default: 600_000,
		max: 86_400_000,
		unit: 'ms',
		description:
			'How long an access token is valid, and so how long it can outlive its session. At most `sessionTtlMs`.',
	},
	sessionsPerUser: {
		min: 1,
		default: 100,
		max: 10_000,
		unit: 'count',
		description: 'Sessions of one user in one tenant; beyond it, the oldest ends.',
	},
	signingKeyRotationMs: {
		min: 172_800_000,
		default: 2_592_000_000,
		max: 31_622_400_000,
		unit: 'ms',
		description: 'Age at which the key that signs access tokens is replaced.',
	},
} as const;

/** The default of each limit of a table. */
export function defaultsOf<Table extends LimitTable>(table: Table): LimitValues<Table> {
	const defaults = Object.entries(table).map(([name, limit]) => [name, limit.default]);
	return Object.freeze(Object.fromEntries(defaults));
}

/** The limits of a process that sets none. */
export const defaultLimits: Limits = /* @__PURE__ */ defaultsOf(limitTable);
