import type {
	ExclusiveOptions,
	Isolation,
	PreparedTransaction,
	SqlResult,
	SqlStatement,
} from '../../host/database.ts';

/**
 * One connection to a database server: the interface between `ServerDatabase`, the common client,
 * and an engine, which implements the wire protocol and the error mapping of its server.
 *
 * It has one user at a time. Requests take effect in the order of their calls, which need not wait for
 * earlier responses: after a failed request, all others of its transaction fail without effect. Every
 * method rejects with the errors of `Database`.
 */
export interface ServerConnection {
	/** Whether either side has ended the connection. It must not be used again. */
	readonly isLost: boolean;

	/**
	 * Identifies the run of the server that all its transactions reach: two connections have the same one only if no commit
	 * can have been lost between them. If a pooler leads a transaction to another run, the connection is lost instead.
	 */
	readonly serverRun?: string | undefined;

	/** Calls `listener` once when the connection ends. Replaces the previous listener. */
	onLost(listener: () => void): void;

	/**
	 * From now on, resets the session after each transaction with a statement that may have left state in it, before any
	 * other can use it. Absent if sessions have no state.
	 */
	resetAfter?(mayLeaveState: (statement: SqlStatement) => LeftState): void;

	/**
	 * Runs a statement. With `start`, begins a transaction in the same round trip. Rejects with
	 * `FLOTILLA_DATABASE_CONTENTION` if the transaction lost a conflict.
	 *
	 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`, at once: the statement was not sent.
	 */
	execute(statement: SqlStatement, start?: TransactionStart): Promise<SqlResult>;

	/**
	 * Begins a transaction after those of other connections that began like this have ended. It sees all that they have
	 * committed, so they do not conflict with each other.
	 */
	takeTurn(start: TransactionStart): Promise<void>;

	/** Marks the current state of the open transaction. */
	savepoint(): Promise<void>;

	/** Forgets the latest savepoint, and keeps the changes since then. */
	releaseSavepoint(): Promise<void>;

	/** Returns to the latest savepoint, which stays. The transaction continues, also if a statement had failed. */
	rollBackToSavepoint(): Promise<void>;

	/**
	 * Begins a transaction under an exclusive lock: waits until no other connection has one that
	 * began like this. Each of its statements sees everything that has committed before.
	 */
	lock(options?: ExclusiveOptions): Promise<void>;

	/** Runs statements without parameters, separated by semicolons, without a timeout. */
	script(sql: string): Promise<void>;

	/**
	 * Commits the open transaction durably. If it rejects, the transaction has ended without effect,
	 * or with `FLOTILLA_COMMIT_UNKNOWN`.
	 */
	commit(): Promise<void>;

	/** Prepares the open transaction under an id. Rejects like `commit`. */
	prepare(id: string): Promise<void>;

	/** Ends a prepared transaction of any connection; does nothing if there is none with that id. */
	decide(id: string, outcome: 'commit' | 'abort'): Promise<void>;

	/** Lists the prepared transactions of this database, the oldest first. */
	prepared(): Promise<readonly PreparedTransaction[]>;

	/** Rolls back the open transaction. */
	rollBack(): Promise<void>;

	/**
	 * Calls `listener` for each message that another connection sends to this database from now on. Resolves with `false`
	 * if no message can arrive, as behind a pooler.
	 */
	listen(listener: (message: string) => void): Promise<boolean>;

	/** Sends messages to the other listening connections. */
	notify(messages: readonly string[]): Promise<void>;

	/**
	 * Closes the connection immediately; the server rolls back an open transaction. Never rejects.
	 */
	close(): Promise<void>;
}

/** The part of a connection that carries the notifications of one database. */
export type NotificationChannel = Pick<ServerConnection, 'listen' | 'notify' | 'onLost' | 'close'>;

/** Whether a statement may have left state in its session. With checks: only if one of them fails. */
export type LeftState = boolean | readonly SessionCheck[];

/** A cheaper way than a reset, for a stored function that leaves no state unless it has been replaced. */
export interface SessionCheck {
	/** Fails if it has. It must run in a transaction that begins after the end of the statement's own. */
	readonly statement: SqlStatement;
	/** Call it after a failure. The session must not be used again. */
	readonly failed: () => void;
}

/** The options of a new transaction. */
export interface TransactionStart {
	/** Whether it reads one consistent snapshot, and the server rejects its writes. */
	readonly readOnly: boolean;
	/** Default: `serializable`. A server without weaker levels may ignore it. */
	readonly isolation?: Isolation | undefined;
	/** Whether a snapshot ends with its first statement: then neither `commit` nor `rollBack` follows. */
	readonly endsAtOnce?: boolean;
	/**
	 * A shorter timeout for its statements and for its turn. The server rejects one that takes longer with an error whose
	 * `details.isTimeout` is true.
	 */
	readonly statementTimeoutMs?: number | undefined;
	/**
	 * A shorter timeout for each lock that its statements wait for. The server rejects one that waits longer with an error
	 * whose `details.isLocked` is true. A server without row locks may ignore it.
	 */
	readonly lockTimeoutMs?: number | undefined;
	/** The number of conflicts that it has lost. A server may use it to avoid another one. */
	readonly losses: number;
}
