import { FlotillaError } from 'flotilla';
import {
	hostLimits,
	type PreparedTransaction,
	type ServerConnection,
	type SqlResult,
	type SqlStatement,
	type TransactionStart,
} from 'flotilla/engine';
import connect from 'postgres';
import { type Decoding, decodeRows, parsers, type ResultColumn } from './decoding.ts';
import { serializers, toPostgres } from './encoding.ts';
import {
	commitError,
	endsConnection,
	isUnknownTransaction,
	postgresError,
	rolledBack,
} from './postgres-errors.ts';
import type { StatementTexts } from './statement-texts.ts';
import { tlsOf } from './tls.ts';

/** The timeout for connecting to a server that does not respond. */
const CONNECT_TIMEOUT_S = 10;

/** How long to wait for the response after the server should have ended a statement. */
const RESPONSE_GRACE_MS = 5_000;

/**
 * After this time the server ends a transaction whose client has stopped, and releases its locks before others give up
 * on them. A transaction awaits only its statements, so a running process is never idle for so long.
 */
const IDLE_IN_TRANSACTION_MS = hostLimits.preparedWaitMs - 1_000;

/** The driver's limit. It finds out only after it has accepted the next statement. */
const PARAMETERS_MAX = 65_533;

const BEGIN = 'begin isolation level serializable, read write';

/**
 * `repeatable read` would also give a consistent snapshot, but perhaps one that no serial order of
 * the transactions can explain (Fekete, O'Neil and O'Neil, "A read-only transaction anomaly under
 * snapshot isolation", 2004). `deferrable` would never fail, but could wait for a long time.
 */
const BEGIN_READ_ONLY = 'begin isolation level serializable, read only';

/** A standby has no serializable transactions. */
const BEGIN_ON_STANDBY = 'begin isolation level repeatable read, read only';

/**
 * For migrations and the platform's own tables. With `serializable`, a statement that waits for a
 * lock would read the state from before it got the lock.
 */
const BEGIN_READ_COMMITTED = 'begin isolation level read committed, read write';

const writing: ReadonlySet<string> = new Set(['INSERT', 'UPDATE', 'DELETE', 'MERGE']);

export interface ConnectionOptions {
	/** The name of the service, for error messages. */
	readonly name: string;
	/**
	 * Identifies the lock and the notifications of this database on the server: `a-z`, `0-9` and `_`.
	 */
	readonly physicalName: string;
	/** The URL of one server. Its database is used unless `database` names another. */
	readonly url: string;
	readonly database?: string;
	readonly schema?: string;
	/** Whether it only reads, from a standby. */
	readonly isReplica?: boolean;
	readonly statementTimeoutMs: number;
	/** Shared by the connections of a database, so that all prepare what one of them has used before. */
	readonly texts: StatementTexts;
}

/** The parts of the driver's result that this client uses: an array of rows with more properties. */
interface DriverResult extends ReadonlyArray<Readonly<Record<string, unknown>>> {
	/** The command tag, such as `INSERT`; `null` if there was no statement. */
	readonly command: string | null;
	readonly count: number | null;
	readonly columns?: readonly ResultColumn[] | null;
}

/** The parts of the driver that this client uses, with a single connection in its pool. */
interface Driver {
	unsafe(
		text: string,
		values: unknown[],
		options: { prepare?: boolean; simple?: boolean },
	): Promise<DriverResult>;
	end(options: { timeout: number }): Promise<void>;
	/** The driver asks `socket` for each connection that it makes. */
	readonly options: { socket?: () => Promise<never> };
}

interface EnqueueOptions {
	/** Whether the server keeps a prepared statement. */
	readonly prepare?: boolean;
	/** Whether the text may contain several statements, without parameters. */
	readonly simple?: boolean;
	/** Whether it may take any time. */
	readonly isPatient?: boolean;
}

/**
 * One connection to PostgreSQL. It is never reused after it was lost: the driver would reconnect
 * and send the remaining statements of a transaction without its beginning.
 */
export class PostgresConnection implements ServerConnection {
	readonly #options: ConnectionOptions;
	readonly #driver: Driver;
	/** Marks our own notifications, because the server sends them back to us. */
	readonly #sender: string = crypto.randomUUID();
	#isLost = false;
	#onLost: () => void = () => {};
	#ended: Promise<void> = Promise.resolve();
	#listener: (message: string) => void = () => {};
	/** The id of the open transaction if it holds the lock. Its statements have no timeout. */
	#locked: unknown;

