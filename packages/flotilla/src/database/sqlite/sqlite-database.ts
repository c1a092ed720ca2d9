import { bindAsyncContext } from '../../context/async-context.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock, Timer } from '../../host/clock.ts';
import type {
	Database,
	Databases,
	Dialect,
	ExclusiveOptions,
	Isolation,
	OpenDatabaseOptions,
	PreparedTransaction,
	QueueLimit,
	ScriptSession,
	SqlSession,
} from '../../host/database.ts';
import { defaultLimits } from '../../limits.ts';
import { databaseLimits } from '../limits.ts';
import { overloaded } from '../server/connection-pool.ts';
import { type EndOfTurn, ExternalAwaitDetector } from '../session/external-await.ts';
import type { Agreement } from './agreement.ts';
import { ConnectionQueue } from './connection-queue.ts';
import { GroupCommit } from './group-commit.ts';
import { Snapshots } from './snapshots.ts';
import type { ChangesetConnection, SqliteConnection } from './sqlite-connection.ts';

export interface SqliteDatabaseOptions {
	/** The name of the service. */
	readonly name: string;
	/** Starts each group of transactions in a new turn, and ends long waits. */
	readonly clock: Pick<Clock, 'defer' | 'setTimer' | 'monotonicMs'>;
	/** Decides when outside waits are detected. */
	readonly endOfTurn: EndOfTurn;
	/** The only writing connection. The database closes it, like the reader. */
	readonly writer: SqliteConnection;
	/** A read-only connection to the same file. Without it, snapshots share the writer. */
	readonly reader?: SqliteConnection;
	/**
	 * Called once per transaction. If it returns `true`, the first run of the function is rolled back
	 * and repeated, which finds functions with side effects.
	 */
	readonly rerun?: () => boolean;
	/** Called once after a disk failure: the process must end. */
	readonly diskFailed?: (error: FlotillaError) => void;
	/** Returns the error for writes while the files are no longer at their paths. */
	readonly lost?: () => FlotillaError | undefined;
	/** Called once, after both connections are closed. */
	readonly afterClose?: () => void;
	/** Called before each use of the writing connection. */
	readonly beforeWriterTurn?: () => void;
	/** Takes the place of COMMIT in a replicated database. */
	readonly agreement?: Agreement;
	/** See `DatabaseDeclaration`. */
	readonly groupCommit?: boolean | undefined;
	/** The limit `queuedTransactions`. */
	readonly queuedMax?: number;
}

/** The open connections to a file. A `SqliteDatabase` that is made of them closes them. */
export interface SqliteFile extends SqliteDatabaseOptions {
	readonly writer: ChangesetConnection;
	/** Opens another read-only connection, which the caller closes. Absent if `reader` is. */
	readonly openReader?: () => SqliteConnection;
}

/** The SQLite files of a host. Replicated databases need them. */
export interface EmbeddedDatabases extends Databases {
	/** Like `open`, but returns the bare connections. */
	openFile(name: string, options: OpenDatabaseOptions): Promise<SqliteFile>;
}

/** A SQLite database: one process, one writing connection, group commit. */
export class SqliteDatabase implements Database {
	readonly name: string;
	readonly dialect: Dialect = 'sqlite';
	readonly kind = 'embedded';
	readonly #options: SqliteDatabaseOptions;
	readonly #writerTurns: ConnectionQueue;
	readonly #readerTurns: ConnectionQueue;
	readonly #commits: GroupCommit;
	readonly #snapshots: Snapshots;
	#closed: Promise<void> | undefined;
	#isPurgePlanned = false;
	#purgeRetry: Timer | undefined;

