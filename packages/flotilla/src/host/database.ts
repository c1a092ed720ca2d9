import type { Limits } from '../limits.ts';

/**
 * The database of a service, on any engine. Transactions are serializable, and durable once
 * `transaction` resolves. Every implementation passes the suite of `@flotilla/conformance`.
 *
 * Every run of a function has the async context of the code that passed it, also if it waits in a queue or shares a
 * commit: an `AsyncLocalStorage` never shows it the store of another caller.
 *
 * Errors: `FLOTILLA_DATABASE_CONSTRAINT` (a constraint rejected the statement),
 * `FLOTILLA_DATABASE_STATEMENT` (the engine rejected the SQL), `FLOTILLA_DATABASE_CONTENTION` (too
 * many conflicts, or a lock that stays), `FLOTILLA_DATABASE_UNAVAILABLE` (connection lost before COMMIT),
 * `FLOTILLA_DATABASE_FULL`: all with `effect: 'none'`; `FLOTILLA_COMMIT_UNKNOWN` (connection lost
 * during COMMIT) with `effect: 'unknown'`.
 */
export interface Database {
	/** The name of the service. */
	readonly name: string;
	readonly dialect: Dialect;
	readonly kind: DatabaseKind;
	/** Whether a server runs inside this process with one session for all its services, as PGlite does. Default: `false`. */
	readonly isSingleSession?: boolean | undefined;
	/** With `isSingleSession`: see `OpenDatabaseOptions.hostedBy`. */
	readonly hostedBy?: string | undefined;
	/** A copy for `causal` and `eventual` reads; absent if there is none, so that all reads are strong. */
	readonly replica?: ReadReplica | undefined;
	/** Without `replica`: whether other instances may read one, so that sessions must record their use of it. Default: `false`. */
	readonly mayHaveReplica?: boolean | undefined;
	/**
	 * A connection that ordinary work cannot occupy, for the short `read-committed` transactions of leases and health checks.
	 * Absent if the engine has no connections to run out of.
	 */
	readonly reserved?: Transactions | undefined;
	/** Absent if the database cannot go back in time while this process has it open. */
	readonly continuity?: Continuity | undefined;

	/**
	 * Runs `work` in one read-write transaction. Commits it, or rolls it back if `work` rejects.
	 *
	 * `work` may run again after a rollback, so it must have no effects outside its session. It may
	 * await only its statements: any other wait rejects the transaction with
	 * `FLOTILLA_TX_EXTERNAL_AWAIT`. A statement issued after the end rejects with
	 * `FLOTILLA_TX_CLOSED`. Neither has any effect.
	 *
	 * A failed statement fails the transaction, as in PostgreSQL: later statements reject with the
	 * same error, and so does `transaction`, even if `work` resolves. If `work` rejects with another
	 * error, the caller gets that one. The transaction ends after its pending statements.
	 *
	 * @param limit For a serializable transaction on a server, which waits again after each conflict.
	 */
	transaction<T>(
		work: (session: SqlSession) => Promise<T>,
		isolation?: Isolation,
		limit?: QueueLimit,
	): Promise<T>;

	/** Runs `work` on one consistent snapshot, under the same rules. The engine rejects writes. */
	snapshot<T>(work: (session: SqlSession) => Promise<T>, isolation?: Isolation): Promise<T>;

	/**
	 * Like `transaction`, but prepares the changes in the place of the COMMIT: they are durable, nobody sees
	 * them, and `decide` ends them, in any process and also after a restart. PostgreSQL holds the locks of the
	 * transaction until then. An embedded engine has one writer, so serializable transactions wait.
	 *
	 * Rejects with `FLOTILLA_DATABASE_STATEMENT` if the engine cannot prepare it, and with `FLOTILLA_CONFIGURATION`
	 * if its server must not prepare any.
	 *
	 * @param id Unique in this database: at most 120 printable ASCII characters, without quotes.
	 * @param limit Also for an embedded engine, where prepared transactions wait for each other in one line.
	 */
	prepare<T>(id: string, work: (session: SqlSession) => Promise<T>, limit?: QueueLimit): Promise<T>;

	/** Commits or aborts a prepared transaction, durably. Does nothing if there is none with that id. */
	decide(id: string, outcome: 'commit' | 'abort'): Promise<void>;

	/** Lists the prepared transactions that wait for `decide`, the oldest first. */
	prepared(): Promise<readonly PreparedTransaction[]>;

