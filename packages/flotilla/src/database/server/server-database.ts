import { bindAsyncContext } from '../../context/async-context.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type {
	Continuity,
	Database,
	DatabaseDeclaration,
	Dialect,
	ExclusiveOptions,
	Isolation,
	PreparedTransaction,
	QueueLimit,
	ReadReplica,
	ScriptSession,
	SharingObstacle,
	SqlSession,
	SqlStatement,
	Transactions,
} from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { RandomSource } from '../../host/random.ts';
import { defaultLimits } from '../../limits.ts';
import { type EndOfTurn, ExternalAwaitDetector } from '../session/external-await.ts';
import { type ConflictRetryOptions, retryOnConflict } from '../session/retry-on-conflict.ts';
import { type RunOutcome, ScriptRun } from '../session/session-run.ts';
import { singleStatement } from '../session/single-statement.ts';
import {
	ConnectionPool,
	type Connections,
	type PoolSize,
	type ServicePool,
} from './connection-pool.ts';
import { Contention, delayMs } from './contention.ts';
import { GroupPolicy } from './group/group-policy.ts';
import { GroupQueue, type GroupQueueParts, type TransactionRequest } from './group/group-queue.ts';
import { WriteHistory } from './group/write-history.ts';
import { Notifications } from './notifications.ts';
import { PolledMessages } from './polled-messages.ts';
import type {
	NotificationChannel,
	ServerConnection,
	TransactionStart,
} from './server-connection.ts';
import { ServerContinuity } from './server-continuity.ts';
import { type ReplicaServer, ServerReplica } from './server-replica.ts';
import { ServerTransaction } from './server-transaction.ts';
import type { SharedPool } from './shared-connections.ts';
import { PostgresSharing } from './sharing/postgres-sharing.ts';
import type { Sharing } from './sharing/sharing.ts';
import { SqliteSharing } from './sharing/sqlite-sharing.ts';
import { SnapshotQueue, type SnapshotQueueParts } from './snapshot-queue.ts';
import { WaitingLine } from './waiting-line.ts';

/** The reads of leases and health checks are so short that they can share their one connection from the start. */
const reservedSnapshots = 8;

const switchedOff: SharingObstacle = {
	object: '`groupCommit: false`',
	reason: 'gives each transaction its own commit',
	remedy: "Remove it from the service's option `database`.",
};

export interface ServerDatabaseOptions {
	/** The name of the service. */
	readonly name: string;
	readonly dialect: Dialect;
	/** The option `database` of the service. */
	readonly declaration?: DatabaseDeclaration | undefined;
	/** Opens a connection. Rejects with the errors of `Database`. */
	readonly connect: () => Promise<ServerConnection>;
	/** The maximum number of connections for transactions. From 3 on, one of them is reserved. Notifications use one more. */
	readonly connectionsMax: number;
	/** Set if those connections come from a pool that it shares with other services. */
	readonly shared?: SharedPool | undefined;
	/** Set if its notifications share a connection with other services. If there is none yet, it calls `connect`. */
	readonly openChannel?:
		| ((connect: () => Promise<ServerConnection>) => Promise<NotificationChannel>)
		| undefined;
	/** Whether no other process can reach the server, so that notifications need no connection. */
	readonly isAlone?: boolean;
	/** The limit `queuedTransactions`. */
	readonly queuedMax?: number;
	readonly clock: Pick<Clock, 'setTimer' | 'defer' | 'monotonicMs'>;
	readonly random: Pick<RandomSource, 'next'>;
	readonly endOfTurn: EndOfTurn;
	/** The share of transactions whose function runs twice on purpose, 0 to 1. */
	readonly rerunShare: number;
	/** A read replica, which gets a separate pool of up to `connectionsMax` connections. */
	readonly replica?: ReplicaServer | undefined;
	readonly mayHaveReplica?: Database['mayHaveReplica'];
	readonly openSession?: Database['openSession'];
	/** Receives the states of transactions and their groups. */
	readonly onState?: Host['onState'];
	/** See `ConflictRetryOptions`. */
	readonly isTransient?: (rejection: FlotillaError) => boolean;
}

/**
 * A database on a server, for many processes. Concurrent transactions share their commits, and run again after conflicts.
 * This is the common client of all servers; `ServerConnection` has the differences.
 */