	constructor(options: SqliteDatabaseOptions) {
		const { name, clock, endOfTurn, writer, reader, rerun, diskFailed } = options;
		this.name = name;
		this.#options = options;
		const detector = new ExternalAwaitDetector(name, endOfTurn);
		const checkNow = (): void => detector.checkNow();
		this.#writerTurns = new ConnectionQueue(clock, () => {
			checkNow();
			options.beforeWriterTurn?.();
		});
		this.#readerTurns =
			reader === undefined ? this.#writerTurns : new ConnectionQueue(clock, checkNow);
		this.#commits = new GroupCommit({
			database: name,
			connection: writer,
			detector,
			turns: this.#writerTurns,
			clock,
			agreement: options.agreement,
			isOff: options.groupCommit === false,
			...(rerun !== undefined && { rerun }),
			...(diskFailed !== undefined && { diskFailed }),
		});
		this.#snapshots = new Snapshots({
			database: name,
			connection: reader ?? writer,
			detector,
			turns: this.#readerTurns,
			writable: reader === undefined,
		});
	}

	transaction<T>(work: (session: SqlSession) => Promise<T>, isolation?: Isolation): Promise<T> {
		const rejection = this.#rejection(this.#commits.waiting) ?? this.#options.lost?.();
		if (rejection !== undefined) return Promise.reject(rejection);
		return this.#commits.transaction(bindAsyncContext(work), isolation === 'read-committed');
	}

	prepare<T>(
		id: string,
		work: (session: SqlSession) => Promise<T>,
		limit?: QueueLimit,
	): Promise<T> {
		const rejection = this.#rejection(this.#commits.waiting) ?? this.#options.lost?.();
		if (rejection !== undefined) return Promise.reject(rejection);
		return this.#commits.prepare(id, bindAsyncContext(work), limit);
	}

	decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		const rejection = this.#rejection(0);
		return rejection === undefined ? this.#commits.decide(id, outcome) : Promise.reject(rejection);
	}

	async prepared(): Promise<readonly PreparedTransaction[]> {
		const rejection = this.#rejection(0);
		if (rejection !== undefined) throw rejection;
		const found = await this.#commits.prepared();
		return found === undefined ? [] : [{ id: found.id, ageMs: found.ageMs }];
	}

	snapshot<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		const rejection = this.#rejection(this.#snapshots.waiting);
		if (rejection !== undefined) return Promise.reject(rejection);
		return this.#snapshots.snapshot(bindAsyncContext(work));
	}

	exclusive<T>(
		work: (session: ScriptSession) => Promise<T>,
		options?: ExclusiveOptions,
	): Promise<T> {
		const rejection = this.#rejection(0);
		if (rejection !== undefined) return Promise.reject(rejection);
		return this.#commits.exclusive(bindAsyncContext(work), options);
	}

	/** Runs `use` while nothing else uses the writing connection. */
	withWriter<T>(use: () => T | Promise<T>): Promise<T> {
		return new Promise((resolve, reject) => {
			this.#writerTurns.take(() => Promise.resolve().then(use).then(resolve, reject));
		});
	}

	/** Does nothing: no other process has this database open. */
	notify(_message: string): void {}

	/** Does nothing: no other process has this database open. */
	onNotify(_listener: (message: string) => void): void {}

	/** Empties the write-ahead log, which holds earlier forms of pages. The connection overwrites deleted rows itself. */
	purge(): void {
		if (this.#isPurgePlanned || this.#closed !== undefined) return;
		this.#isPurgePlanned = true;
		this.#purgeRetry?.cancel();
		this.#writerTurns.take(async () => {
			this.#isPurgePlanned = false;
			if (this.#commits.checkpoint()) return;
			this.#purgeRetry = this.#options.clock.setTimer(databaseLimits.purgeRetryDelayMs, () =>
				this.purge(),
			);
		});
	}

	close(): Promise<void> {
		this.#closed ??= this.#close();
		return this.#closed;
	}

	async #close(): Promise<void> {
		await Promise.all([this.#writerTurns.idle(), this.#readerTurns.idle()]);
		this.#purgeRetry?.cancel();
		const { writer, reader, afterClose } = this.#options;
		// The last connection to close copies the write-ahead log into the file and syncs it. After a
		// disk failure that must not happen, and a read-only connection cannot do it.
		const inOrder = this.#commits.failure === undefined ? [reader, writer] : [writer, reader];
		for (const connection of inOrder) connection?.close();
		afterClose?.();
	}

	#rejection(waiting: number): FlotillaError | undefined {
		if (this.#closed !== undefined) {
			return new FlotillaError(
				'FLOTILLA_DATABASE_UNAVAILABLE',
				`Database ${this.name} has been closed.`,
			);
		}
		const { queuedMax = defaultLimits.queuedTransactions } = this.#options;
		if (waiting >= queuedMax) return overloaded(this.name, queuedMax);
		return this.#commits.failure;
	}
}