	/**
	 * Runs `work` once, in one transaction, while no other process runs exclusive work on this
	 * database. For migrations: `work` may run scripts and await anything. A replicated database rolls
	 * it back and runs it again if another member wrote concurrently.
	 */
	exclusive<T>(
		work: (session: ScriptSession) => Promise<T>,
		options?: ExclusiveOptions,
	): Promise<T>;

	/** Opens a separate connection for migrations outside of a transaction, and for backups. Only PostgreSQL has it. */
	readonly openSession?: (() => Promise<AutocommitSession>) | undefined;

	/**
	 * Sends a message to every other process that has this database open. It may get lost, so
	 * receivers must also poll. `message` is at most 4_000 bytes of UTF-8.
	 */
	notify(message: string): void;

	/**
	 * Adds a listener, which is called for each `notify` of another process. An empty message means that
	 * others may have been lost. It comes once messages arrive again, but not necessarily before them.
	 */
	onNotify(listener: (message: string) => void): void;

	/**
	 * Removes deleted and overwritten rows from the files, in the background. Absent where a client cannot do that: on a
	 * server.
	 */
	purge?(): void;

	/**
	 * Lists what keeps transactions from sharing a commit: in the service's tables, and in the statements that this process has
	 * had to run alone. Absent on an embedded engine.
	 */
	sharingObstacles?(): Promise<readonly SharingObstacle[]>;

	/** Bytes that one transaction may change; beyond it, `FLOTILLA_TRANSACTION_TOO_LARGE`. Absent if there is no such limit. */
	readonly transactionBytes?: number;

	/** The time on which the members of a replicated database agree, in milliseconds since 1970. Absent on others. */
	nowMs?(): number;

	/** Rejects new transactions, waits for running ones, and closes. Idempotent. */
	close(): Promise<void>;
}

/**
 * The kind decides which processes can change a database, and which clock counts. Code that depends on the engine asks for it. An optional member
 * of `Database` says only whether that member can be used.
 *
 * - `embedded`: only this process has it open, and it has the clock of this process.
 * - `server`: several processes connect to one server, and use its clock.
 * - `replicated`: each process has a copy, and they agree on the order of commits and on the time.
 */
export type DatabaseKind = 'embedded' | 'server' | 'replicated';

export interface ExclusiveOptions {
	/** Whether SQLite neither checks foreign keys nor runs their actions, as a table rebuild needs. PostgreSQL ignores it. */
	readonly withoutForeignKeys?: boolean;
}

/**
 * One run of a server loses no commit. Any other run may have an earlier state: after a failover, a point-in-time recovery
 * or a restore. So a connection that reaches another run is a break, after which nothing in memory is known to be stored.
 *
 * At a break the connections to the former run close, the listeners run, and the resumptions commit. Only then does any
 * function of a transaction or snapshot run on the new one, also a function that was queued earlier.
 */
export interface Continuity {
	/** The number of breaks so far. A function that writes from memory compares it with the number at which it has read. */
	readonly breaks: number;
	/** Adds a listener that forgets what it has read. It must not throw. */
	onBreak(listener: () => void): void;
	/**
	 * Adds work to the first transaction after each break, which is `read-committed`. It must issue all its statements at
	 * once, and need no lock that a prepared transaction can hold. It runs again after a failure.
	 */
	onResume(work: (session: SqlSession) => Promise<unknown>): void;
}

/** Something that makes each transaction which reaches it run alone, with a commit of its own. */
export interface SharingObstacle {
	/** Such as `now() in the default of orders.created_at`. */
	readonly object: string;
	/** Continues a sentence that begins with the object. */
	readonly reason: string;
	readonly remedy: string;
}

/** The part of a database that runs transactions. */
export type Transactions = Pick<Database, 'transaction' | 'snapshot'>;

/**
 * A copy of a database that may be behind. It applies the commits in their order. A position is a whole number that
 * grows with them, and means the same in every process.
 */
export interface ReadReplica {
	/** The databases that share one log with this one, so that their positions count here too. Default: only itself. */
	readonly databases?: readonly string[];

	/** Returns a position that includes all that the ended transactions and snapshots of the `Database` have seen. */
	position(): Promise<number>;

	/**
	 * Like `Database.snapshot`, on a state that includes a position. That may come from any client, so a position that
	 * the database never had must cost no more than a strong read.
	 */
	snapshot<T>(work: (session: SqlSession) => Promise<T>, read: ReplicaRead): Promise<T>;

	/** Called once after the migrations. `report` gets the reason whenever the copy ceases to serve reads. */
	start?(report: (problem: string) => void): void;

