import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type {
	Database,
	Dialect,
	Isolation,
	PreparedTransaction,
	ReadReplica,
	ScriptSession,
	SqlSession,
	SqlStatement,
} from '../../host/database.ts';
import type { RandomSource } from '../../host/random.ts';
import { defaultLimits } from '../../limits.ts';
import { type EndOfTurn, ExternalAwaitDetector } from '../external-await.ts';
import { retryOnConflict } from '../retry-on-conflict.ts';
import { type RunOutcome, ScriptRun } from '../session-run.ts';
import { ConnectionPool } from './connection-pool.ts';
import { Contention, delayMs } from './contention.ts';
import { Notifications } from './notifications.ts';
import type { ServerConnection, TransactionStart } from './server-connection.ts';
import { type ReplicaServer, ServerReplica } from './server-replica.ts';
import { type Commit, ServerTransaction } from './server-transaction.ts';

/** A closed connection fails within this time. Only a server that does not respond takes longer. */
const DEAD_SHOWS_WITHIN_MS = 1_000;

export interface ServerDatabaseOptions {
	/** The name of the service. */
	readonly name: string;
	readonly dialect: Dialect;
	/** Opens a connection. Rejects with the errors of `Database`. */
	readonly connect: () => Promise<ServerConnection>;
	/** The maximum number of connections for transactions. Notifications use one more. */
	readonly connectionsMax: number;
	/** The limit `queuedTransactions`. */
	readonly queuedMax?: number;
	readonly clock: Pick<Clock, 'setTimer' | 'defer' | 'monotonicMs'>;
	readonly random: Pick<RandomSource, 'next'>;
	readonly endOfTurn: EndOfTurn;
	/** The share of transactions whose function runs twice on purpose, 0 to 1. */
	readonly rerunShare: number;
	/** A read replica, which gets a separate pool of up to `connectionsMax` connections. */
	readonly replica?: ReplicaServer | undefined;
	readonly openSession?: Database['openSession'];
	/** See `ConflictRetryOptions`. */
	readonly isTransient?: (rejection: FlotillaError) => boolean;
}

/**
 * A database on a server, for many processes. Retries serializable transactions after conflicts.
 * This is the common client of all servers; `ServerConnection` has the differences.
 */
export class ServerDatabase implements Database {
	readonly name: string;
	readonly dialect: Dialect;
	readonly shared: boolean = true;
	readonly #options: ServerDatabaseOptions;
	readonly #pool: ConnectionPool;
	readonly #notifications: Notifications;
	readonly #detector: ExternalAwaitDetector;
	readonly #contention: Contention;
	readonly #replica: ServerReplica | undefined;
	readonly #continuedSnapshots: WeakSet<SqlStatement['strings']> = new WeakSet();
	readonly #inFlight: Set<Promise<unknown>> = new Set();
	#closed: Promise<void> | undefined;

	/** Rejects with the error of opening the first connection. */
	static async open(options: ServerDatabaseOptions): Promise<ServerDatabase> {
		const notifications = await Notifications.open(options.connect, options.clock);
		return new ServerDatabase(options, notifications);
	}

	private constructor(options: ServerDatabaseOptions, notifications: Notifications) {
		const { name, dialect, connect, connectionsMax, clock, endOfTurn } = options;
		this.name = name;
		this.dialect = dialect;
		this.#options = options;
		this.#notifications = notifications;
		const { queuedMax = defaultLimits.queuedTransactions } = options;
		this.#pool = new ConnectionPool(name, { connectionsMax, queuedMax }, connect);
		// Those that write may wait for a prepared transaction, so they leave a connection for its decision.
		const runningMax = Math.max(1, connectionsMax - 1);
		this.#contention = new Contention({ database: name, runningMax, queuedMax, clock });
		this.#detector = new ExternalAwaitDetector(name, endOfTurn);
		const parts = { primary: this, connectionsMax, queuedMax, clock, detector: this.#detector };
		this.#replica = options.replica && new ServerReplica({ ...options.replica, ...parts });
	}

	get openSession(): Database['openSession'] {
		return this.#options.openSession;
	}

	get replica(): ReadReplica | undefined {
		return this.#replica;
	}

	transaction<T>(work: (session: SqlSession) => Promise<T>, isolation?: Isolation): Promise<T> {
		return this.#write(work, 'commit', isolation);
	}

	prepare<T>(id: string, work: (session: SqlSession) => Promise<T>): Promise<T> {
		return this.#write(work, { preparedAs: id });
	}

	decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		return this.#track(() => this.#using((connection) => connection.decide(id, outcome)));
	}