export class ServerDatabase implements Database {
	readonly name: string;
	readonly dialect: Dialect;
	readonly kind = 'server';
	readonly reserved: Transactions | undefined;
	readonly continuity: Continuity;
	readonly #options: ServerDatabaseOptions;
	readonly #pool: ServicePool;
	readonly #reservedPool: ServicePool | undefined;
	readonly #lanes: Readonly<Record<'platform' | 'awaited', Connections>>;
	readonly #reservedLane: Connections | undefined;
	readonly #notifications: Notifications;
	readonly #writes: Readonly<Record<Isolation, GroupQueue>>;
	/** Holds the serializable transactions. */
	readonly #line: WaitingLine;
	readonly #snapshots: SnapshotQueue;
	readonly #sharing: Sharing;
	readonly #replica: ServerReplica | undefined;
	readonly #conflictRetry: ConflictRetryOptions;
	#inFlight = 0;
	/** Set while `close` waits for the work in flight. */
	#onIdle: (() => void) | undefined;
	#closed: Promise<void> | undefined;

	/** Rejects with the error of opening the first connection. */
	static async open(options: ServerDatabaseOptions): Promise<ServerDatabase> {
		const { name, clock, isAlone, openChannel, shared } = options;
		const continuity = new ServerContinuity(name, options.connect);
		const { connect } = continuity;
		const notifications = isAlone
			? new Notifications(connect, clock)
			: await Notifications.open(openChannel ? () => openChannel(connect) : connect, clock);
		const own = { connect, shared: shared && continuous(shared, continuity) };
		return new ServerDatabase({ ...options, ...own }, notifications, continuity);
	}