	/** Resolves if the copy can serve reads, which keeps its process ready without the primary. `undefined`: it has no check. */
	check?(): Promise<unknown> | undefined;
}

/** One read of a replica. */
export interface ReplicaRead {
	/** The position that the state must include; 0 for any state. */
	readonly atLeast: number;
	/** Serves the read if the copy cannot, with the admission control of strong reads. Default: the `Database`. */
	readonly primary?: Pick<Transactions, 'snapshot'>;
	/**
	 * Called after the read, even if its function has thrown, unless that never ran.
	 *
	 * @param position Includes all that it has seen.
	 * @param ageMs An estimate of how long ago the copy was last known to be up to date.
	 */
	saw(position: number, ageMs: number): void;
}

/** A transaction between `prepare` and `decide`. */
export interface PreparedTransaction {
	readonly id: string;
	/** How long ago it was prepared, by the clock of the database. */
	readonly ageMs: number;
}

export type Dialect = 'sqlite' | 'postgres';

/** The option `database` of a service. */
export interface DatabaseDeclaration {
	/**
	 * The SQL of its migrations and statements. `portable` runs on every engine. `postgres` has everything that the server
	 * has; without a server it runs on PGlite. `sqlite` runs only on SQLite. Default: `portable`.
	 */
	readonly dialect?: 'portable' | Dialect;
	/**
	 * For `postgres`: the schema of its tables, which may exist already. Letters, digits, `_` and `-`. Default: `public`.
	 * Services of an app that name the same schema share its tables.
	 */
	readonly schema?: string;
	/**
	 * For `postgres`: further schemas for names without one, such as that of its extensions. A server adds the search path of
	 * the database or the role by itself, but PGlite and simulations know only this list.
	 */
	readonly searchPath?: readonly string[];
	/** For `postgres`: the extensions that its migrations create, such as `pg_trgm`. PGlite must load them first. */
	readonly extensions?: readonly string[];
	/**
	 * For an existing database: the name of the last migration whose changes it has already. If it has the tables and
	 * columns of the migrations up to that one, they are recorded without running. If it has none, they run. Otherwise
	 * the start fails with `FLOTILLA_MIGRATION_FAILED`.
	 */
	readonly baseline?: string;
	/**
	 * For `postgres`: whether another tool migrates the service's tables on servers. Its migrations then run only on
	 * PGlite and in simulations. The platform still migrates its own tables. Default: `false`.
	 */
	readonly managedElsewhere?: boolean;
	/**
	 * Whether concurrent transactions share a commit where that cannot change their results. With `false`, each has its own.
	 * Default: `true`.
	 */
	readonly groupCommit?: boolean;
	/**
	 * Whether transactions may share a commit on PostgreSQL although they use `now()`, which is then the same for all of them.
	 * Declare it only if no key, order or comparison depends on those times. Default: `false`.
	 */
	readonly sharedNow?: boolean;
	/** All services that must be in its database because they share tables, in the order of the app. Only `app()` sets it. */
	readonly sharedBy?: readonly string[] | undefined;
}

/**
 * Default: `serializable`. With `read-committed`, each statement sees everything that has
 * committed before it: for tables of the platform, on which serializable transactions would
 * conflict without need. Embedded engines have one writer: there it means that the transaction need not
 * wait for a prepared one.
 */
export type Isolation = 'serializable' | 'read-committed';

/** Runs the statements of one transaction in the order in which they are issued. */
export interface SqlSession {
	query(statement: SqlStatement): Promise<SqlResult>;
}

export interface ScriptSession extends SqlSession {
	/** Runs statements without parameters, separated by semicolons. */
	script(sql: string): Promise<void>;
}

/** One session on a server, without timeouts. Its settings and locks last until it closes, also behind a pooler. */
export interface AutocommitSession {
	/** Runs and commits one statement without parameters. A failure closes the session. */
	run(sql: string): Promise<SqlResult>;
	/** The same without the commit, for a transaction that the caller begins and ends with statements. Absent in simulations. */
	readonly runUncommitted?: (sql: string) => Promise<SqlResult>;
	close(): Promise<void>;
}

/**
 * SQL text split at its parameters: `strings` has one more element than `values`. Engines may cache
 * a prepared statement by the identity of `strings`.
 */