	/**
	 * Opens a connection. Rejects with `FLOTILLA_DATABASE_UNAVAILABLE`; its cause is the error of the
	 * driver or server.
	 */
	static async open(options: ConnectionOptions): Promise<PostgresConnection> {
		const connection = new PostgresConnection(options);
		try {
			// Commits must be durable, even if the default of the server is not.
			const [row] = await connection.#send(
				`select getdatabaseencoding() as encoding, pg_is_in_recovery() as standby, case when current_setting('synchronous_commit') = 'off'
					then set_config('synchronous_commit', 'on', false) end`,
			);
			if (row?.encoding !== 'UTF8') throw wrongEncoding(row?.encoding);
			if (row.standby === true && !options.isReplica) throw isStandby(options.name);
			return connection;
		} catch (error) {
			await connection.close();
			throw error;
		}
	}

	private constructor(options: ConnectionOptions) {
		this.#options = options;
		const { url, ssl } = tlsOf(options.url);
		const driver = connect(url, {
			...(ssl && { ssl }),
			...(options.database !== undefined && { database: options.database }),
			max: 1,
			max_lifetime: null,
			idle_timeout: 0,
			connect_timeout: CONNECT_TIMEOUT_S,
			fetch_types: false,
			connection: {
				application_name: `flotilla ${options.name}`,
				statement_timeout: options.statementTimeoutMs,
				lock_timeout: hostLimits.preparedWaitMs,
				idle_in_transaction_session_timeout: IDLE_IN_TRANSACTION_MS,
				// Settings of the server or the role must not change how values are printed.
				bytea_output: 'hex',
				extra_float_digits: 3,
				DateStyle: 'ISO',
				IntervalStyle: 'postgres',
				// A serializable transaction that scans a small table conflicts with all its writers.
				enable_seqscan: 'off',
				// Without a matching index, the plan looks expensive enough for the JIT compiler, which
				// takes longer.
				jit: 'off',
				// The driver repeats a statement whose plan was out of date, perhaps after its transaction
				// has ended. There it must change nothing.
				default_transaction_read_only: true,
				default_transaction_isolation: options.isReplica ? 'repeatable read' : 'serializable',
				...(options.schema !== undefined && { search_path: `"${options.schema}"` }),
			},
			onnotice: () => {},
			onclose: () => this.#lose(),
			...({ onnotify: (_: string, message: string) => this.#receive(message) } as object),
		});
		Object.assign(driver.options.parsers, parsers);
		Object.assign(driver.options.serializers, serializers);
		this.#driver = driver as unknown as Driver;
	}

	get isLost(): boolean {
		return this.#isLost;
	}

	onLost(listener: () => void): void {
		this.#onLost = listener;
	}

	execute(statement: SqlStatement, start?: TransactionStart): Promise<SqlResult> {
		const { text, prepare, quotients } = this.#options.texts.of(statement);
		const values = statement.values.map(toPostgres);
		if (values.length > PARAMETERS_MAX) {
			const message = `A statement has ${values.length} parameters; the limit is ${PARAMETERS_MAX}.`;
			throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
		}
		const { endsAtOnce = false, isolation } = start ?? {};
		// The session's default is a serializable snapshot for each statement.
		const isDefault = endsAtOnce && isolation !== 'read-committed';
		const begun =
			start && !isDefault && this.#send(beginOf(start, this.#options), [], { simple: true });
		const sent = this.#send(text, values, { prepare });
		const ended = endsAtOnce && !isDefault && this.#send('commit', [], { simple: true });
		const { hasSchema = false } = statement;
		return this.#result(Promise.all([sent, begun, ended]), { quotients, hasSchema });
	}

	async #result(
		results: Promise<readonly [DriverResult, ...unknown[]]>,
		decoding: Omit<Decoding, 'columns'>,
	): Promise<SqlResult> {
		const [result] = await results;
		const { command, count } = result;
		if (command === null || command === '') {
			const message = 'A statement was empty.';
			throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
		}
		const rows =
			result.length === 0
				? []
				: decodeRows([...result], { ...decoding, columns: result.columns ?? [] });
		return { rows, changes: writing.has(command) ? (count ?? 0) : 0 };
	}

	async takeTurn(start: TransactionStart): Promise<void> {
		const begin = beginOf(start, this.#options);
		await this.#send(`${begin}; lock table flotilla_turn in exclusive mode`, [], { simple: true });
	}

	async savepoint(): Promise<void> {
		await this.#send('savepoint member', [], { simple: true });
	}

	async rollBackToSavepoint(): Promise<void> {
		await this.#send('rollback to member', [], { simple: true });
	}

	async lock(): Promise<void> {
		// Migrations have no timeout, and neither has waiting for the migrations of another process.
		await this.script(`
			${BEGIN_READ_COMMITTED};
			set local statement_timeout = 0;
			set local lock_timeout = 0;
			set local idle_in_transaction_session_timeout = 0;
			select pg_advisory_xact_lock(hashtextextended('flotilla ${this.#options.physicalName}', 0))`);
		this.#locked = await this.#transactionId();
	}

	async script(sql: string): Promise<void> {
		await this.#send(sql, [], { simple: true, isPatient: true });
	}

	async commit(): Promise<void> {
		const { name } = this.#options;
		if (this.#locked !== undefined && (await this.#transactionId()) !== this.#locked) {
			await this.rollBack();
			throw endedByStatement(name);
		}
		try {
			const { command } = await this.#send('commit', [], { simple: true });
			if (command !== 'COMMIT') {
				throw this.#locked === undefined ? rolledBack(name) : endedByStatement(name);
			}
		} catch (error) {
			throw commitError(name, error);
		} finally {
			this.#locked = undefined;
		}
	}

	async prepare(id: string): Promise<void> {
		const { name } = this.#options;
		try {
			const { command } = await this.#send(`prepare transaction '${this.#nameOf(id)}'`);
			if (command !== 'PREPARE TRANSACTION') throw rolledBack(name);
		} catch (error) {
			throw commitError(name, error);
		}
	}

	async decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		const verb = outcome === 'commit' ? 'commit' : 'rollback';
		try {
			await this.#send(`${verb} prepared '${this.#nameOf(id)}'`);
		} catch (error) {
			if (!isUnknownTransaction(error)) throw error;
		}
	}

	async prepared(): Promise<readonly PreparedTransaction[]> {
		const start = this.#nameOf('');
		const rows = await this.#send(
			`select gid, cast(extract(epoch from clock_timestamp() - prepared) * 1000 as float8) as age_ms
				from pg_prepared_xacts
				where database = current_database() and starts_with(gid, $1) order by prepared`,
			[start],
			{ prepare: true },
		);
		return rows.map((row) => ({
			id: String(row.gid).slice(start.length),
			ageMs: Number(row.age_ms),
		}));
	}

	/** The name of a prepared transaction, which is unique on the whole server. */
	#nameOf(id: string): string {
		return `flotilla ${this.#options.physicalName} ${id}`;
	}

	async rollBack(): Promise<void> {
		await this.#send('rollback', [], { simple: true });
		this.#locked = undefined;
	}

	async listen(listener: (message: string) => void): Promise<void> {
		this.#listener = listener;
		await this.script(`listen "${this.#options.physicalName}"`);
	}

	/**
	 * Sends notifications outside of a transaction. Inside, NOTIFY takes a lock that all such
	 * transactions share.
	 */
	async notify(messages: readonly string[]): Promise<void> {
		await this.#send(
			`select pg_notify($1, $2 || message) from json_array_elements_text($3::json) as message`,
			[this.#options.physicalName, this.#sender, JSON.stringify(messages)],
			{ prepare: true },
		);
	}

	async close(): Promise<void> {
		this.#lose();
		await this.#ended;
	}

	/** Returns the id of the open transaction on the server. */
	async #transactionId(): Promise<unknown> {
		const [row] = await this.#send('select txid_current()::text as id');
		return row?.id;
	}

	async #send(
		text: string,
		values: readonly unknown[] = [],
		options: EnqueueOptions = {},
	): Promise<DriverResult> {
		const { name, statementTimeoutMs } = this.#options;
		if (this.#isLost) {
			const message = `Database ${name}: the connection was lost.`;
			throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message);
		}
		// Without parameters, the driver would accept several statements.
		const query = this.#driver.unsafe(text, [...values], { simple: false, ...options });
		// Otherwise the driver keeps an entry for each failed query forever.
		Reflect.defineProperty(query, 'origin', { value: '' });
		// The network may drop all packets without an error.
		const limitMs = statementTimeoutMs + RESPONSE_GRACE_MS;
		const isPatient = options.isPatient === true || this.#locked !== undefined;
		const limit = isPatient ? undefined : setTimeout(() => void this.close(), limitMs);
		try {
			return await query;
		} catch (error) {
			if (endsConnection(error)) this.#lose();
			throw postgresError(name, error);
		} finally {
			clearTimeout(limit);
		}
	}

	#receive(message: string): void {
		if (message.startsWith(this.#sender)) return;
		this.#listener(message.slice(this.#sender.length));
	}

	#lose(): void {
		if (this.#isLost) return;
		this.#isLost = true;
		// Otherwise the driver would connect again for statements that it has not sent yet.
		this.#driver.options.socket = () => Promise.reject(new Error('The connection was lost.'));
		this.#ended = this.#driver.end({ timeout: 0 }).catch(() => {});
		this.#onLost();
	}
}