	private constructor(
		options: ServerDatabaseOptions,
		notifications: Notifications,
		continuity: ServerContinuity,
	) {
		const { name, dialect, connectionsMax, clock, endOfTurn } = options;
		this.name = name;
		this.dialect = dialect;
		this.#options = options;
		this.#notifications = notifications;
		this.continuity = continuity;
		this.#line = new WaitingLine(clock);
		this.#conflictRetry = conflictRetryOf(options);
		const { queuedMax = defaultLimits.queuedTransactions } = options;
		const hasReserve = connectionsMax >= 3;
		const size = { connectionsMax: connectionsMax - Number(hasReserve), queuedMax };
		const sharing = sharingOf(this, options);
		this.#sharing = sharing;
		continuity.onBreak(() => sharing.forget());
		this.#pool = poolOf(options, { name, sharing, ...size });
		this.#lanes = { platform: this.#pool.lane('ordinary'), awaited: this.#pool.lane('awaited') };
		const detector = new ExternalAwaitDetector(name, endOfTurn);
		const common = {
			database: name,
			dialect,
			detector,
			history: new WriteHistory(),
			sharing,
			onState: options.onState,
			queuedMax,
			clock,
		};
		// Those that write may wait for a prepared transaction, so they leave a connection for its decision.
		const runningMax = Math.max(1, size.connectionsMax - 1);
		const policy = new GroupPolicy(runningMax);
		const platformPolicy = new GroupPolicy(runningMax);
		const contention = new Contention({ database: name, runningMax, queuedMax, clock });
		const shared = {
			...common,
			forbidsGroups: async () => this.#isGroupCommitOff || sharing.forbidsGroups(),
		};
		this.#writes = {
			serializable: new GroupQueue({
				...shared,
				pool: this.#pool.lane('ordinary'),
				isolation: 'serializable',
				policy,
				contention,
				spare: hasReserve ? this.#lanes.awaited : undefined,
			}),
			// Others may be waiting for the platform, which does not conflict with them.
			'read-committed': new GroupQueue({
				...shared,
				pool: this.#lanes.platform,
				isolation: 'read-committed',
				policy: platformPolicy,
			}),
		};
		const measured = (ms: number): void => {
			policy.measured(ms);
			platformPolicy.measured(ms);
		};
		const timing = { measured, roundTripMs: () => policy.roundTripMs };
		const reads = this.#pool.lane('ordinary');
		this.#snapshots = new SnapshotQueue({ ...shared, ...size, ...timing, pool: reads });
		if (hasReserve) {
			this.#reservedPool = poolOf(options, { name, sharing, connectionsMax: 1, queuedMax });
			this.#reservedLane = this.#reservedPool.lane('reserved');
			this.reserved = this.#reserve({
				...common,
				...timing,
				pool: this.#reservedLane,
				connectionsMax: reservedSnapshots,
			});
		}
		notifications.fallBackTo(() => new PolledMessages(this, String(options.random.next())));
		const parts = { primary: this, clock, detector, continuity };
		const { replica } = options;
		const source = replica?.connect && { connect: replica.connect, shared: replica.shared };
		const pool = source && poolOf(source, { name, sharing, connectionsMax, queuedMax });
		this.#replica = replica && new ServerReplica({ ...replica, ...parts, pool });
	}

	get openSession(): Database['openSession'] {
		return this.#options.openSession;
	}

	#reserve(
		parts: SnapshotQueueParts & Pick<GroupQueueParts, 'history' | 'sharing' | 'onState'>,
	): Transactions {
		const snapshots = new SnapshotQueue(parts);
		const writes = new GroupQueue({
			...parts,
			isolation: 'read-committed',
			policy: new GroupPolicy(1),
			forbidsGroups: async () => this.#isGroupCommitOff,
			overflow: this.#lanes.platform,
		});
		return {
			transaction: (work) => this.#write(writes, work),
			snapshot: (work, isolation) => this.#read(snapshots, work, isolation),
		};
	}

	get #isGroupCommitOff(): boolean {
		return this.#options.declaration?.groupCommit === false;
	}

	async sharingObstacles(): Promise<readonly SharingObstacle[]> {
		return this.#isGroupCommitOff ? [switchedOff] : this.#sharing.obstacles();
	}

	get mayHaveReplica(): boolean | undefined {
		return this.#options.mayHaveReplica;
	}

	get replica(): ReadReplica | undefined {
		return this.#replica;
	}

	transaction<T>(
		work: (session: SqlSession) => Promise<T>,
		isolation?: Isolation,
		limit?: QueueLimit,
	): Promise<T> {
		if (isolation === 'read-committed') return this.#write(this.#writes[isolation], work);
		return this.#writeInLine(work, limit);
	}

	prepare<T>(
		id: string,
		work: (session: SqlSession) => Promise<T>,
		limit?: QueueLimit,
	): Promise<T> {
		return this.#writeInLine(work, limit, id);
	}

	decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		// The connection that writers leave may be in use, for one that holds the turn and waits for this decision.
		const { awaited } = this.#lanes;
		const pool = (awaited.isExhausted && this.#reservedLane) || awaited;
		return this.#track(() => pool.use((connection) => connection.decide(id, outcome)));
	}

	prepared(): Promise<readonly PreparedTransaction[]> {
		return this.#track(() => this.#lanes.awaited.use((connection) => connection.prepared()));
	}

	#writeInLine<T>(
		given: (session: SqlSession) => Promise<T>,
		limit: QueueLimit | undefined,
		preparedAs?: string,
	): Promise<T> {
		return this.#line.run(given, limit, (work, waitsAgain) =>
			this.#write(this.#writes.serializable, work, { preparedAs, waitsAgain }),
		);
	}

	#write<T>(
		queue: GroupQueue,
		given: (session: SqlSession) => Promise<T>,
		{ preparedAs, waitsAgain }: Pick<TransactionRequest, 'preparedAs' | 'waitsAgain'> = {},
	): Promise<T> {
		const { random, rerunShare, onState } = this.#options;
		const work = bindAsyncContext(given);
		const attempt = (losses: number): Promise<RunOutcome<T>> => {
			onState?.(losses === 0 ? 'transaction.started' : 'transaction.conflict');
			const isTrial = losses === 0 && rerunShare > 0 && random.next() < rerunShare;
			return queue.run({ work, losses, isTrial, preparedAs, waitsAgain }) as Promise<RunOutcome<T>>;
		};
		return this.#track(() => retryOnConflict(this.#conflictRetry, attempt, waitsAgain));
	}

	snapshot<T>(work: (session: SqlSession) => Promise<T>, isolation?: Isolation): Promise<T> {
		return this.#read(this.#snapshots, work, isolation);
	}

	#read<T>(
		queue: SnapshotQueue,
		given: (session: SqlSession) => Promise<T>,
		isolation: Isolation | undefined,
	): Promise<T> {
		const work = bindAsyncContext(given);
		return this.#track(() =>
			retryOnConflict(
				this.#conflictRetry,
				(losses) =>
					queue.run(work, { readOnly: true, losses, isolation }) as Promise<RunOutcome<T>>,
			),
		);
	}

	exclusive<T>(
		work: (session: ScriptSession) => Promise<T>,
		options?: ExclusiveOptions,
	): Promise<T> {
		const run = () =>
			this.#pool.hold((connection) => this.#runExclusive(connection, work, options));
		return this.#track(() => run().finally(() => this.#sharing.forget()));
	}

	/** @throws {TypeError} The message is too long. */
	notify(message: string): void {
		this.#notifications.notify(message);
	}

	onNotify(listener: (message: string) => void): void {
		this.#notifications.onNotify(listener);
	}

	close(): Promise<void> {
		this.#closed ??= this.#close();
		return this.#closed;
	}

	async #close(): Promise<void> {
		this.#notifications.flush();
		if (this.#inFlight > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
		await Promise.all([
			this.#pool.close(),
			this.#reservedPool?.close(),
			this.#notifications.close(),
			this.#replica?.close(),
		]);
	}

	/** Rejects new work after `close`, and lets `close` wait for earlier work. */
	#track<T>(run: () => Promise<T>): Promise<T> {
		if (this.#closed !== undefined) {
			const message = `Database ${this.name} has been closed.`;
			return Promise.reject(new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message));
		}
		const running = run();
		this.#inFlight++;
		running.then(this.#untrack, this.#untrack);
		return running;
	}

	readonly #untrack = (): void => {
		if (--this.#inFlight === 0) this.#onIdle?.();
	};

	async #runExclusive<T>(
		connection: ServerConnection,
		work: (session: ScriptSession) => Promise<T>,
		options: ExclusiveOptions | undefined,
	): Promise<T> {
		const start: TransactionStart = { readOnly: false, losses: 0 };
		const transaction = new ServerTransaction(connection, start);
		await transaction.lock(options);
		const outcome = await new Promise<RunOutcome<T>>((resolve) => {
			const run = new ScriptRun<T>(
				this.name,
				(statement) => transaction.execute(statement),
				(sql) => transaction.script(sql),
				resolve,
			);
			run.start<ScriptSession>(work, run);
		});
		const ended = await transaction.end(outcome);
		if (ended.type === 'returned') return ended.value;
		throw ended.error;
	}
}