export interface SqlStatement {
	readonly strings: readonly string[];
	readonly values: readonly SqlValue[];
	/**
	 * Whether a schema decodes the rows. The engine then returns a `TypedText` for each decimal, each integer beyond
	 * 2^53 - 1, each JSON column and each name that several columns have; PostgreSQL also for times, arrays and unknown types.
	 */
	readonly hasSchema?: boolean | undefined;
	/**
	 * Whether it comes from a query library. Its only string then has the engine's own placeholders, `$1` or `?`, and its
	 * result has `columns` and a `RawRow` for each row.
	 */
	readonly isRaw?: boolean | undefined;
	/** Makes it an operation on the savepoints of its transaction, whose text is in `strings`. */
	readonly savepoint?: SavepointOperation | undefined;
	/** Whether its caller reads at most `changes`. The engine may then return a lazy result without waiting for it. */
	readonly isWrite?: boolean | undefined;
	/** The rows that it writes. Instead of running it, the engine may write them later, together with others. */
	readonly batch?: BatchedRows | undefined;
	/** The only key of batched rows that it reads or changes, if it names their table. By default it may use any. */
	readonly batchKey?: string | undefined;
}

/** An operation on a savepoint of a function. */
export interface SavepointOperation {
	/** After `rollback` the savepoint stays, and the transaction continues, also after a rejected statement. */
	readonly action: 'create' | 'release' | 'rollback';
	/** The number of the function's savepoints around it. */
	readonly depth: number;
}

/** Rows of the platform that one statement can write for all transactions that share a commit. */
export interface BatchedRows<Row = unknown> {
	readonly kind: BatchKind<Row>;
	readonly rows: readonly Row[];
	/** See `SqlStatement.batchKey`. */
	readonly key?: string;
}

/** A table whose rows can be batched. The original statement reports one change, so a batch must fail on a duplicate. */
export interface BatchKind<Row = unknown> {
	/** The rows are written before any statement that names one of these. */
	readonly tables: readonly string[];
	/** Inserts or updates rows. */
	write(rows: readonly Row[], dialect: Dialect): SqlStatement;
	/**
	 * Replaces `write` directly before the COMMIT, after all other kinds, even if no rows are left. Such a kind is always
	 * batched. A prepared transaction uses `write`.
	 *
	 * @param isSplit Whether the transaction has more rows than one call gets.
	 */
	insertLast?(rows: readonly Row[], dialect: Dialect, isSplit: boolean): readonly SqlStatement[];
	/** Gets the result of each statement of `insertLast`. */
	inserted?(rows: readonly Row[], result: SqlResult): void;
}

/**
 * The type of a parameter. Use `json(value)` for objects and arrays. Rejected, because some engine
 * cannot store them: integers beyond 2^53 - 1 (pass those as text), numbers that are not finite, text with U+0000 or a
 * lone surrogate.
 */
export type SqlValue =
	null | string | number | boolean | Uint8Array | SqlInteger | SqlJson | SqlArray;

/** A parameter for an integer of 64 bits, as its digits. SQLite would compare a plain string as text. */
export interface SqlInteger {
	readonly integer: string;
}

/** A parameter for an array type of PostgreSQL. */
export interface SqlArray {
	readonly array: readonly SqlValue[];
}

/** A parameter for a JSON column, already serialized. */
export interface SqlJson {
	readonly json: string;
}

/**
 * A row as the engine returns it. SQLite returns booleans as 0 and 1 and JSON as text. Without `hasSchema`,
 * integers and decimals are numbers, and one that a number cannot hold exactly rejects the statement.
 */
export type SqlRow = Readonly<Record<string, unknown>>;

/** A row of a raw statement, by position. PostgreSQL returns text or null. SQLite returns a `TypedText` for a large integer. */
export type RawRow = readonly unknown[];

/** A column of a raw statement's result. */
export interface RawColumn {
	readonly name: string;
	/** PostgreSQL: the object id of its type. SQLite: the declared type; `null` for an expression. */
	readonly type: number | string | null;
}

export interface SqlResult {
	readonly rows: readonly SqlRow[];
	/** The number of inserted, updated or deleted rows; 0 for a query. */
	readonly changes: number;
	/** Only for a raw statement. */
	readonly columns?: readonly RawColumn[];
	/** Whether reading `changes` may make the function run again, so it must be read only on demand. See `isWrite`. */
	readonly isLazy?: boolean;
}

/** Opens databases by name. The caller closes them. */
export interface Databases {
	/**
	 * Opens the database of a service, and creates it if it is missing.
	 *
	 * Rejects with `FLOTILLA_DATABASE_CORRUPT` or `FLOTILLA_DATABASE_UNAVAILABLE`, without any
	 * change.
	 *
	 * @param name The name of the service: `a-z`, `0-9` and `-`.
	 */
	open(name: string, options: OpenDatabaseOptions): Promise<Database>;