	prepared(): Promise<readonly PreparedTransaction[]> {
		return this.#track(() => this.#using((connection) => connection.prepared()));
	}

	#write<T>(
		work: (session: SqlSession) => Promise<T>,
		finish: Commit,
		isolation?: Isolation,
	): Promise<T> {
		const { random, rerunShare } = this.#options;
		return this.#track(() =>
			this.#retryOnConflict((losses) => {
				const start: TransactionStart = { readOnly: false, losses, isolation };
				const attempt = async (): Promise<RunOutcome<T>> => {
					if (losses === 0 && random.next() < rerunShare) {
						const outcome = await this.#run(start, work, 'roll back');
						if (outcome.type === 'awaited-outside') return outcome;
					}
					return this.#run(start, work, finish);
				};
				// Others may be waiting for the platform, which does not conflict with them.
				if (isolation === 'read-committed') return attempt();
				return this.#contention.run(losses, attempt);
			}),
		);
	}

	snapshot<T>(work: (session: SqlSession) => Promise<T>, isolation?: Isolation): Promise<T> {
		return this.#track(() =>
			this.#retryOnConflict((losses) =>
				this.#run({ readOnly: true, endsAtOnce: true, losses, isolation }, work, 'commit'),
			),
		);
	}

	exclusive<T>(work: (session: ScriptSession) => Promise<T>): Promise<T> {
		return this.#track(() => this.#using((connection) => this.#runExclusive(connection, work)));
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
		await Promise.allSettled(this.#inFlight);
		await Promise.all([this.#pool.close(), this.#notifications.close(), this.#replica?.close()]);
	}

	/** Rejects new work after `close`, and lets `close` wait for earlier work. */
	#track<T>(run: () => Promise<T>): Promise<T> {
		if (this.#closed !== undefined) {
			const message = `Database ${this.name} has been closed.`;
			return Promise.reject(new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message));
		}
		const running = run();
		this.#inFlight.add(running);
		const forget = (): void => void this.#inFlight.delete(running);
		running.then(forget, forget);
		return running;
	}

	/** Retries a transaction after conflicts. */
	#retryOnConflict<T>(attempt: (losses: number) => Promise<RunOutcome<T>>): Promise<T> {
		const { clock, random, isTransient } = this.#options;
		const backoff = (losses: number): Promise<void> =>
			new Promise((resolve) => clock.setTimer(delayMs(losses, random.next()), resolve));
		const options = { database: this.name, backoff, ...(isTransient && { isTransient }) };
		return retryOnConflict(options, attempt);
	}

	/**
	 * Runs a transaction once. The server may have closed an idle connection, which shows only at the
	 * first statement. So a transaction that never began moves to another connection once, unless it
	 * waited long for the server.
	 */
	async #run<T>(
		start: TransactionStart,
		work: (session: SqlSession) => Promise<T>,
		finish: Commit | 'roll back',
	): Promise<RunOutcome<T>> {
		const { clock } = this.#options;
		const startMs = clock.monotonicMs();
		for (let isAgain = false; ; isAgain = true) {
			const { outcome, neverBegan, endedEarly } = await this.#using(async (connection) => {
				const transaction = new ServerTransaction(connection, start, this.#continuedSnapshots);
				let outcome = await this.#detector.run(
					(statement) => transaction.execute(statement),
					work,
					() => finish !== 'roll back' && void transaction.commit(finish),
				);
				if (finish !== 'roll back') outcome = await transaction.end(outcome, finish);
				else await transaction.rollBack();
				const { neverBegan, endedEarly } = transaction;
				return { outcome, neverBegan, endedEarly };
			});
			if (endedEarly) return this.#run({ ...start, endsAtOnce: false }, work, finish);
			if (outcome.type === 'returned' || !neverBegan || isAgain) return outcome;
			if (clock.monotonicMs() - startMs >= DEAD_SHOWS_WITHIN_MS) return outcome;
		}
	}

	async #runExclusive<T>(
		connection: ServerConnection,
		work: (session: ScriptSession) => Promise<T>,
	): Promise<T> {
		const start: TransactionStart = { readOnly: false, losses: 0 };
		const transaction = new ServerTransaction(connection, start, this.#continuedSnapshots);
		await transaction.lock();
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

	async #using<R>(use: (connection: ServerConnection) => Promise<R>): Promise<R> {
		const connection = await this.#pool.acquire();
		try {
			return await use(connection);
		} finally {
			this.#pool.release(connection);
		}
	}
}