function beginOf(start: TransactionStart, options: ConnectionOptions): string {
	const { statementTimeoutMs } = start;
	const begin = modeOf(start, options);
	if (statementTimeoutMs === undefined) return begin;
	return `${begin}; set local statement_timeout = ${statementTimeoutMs}`;
}

function modeOf(
	{ readOnly, isolation = 'serializable' }: TransactionStart,
	{ isReplica }: ConnectionOptions,
): string {
	if (isReplica) return BEGIN_ON_STANDBY;
	if (isolation === 'read-committed')
		return readOnly ? 'begin isolation level read committed, read only' : BEGIN_READ_COMMITTED;
	return readOnly ? BEGIN_READ_ONLY : BEGIN;
}

function wrongEncoding(encoding: unknown): Error {
	const cure = "Create a database with encoding 'UTF8', and restore a dump of this one into it";
	return new Error(`its encoding is ${encoding}, which cannot hold every text. ${cure}`);
}

function isStandby(database: string): FlotillaError {
	const cause = new Error('the server is a standby, which accepts no writes');
	const message = `Database ${database}: ${cause.message}.`;
	return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message, { cause });
}

function endedByStatement(database: string): FlotillaError {
	const message = `A statement ended its transaction of database ${database}. What ran before it may have taken effect.`;
	return new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message, { effect: 'unknown' });
}