	/**
	 * Checks the file of an embedded database without changing anything, so that all can be checked
	 * before the first is opened. Rejects with `FLOTILLA_DATABASE_CORRUPT` or `FLOTILLA_DATABASE_IN_USE`.
	 *
	 * @param options.exists Whether the database was created before, so its file must exist and have
	 * content.
	 */
	check?(
		name: string,
		options: Pick<OpenDatabaseOptions, 'directory' | 'declaration' | 'hostedBy'> & {
			readonly exists: boolean;
		},
	): Promise<void>;

	/**
	 * Returns where a server keeps the database of a service, and creates nothing. Without a result, a start cannot notice that
	 * it would ignore existing data. Rejects with `FLOTILLA_DATABASE_UNAVAILABLE`, or with `FLOTILLA_CONFIGURATION` if it
	 * cannot serve the declaration.
	 */
	inspect?(
		name: string,
		declaration?: DatabaseDeclaration,
	): Promise<DatabaseInspection | undefined>;

	/**
	 * Returns the connection limits of the servers of some services, and creates nothing. Omits servers behind a pooler.
	 * Rejects with `FLOTILLA_DATABASE_UNAVAILABLE`.
	 */
	capacities?(names: readonly string[]): Promise<readonly ServerCapacity[]>;

	/**
	 * Returns the groups of these services that share their connections if they run in one process, and creates nothing.
	 * Rejects like `inspect`.
	 */
	sharedPools?(names: readonly string[]): Promise<readonly (readonly string[])[]>;
}

/** The connections of one database server. */
export interface ServerCapacity {
	/** Host and port, without credentials. */
	readonly address: string;
	/** The services that use it. */
	readonly services: readonly string[];
	/** How many connections it accepts from ordinary users. */
	readonly allowed: number;
	/** The sum of the pool sizes of all running processes, of any Flotilla app. */
	readonly claimed: number;
}

/** A database on a server, before it is opened. */
export interface DatabaseInspection {
	/** The engine, the address and the layout, in words. It is stored and logged, so it has no credentials. */
	readonly location: string;
	/** Identifies the data: the same at any address, and in a restored backup. `undefined` before the first migration. */
	readonly id: string | undefined;
	/** If the database is empty: another location on the server that has tables of this service. */
	readonly otherLocation?: string;
	/** Whether the service has a database to itself, although its declaration has `sharedBy`. */
	readonly isApart?: boolean;
}

export interface OpenDatabaseOptions {
	/** The directory for the files of an embedded engine. */
	readonly directory: string;
	/** The option `database` of the service. Default: portable SQL. */
	readonly declaration?: DatabaseDeclaration | undefined;
	/**
	 * For PGlite: another service whose files hold this database too. Services in the same files must be opened with the same
	 * `together`, and declare the same extensions. Default: it has its own files.
	 */
	readonly hostedBy?: string | undefined;
	/**
	 * The share of transactions whose function runs twice on purpose, 0 to 1. Default: 0. It finds
	 * functions with side effects. Engines that rerun transactions anyway may ignore it.
	 */
	readonly rerunShare?: number;
	/** How many databases this process opens. They share the per-process limits of the engine. Default: 1. */
	readonly among?: number;
	/** Their names. Databases that are opened with the same array may share their connections. */
	readonly together?: readonly string[];
	/** The limits of the process; `defaultLimits` by default. */
	readonly limits?: Limits;
	/** Whether no service runs on it. On a server, the name of each session then begins with `toolPrefix`. */
	readonly isTool?: boolean | undefined;
}

/** Lets a tool tell its own sessions from those of the app. */
export const toolPrefix = 'tool of ';

/**
 * A service that shares its connections may have no session with its name. So their listener holds a shared advisory lock for
 * it on PostgreSQL. This is the first key, "flos" in ASCII; the second is `hashtext` of the name that a tool's session has.
 */
export const listenerLocks = 0x66_6c_6f_73;

/** How long a transaction may wait behind others of its process. It is checked whenever the line moves, except for the first. */
export interface QueueLimit {
	/** On the monotonic clock of the host; `Infinity` for none. */
	readonly deadlineMs: number;
	/** Reports that the transaction has lost its place, and returns the error that it rejects with. */
	rejection(): Error;
}