function sharingOf(
	database: Transactions,
	{ dialect, clock, declaration }: ServerDatabaseOptions,
): Sharing {
	const ask = (statement: SqlStatement) =>
		singleStatement(database, 'snapshot', (session) => session.query(statement));
	if (dialect === 'sqlite') return new SqliteSharing(ask, clock);
	return new PostgresSharing({ ask, clock, sharedNow: declaration?.sharedNow === true });
}

function poolOf(
	{ connect: open, shared }: Pick<ServerDatabaseOptions, 'connect' | 'shared'>,
	{ name, sharing, ...size }: PoolSize & { readonly name: string; readonly sharing: Sharing },
): ServicePool {
	const resetting = (connection: ServerConnection): ServerConnection => {
		connection.resetAfter?.((statement) => sharing.mayLeaveState(statement));
		return connection;
	};
	const connect = async () => resetting(await open());
	if (shared === undefined) return new ConnectionPool(name, size, connect);
	const adopt = (connection: ServerConnection) => shared.adopt(resetting(connection));
	return shared.connections.poolOf(name, size, { connect, adopt });
}

/** Lets a database adopt only connections to the run of the server that it knows. */
function continuous({ connections, adopt }: SharedPool, continuity: ServerContinuity): SharedPool {
	return {
		connections,
		async adopt(connection) {
			if (!(await adopt(connection)) || !continuity.isOfCurrentRun(connection)) return false;
			await continuity.admit(connection);
			return true;
		},
	};
}

function conflictRetryOf({
	name,
	clock,
	random,
	isTransient,
}: ServerDatabaseOptions): ConflictRetryOptions {
	const backoff = (losses: number): Promise<void> =>
		new Promise((resolve) => clock.setTimer(delayMs(losses, random.next()), resolve));
	return { database: name, backoff, ...(isTransient && { isTransient }) };
}
