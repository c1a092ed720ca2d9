import { FlotillaError, sql } from 'flotilla';
import type {
	AutocommitSession,
	LeftState,
	PreparedTransaction,
	ServerConnection,
	SessionCheck,
	SqlResult,
	SqlRow,
	SqlStatement,
	TransactionStart,
} from 'flotilla/engine';
import type { Client } from 'pg';
import { claim, presence } from './capacity.ts';
import { applicationNameOf, type ClientOptions, CONNECT_TIMEOUT_MS, openClient } from './client.ts';
import { toParameter } from './encoding.ts';
import { rejectImitation } from './imitations.ts';
import { IS_OWN_STARTUP, keepsSessions } from './kept-sessions.ts';
import { Pipeline, type Role, Step } from './pipeline.ts';
import { connectionError, isUnknownTransaction, onStandby } from './postgres-errors.ts';
import { READ_ONLY, WRITABLE_CHECK } from './read-only.ts';
import { resultOf } from './result.ts';
import { requiringRun, selectRun } from './server-run.ts';
import { SESSION_RESET } from './session-reset.ts';
import {
	applying,
	migrationSettingsOf,
	RESTORING,
	SAVING,
	type Settings,
	type SettingsOptions,
	settingsOf,
} from './settings.ts';
import { type PostgresStatement, type StatementTexts, unprepared } from './statement-texts.ts';

/** How long to wait for the response after the server should have ended a statement. */
const RESPONSE_GRACE_MS = 5_000;

/** How often the holder of the exclusive lock shows the server that its process still runs. */
const HEARTBEAT_INTERVAL_MS = 500;

/** How long a test notification may take. */
const PROBE_TIMEOUT_MS = 5_000;

/** The protocol counts parameters in 16 bits. */
const PARAMETERS_MAX = 65_533;

const SNAPSHOT: TransactionStart = { readOnly: true, endsAtOnce: true, losses: 0 };

const BEGIN = 'begin isolation level serializable';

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
const BEGIN_READ_COMMITTED = 'begin isolation level read committed';

const SELECT_WRITABLE = `select ${WRITABLE_CHECK}`;

export interface ConnectionOptions extends ClientOptions, SettingsOptions {
	/**
	 * Identifies the lock and the notifications of this database on the server: `a-z`, `0-9` and `_`.
	 */
	readonly physicalName: string;
	/** Whether it only reads, from a standby. */
	readonly isReplica?: boolean;
	/** Shared by the connections of a database, so that all prepare what one of them has used before. */
	readonly texts: StatementTexts;
	/** The most connections that this process opens to the database. The one that listens announces it. */
	readonly poolSize?: number;
	/** Opens a connection that keeps its session, for a client of a pooler that wants to listen. */
	readonly connectListener?: (() => Promise<PostgresConnection>) | undefined;
	/** The open connections of a pool. When one finds the server read-only, the idle ones close, too. */
	readonly siblings?: Set<PostgresConnection>;
	/** The hosts that invent process ids and have shown that they keep sessions. The connections of a service share it. */
	readonly proxies?: Set<string>;
}

/**
 * One connection to PostgreSQL, or to a pooler in front of it. A direct connection has its settings and prepared
 * statements in the session. Behind a pooler each transaction may run in another session, so it brings its settings, and
 * leaves nothing behind.
 */
export class PostgresConnection implements ServerConnection {
	serverRun: string | undefined;
	#options: ConnectionOptions;
	readonly #pipeline: Pipeline;
	#settings: Settings;
	/** Marks our own notifications, because the server sends them back to us. */
	readonly #sender: string = crypto.randomUUID();
	/** Applies the settings to one transaction. Only a connection to a pooler has it. */
	#localSettings: PostgresStatement | undefined;
	/** Whether the requests so far leave a transaction open. */
	#isInTransaction = false;
	#isConfigured = false;
	#onLost: () => void = () => {};
	/** Listens in the place of this connection. Each is closed with the other. */
	#listening: PostgresConnection | undefined;
	#found: Promise<PostgresConnection | undefined> | undefined;
	/** The receivers of notifications, by channel. */
	readonly #receivers = new Map<string, (payload: string) => void>();
	/** The id of the open transaction if it holds the lock. Its statements have no timeout. */
	#locked: unknown;
	#settingsBeforeLock = '{}';
	#heartbeat: NodeJS.Timeout | undefined;
	#mayLeaveState: ((statement: SqlStatement) => LeftState) | undefined;
	/** Whether a statement of the open transaction may have left state in the session. */
	#needsReset = false;
	/** Those that can show instead that its statements have left none. */
	readonly #checks: SessionCheck[] = [];
	/** Applies the settings again after a reset. */
	#applying: PostgresStatement | undefined;

	/**
	 * Opens a connection. Rejects with `FLOTILLA_DATABASE_UNAVAILABLE`; its cause is the error of the
	 * driver or server.
	 */
	static async open(options: ConnectionOptions): Promise<PostgresConnection> {
		const { client, processId } = await openClient(options).catch((error: unknown) => {
			throw connectionError(options.name, error);
		});
		const connection = new PostgresConnection(client, options);
		const timer = setTimeout(
			() => connection.#pipeline.lose(noSession(options.name)),
			CONNECT_TIMEOUT_MS,
		);
		try {
			await connection.#configure(processId);
			await Promise.all([connection.#verify(), connection.#identify()]);
			options.siblings?.add(connection);
			return connection;
		} catch (error) {
			await connection.close();
			throw error;
		} finally {
			clearTimeout(timer);
		}
	}

	private constructor(client: Client, options: ConnectionOptions) {
		this.#options = options;
		this.#settings = settingsOf(options);
		client.on('notification', ({ channel, payload = '' }) =>
			this.#receivers.get(channel)?.(payload),
		);
		this.#pipeline = new Pipeline(client, {
			name: options.name,
			responseTimeoutMs: options.statementTimeoutMs + RESPONSE_GRACE_MS,
			onLost: () => {
				clearInterval(this.#heartbeat);
				void this.#listening?.close();
				options.siblings?.delete(this);
				this.#onLost();
			},
			onReadOnly: () => {
				// A new connection may only be passing over a standby.
				if (!this.#isConfigured) return;
				for (const other of options.siblings ?? []) {
					if (other.#pipeline.isIdle && !other.#isInTransaction) void other.close();
				}
			},
		});
	}

	/** Detects a pooler by the process id that it has invented, and applies the settings to a session without one. */
	async #configure(processId: number): Promise<void> {
		const { name, isReplica } = this.#options;
		const isInvented = `pg_backend_pid() <> ${processId}`;
		const check = isReplica ? '' : `, ${WRITABLE_CHECK}`;
		const row = await this.#ask(`${applying(this.#settings, isInvented)}${check},
			${isInvented} as is_invented, ${isInvented} and ${IS_OWN_STARTUP} as may_be_kept,
			getdatabaseencoding() as encoding, pg_is_in_recovery() as is_standby`);
		if (row?.encoding !== 'UTF8') throw wrongEncoding(row?.encoding);
		if (row.is_standby && !isReplica) throw onStandby(name);
		const isKept = processId !== 0 && row.may_be_kept === true && (await this.#keepsSessions());
		if (isKept) await this.#ask(applying(this.#settings, false));
		if (row.is_invented && !isKept) {
			this.#setLocalSettings();
		} else {
			this.#pipeline.prepares = true;
			this.#pipeline.heedsReadOnly = !isReplica;
		}
		this.#isConfigured = true;
	}

	#setLocalSettings(): void {
		const run = this.serverRun === undefined ? '' : `, ${requiringRun(this.serverRun)}`;
		// Any standby may serve a read.
		const checks = this.#options.isReplica ? '' : `, ${WRITABLE_CHECK}${run}`;
		this.#localSettings = unprepared(`${applying(this.#settings, true)}${checks}`);
	}

	/** Returns the row of a query that any PostgreSQL server accepts, also a standby. */
	async #ask(query: string): Promise<SqlRow | undefined> {
		// By itself, because other products may reject the query.
		const version = new Step(unprepared('select version()'), 'inner');
		const step = checking(new Step(unprepared(query), 'inner'));
		// The default of the role may be an isolation level that a standby rejects.
		const steps = [this.#control(BEGIN_ON_STANDBY), version, step, this.#control('commit', 'end')];
		const result = this.#pipeline.request(steps, () => resultOf(step));
		return (await result.finally(() => rejectImitation(String(version.rows[0]?.[0])))).rows[0];
	}

	async #keepsSessions(): Promise<boolean> {
		const { url, proxies } = this.#options;
		const { host } = new URL(url);
		if (!proxies?.has(host) && !(await keepsSessions(this.#options))) return false;
		proxies?.add(host);
		return true;
	}

	/** Without its search path a service would use the tables of others. */
	async #verify(): Promise<void> {
		const { rows } = await this.execute(sql`select current_setting('search_path') as path`);
		const path = rows[0]?.path;
		const { schema, searchPath } = this.#options;
		const [first] = String(path).replaceAll('"', '').split(',');
		const isKept = searchPath === undefined ? first === (schema ?? first) : path === searchPath;
		if (!isKept) throw lostSetting('search_path', path);
		const isolation = new URL(this.#options.url).searchParams.get('default_transaction_isolation');
		if (isolation !== null && isolation !== isolationOf(this.#options)) {
			throw lostSetting('default_transaction_isolation', isolation);
		}
	}

	async #identify(): Promise<void> {
		this.serverRun = String((await this.execute(selectRun)).rows[0]?.run);
		if (this.isPooled) this.#setLocalSettings();
	}

	/** The URL with which it was opened. */
	get url(): string {
		return this.#options.url;
	}

	/**
	 * Gives this idle connection to another service with the same role and database. Nothing of the previous one remains in the
	 * session. If it rejects, the connection must be closed.
	 */
	async reassign(service: Omit<ConnectionOptions, 'url'>): Promise<void> {
		const options = { ...service, url: this.url };
		const settings = { ...settingsOf(options), application_name: applicationNameOf(options) };
		if (!this.isPooled) {
			const reset = [...SESSION_RESET, 'deallocate all', applying(settings, false)];
			await this.#script([BEGIN_ON_STANDBY, ...reset, 'commit'].join('; '));
		}
		this.#options = options;
		this.#settings = settings;
		this.#applying = undefined;
		this.#pipeline.reassign(options.name);
		if (this.isPooled) this.#setLocalSettings();
	}

	get isLost(): boolean {
		return this.#pipeline.isLost;
	}

	/** See `Pipeline.awaited`. */
	get awaited(): object | undefined {
		return this.#pipeline.awaited;
	}

	/** Whether the peer is a pooler. */
	get isPooled(): boolean {
		return this.#localSettings !== undefined;
	}

	onLost(listener: () => void): void {
		this.#onLost = listener;
	}

	resetAfter(mayLeaveState: (statement: SqlStatement) => LeftState): void {
		this.#mayLeaveState = mayLeaveState;
	}

	/** Without `start` and outside of a transaction, the statement is a snapshot. */
	execute(statement: SqlStatement, start?: TransactionStart): Promise<SqlResult> {
		const { values, savepoint } = statement;
		if (values.length > PARAMETERS_MAX) {
			const message = `A statement has ${values.length} parameters; the limit is ${PARAMETERS_MAX}.`;
			throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
		}
		const role = savepoint?.action === 'rollback' ? 'recover' : 'inner';
		const step = this.#stepOf(statement, role);
		const result = () => resultOf(step, statement);
		// A migration restores its session itself.
		if (this.#locked === undefined) this.#noteState(this.#mayLeaveState?.(statement) ?? false);
		if (start === undefined && this.#isInTransaction) return this.#pipeline.request([step], result);
		const steps = this.#begin(start ?? SNAPSHOT);
		steps.push(step);
		if ((start ?? SNAPSHOT).endsAtOnce) {
			steps.push(this.#control('commit', 'end'));
			this.#isInTransaction = false;
		}
		return this.#followedByReset(this.#pipeline.request(steps, result));
	}

	#noteState(left: LeftState): void {
		if (left === false) return;
		// A pooler keeps the session of a connection that closes, and a standby may not have the function yet.
		if (left === true || this.isPooled || this.#options.isReplica) this.#needsReset = true;
		else this.#checks.push(...left.filter((check) => !this.#checks.includes(check)));
	}

	/** Resets or checks the session behind a request that ends its transaction, if that is needed. */
	#followedByReset<T>(request: Promise<T>): Promise<T> {
		if (this.#isInTransaction || (!this.#needsReset && this.#checks.length === 0)) return request;
		const checks = this.#checks.splice(0);
		const steps = this.#needsReset
			? this.#resetSteps()
			: checks.map(({ statement }) => this.#stepOf(statement));
		this.#needsReset = false;
		// After a failure, COMMIT leaves with the next transaction. So the first request must not wait for it.
		this.#send([this.#control(BEGIN_ON_STANDBY), ...steps]).catch(() => {
			for (const { failed } of checks) failed();
			return this.close();
		});
		this.#send([this.#control('commit', 'end')]).catch(() => this.close());
		return request;
	}

	#resetSteps(): Step[] {
		const steps = SESSION_RESET.map((text) => this.#control(text));
		if (this.isPooled) return steps;
		this.#applying ??= this.#options.texts.control(applying(this.#settings, false), 'settings');
		return [...steps, new Step(this.#applying, 'inner')];
	}

	#stepOf(statement: SqlStatement, role: Role = 'inner'): Step {
		return new Step(this.#options.texts.of(statement), role, statement.values.map(toParameter));
	}

	takeTurn(start: TransactionStart): Promise<void> {
		return this.#send(this.#begin(start, 'lock table flotilla_turn in exclusive mode'));
	}

	/** @param lock Runs before any query, because the first one takes the snapshot of the transaction. */
	#begin(start: TransactionStart, lock?: string): Step[] {
		this.#isInTransaction = true;
		const { statementTimeoutMs, lockTimeoutMs } = start;
		const mayWrite = !start.readOnly && !this.#options.isReplica;
		// Another client of the pooler may have left its own default in the session.
		const access = mayWrite && this.isPooled ? ', read write' : '';
		const begin = checking(this.#control(modeOf(start, this.#options) + access));
		begin.mayWrite = mayWrite;
		const steps = [begin];
		const setLocal = (name: string, value: unknown): void => {
			if (value !== undefined) steps.push(this.#control(`set local ${name} = ${value}`));
		};
		const local = this.#localSettings;
		if (lock !== undefined) {
			if (local !== undefined) {
				for (const name of ['search_path', 'statement_timeout', 'lock_timeout']) {
					setLocal(name, this.#settings[name]);
				}
			}
			setLocal('statement_timeout', statementTimeoutMs);
			steps.push(this.#control(lock));
			if (local === undefined) return steps;
		}
		if (local !== undefined) steps.push(checking(new Step(local, 'inner')));
		if (lockTimeoutMs === undefined || statementTimeoutMs === undefined) {
			setLocal('statement_timeout', statementTimeoutMs);
			setLocal('lock_timeout', lockTimeoutMs);
		} else {
			const both = `select set_config('statement_timeout', '${statementTimeoutMs}', true), set_config('lock_timeout', '${lockTimeoutMs}', true)`;
			const name = `timeouts ${statementTimeoutMs} ${lockTimeoutMs}`;
			steps.push(new Step(this.#options.texts.control(both, name), 'inner'));
		}
		return steps;
	}

	savepoint(): Promise<void> {
		return this.#send([this.#control('savepoint member')]);
	}

	releaseSavepoint(): Promise<void> {
		return this.#send([this.#control('release member')]);
	}

	rollBackToSavepoint(): Promise<void> {
		return this.#send([this.#control('rollback to member', 'recover')]);
	}

	async lock(): Promise<void> {
		this.#pipeline.isPatient = true;
		const saving = new Step(unprepared(SAVING), 'inner');
		const begin = this.#begin({ readOnly: false, isolation: 'read-committed', losses: 0 });
		// The tables that a frozen process has altered would stay locked for all others.
		const { idle_in_transaction_session_timeout = 0 } = this.#settings;
		const settings = { ...migrationSettingsOf(this.#options), idle_in_transaction_session_timeout };
		await this.#send([
			// Directly after BEGIN, before the settings of this transaction hide those of the session.
			...begin.toSpliced(1, 0, saving),
			new Step(unprepared(applying(settings, true)), 'inner'),
			new Step(
				unprepared(
					`select pg_advisory_xact_lock(hashtextextended('flotilla ${this.#options.physicalName}', 0))`,
				),
				'inner',
			),
		]);
		this.#settingsBeforeLock = String(saving.rows[0]?.[0]);
		this.#locked = await this.#transactionId();
		if (idle_in_transaction_session_timeout === 0) return;
		this.#heartbeat = setInterval(() => this.#sendHeartbeat(), HEARTBEAT_INTERVAL_MS).unref();
	}

	/** Unlike other transactions, an exclusive one may wait for anything. A failure shows in its next request. */
	#sendHeartbeat(): void {
		if (this.#pipeline.isIdle) this.#send([this.#control('select 1')]).catch(nothing);
	}

	script(text: string): Promise<void> {
		return this.#script(this.#options.texts.adapt(text));
	}

	#script(text: string): Promise<void> {
		const step = new Step(unprepared(text), this.#isInTransaction ? 'inner' : 'standalone');
		step.isScript = true;
		return this.#send([step]);
	}

	/** Turns this idle connection into a session that may write. Only the session may use it afterwards. */
	async intoSession(): Promise<AutocommitSession> {
		this.#pipeline.pin();
		this.#pipeline.isPatient = true;
		const send = (text: string, after: readonly string[]): Promise<SqlResult> => {
			const step = new Step(unprepared(text), 'inner');
			const end = after.map((one) => new Step(unprepared(one), 'inner'));
			return this.#pipeline.request([step, ...end], () => resultOf(step));
		};
		// Without a Sync, only COMMIT ends the implicit transaction of a statement.
		const run = (text: string) => send(this.#options.texts.adapt(text), ['begin', 'commit']);
		const settings = {
			...this.#settings,
			...migrationSettingsOf(this.#options),
			[READ_ONLY]: null,
			default_transaction_isolation: 'read committed',
		};
		await run(applying(settings, false));
		return { run, runUncommitted: (text) => send(text, []), close: () => this.close() };
	}

	commit(): Promise<void> {
		if (this.#locked !== undefined) return this.#commitLocked();
		return this.#end(this.#control('commit', 'commit'));
	}

	async #commitLocked(): Promise<void> {
		if ((await this.#transactionId()) !== this.#locked) {
			await this.rollBack();
			throw endedByStatement(this.#options.name);
		}
		// A script may have changed the settings of the session.
		const restoring = new Step(unprepared(RESTORING), 'inner', [this.#settingsBeforeLock]);
		const settings = unprepared(applying(this.#settings, this.isPooled));
		await this.#send([restoring, new Step(settings, 'inner')]);
		await this.#end(this.#control('commit', 'commit'));
	}

	prepare(id: string): Promise<void> {
		return this.#end(new Step(unprepared(`prepare transaction '${this.#nameOf(id)}'`), 'commit'));
	}

	rollBack(): Promise<void> {
		return this.#end(this.#control('rollback', 'end'));
	}

	#end(step: Step): Promise<void> {
		this.#isInTransaction = false;
		this.#locked = undefined;
		clearInterval(this.#heartbeat);
		this.#pipeline.isPatient = false;
		return this.#followedByReset(this.#send([step]));
	}

	async decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		const verb = outcome === 'commit' ? 'commit' : 'rollback';
		try {
			// A read-only server would accept the decision, which its successor would then never get.
			await this.#send([
				this.#control(BEGIN_ON_STANDBY),
				checking(new Step(this.#options.texts.control(SELECT_WRITABLE, 'writable'), 'inner')),
				this.#control('commit', 'end'),
				new Step(unprepared(`${verb} prepared '${this.#nameOf(id)}'`), 'standalone'),
			]);
		} catch (error) {
			if (!isUnknownTransaction(error)) throw error;
		}
	}

	async prepared(): Promise<readonly PreparedTransaction[]> {
		const start = this.#nameOf('');
		const { rows } = await this.execute(sql`
			select gid, cast(extract(epoch from clock_timestamp() - prepared) * 1000 as float8) as age_ms
			from pg_prepared_xacts
			where database = current_database() and starts_with(gid, ${start}) order by prepared`);
		return rows.map((row) => ({
			id: String(row.gid).slice(start.length),
			ageMs: Number(row.age_ms),
		}));
	}

	/** The name of a prepared transaction, which is unique on the whole server. */
	#nameOf(id: string): string {
		return `flotilla ${this.#options.physicalName} ${id}`;
	}

	async listen(listener: (message: string) => void): Promise<boolean> {
		const listening = await this.#findListening();
		if (listening === undefined) return false;
		await listening.#subscribe(this.#options.physicalName, this.#ofOthers(listener));
		return true;
	}

	/** Like `listen`, for any service in the same database. Any number of them may call it. */
	async listenFor(
		service: Omit<ConnectionOptions, 'url'>,
		listener: (message: string) => void,
	): Promise<boolean> {
		const listening = await this.#findListening();
		if (listening === undefined) return false;
		await Promise.all([
			listening.#subscribe(service.physicalName, this.#ofOthers(listener)),
			listening.execute(presence(applicationNameOf({ ...service, url: this.url, isTool: true }))),
		]);
		return true;
	}

	#ofOthers(listener: (message: string) => void): (payload: string) => void {
		return (payload) => {
			if (!payload.startsWith(this.#sender)) listener(payload.slice(this.#sender.length));
		};
	}

	/** Resolves with the connection that keeps its session, if there is one. */
	#findListening(): Promise<PostgresConnection | undefined> {
		this.#found ??= this.#openListening();
		return this.#found;
	}

	async #openListening(): Promise<PostgresConnection | undefined> {
		const { name, poolSize, connectListener } = this.#options;
		if (!this.isPooled) {
			if (poolSize !== undefined) await this.execute(claim(poolSize));
			return this;
		}
		// LISTEN would stay in a session that the pooler gives to other clients.
		if (connectListener === undefined) return undefined;
		const listening = await connectListener();
		this.#listening = listening;
		listening.onLost(() => void this.close());
		if (this.isLost) await listening.close();
		if (!(await this.#reaches(listening))) throw unheard(name);
		return listening;
	}

	#subscribe(channel: string, receive: (payload: string) => void): Promise<void> {
		this.#receivers.set(channel, receive);
		return this.#script(`listen "${channel}"`);
	}

	/** Whether another connection gets the notifications of this one. */
	async #reaches(other: PostgresConnection): Promise<boolean> {
		const heard = Promise.withResolvers<boolean>();
		await other.#subscribe(this.#sender, () => heard.resolve(true));
		await this.execute(sql`select pg_notify(${this.#sender}, '')`);
		const timer = setTimeout(heard.resolve, PROBE_TIMEOUT_MS, false);
		return heard.promise.finally(() => clearTimeout(timer));
	}

	/**
	 * Sends notifications in a separate transaction. NOTIFY takes a lock that all notifying transactions share until
	 * they have committed.
	 */
	async notify(
		messages: readonly string[],
		channel: string = this.#options.physicalName,
	): Promise<void> {
		await this.execute(sql`
			select pg_notify(${channel}, ${this.#sender} || message)
			from json_array_elements_text(${JSON.stringify(messages)}::json) as message`);
	}

	async close(reason = 'the connection was closed'): Promise<void> {
		this.#pipeline.lose(new Error(reason));
	}

	/** Returns the id of the open transaction on the server. */
	async #transactionId(): Promise<unknown> {
		const { rows } = await this.execute(sql`select txid_current()::text as id`);
		return rows[0]?.id;
	}

	#control(text: string, role: Role = 'inner'): Step {
		return new Step(this.#options.texts.control(text), role);
	}

	#send(steps: readonly Step[]): Promise<void> {
		return this.#pipeline.request(steps, nothing);
	}
}

function nothing(): void {}

function checking(step: Step): Step {
	step.isCheck = true;
	return step;
}

function isolationOf({ isReplica }: ConnectionOptions): string {
	return isReplica ? 'repeatable read' : 'serializable';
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

function lostSetting(name: string, value: unknown): Error {
	return new Error(
		`its connections have ${name} = ${value}, which is not what Flotilla has set. Remove that parameter from the URL. If a pooler loses it, add pgbouncer=true`,
	);
}

/** A pooler accepts a client at once, and lets its first query wait for a server connection. */
function noSession(database: string): FlotillaError {
	const cause = new Error(
		`a new connection got no response within ${CONNECT_TIMEOUT_MS} ms. If a pooler is in between, raise its pool size, use its transaction mode, or lower the limit 'databaseConnections'`,
	);
	return new FlotillaError(
		'FLOTILLA_DATABASE_UNAVAILABLE',
		`Database ${database}: ${cause.message}.`,
		{
			details: { isCrowded: true },
			cause,
		},
	);
}

function unheard(database: string): FlotillaError {
	const message = `Database ${database}: no notification arrives through 'listenUrl'. It must lead to the same database as 'url', directly or through a pooler in session mode.`;
	return new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

function endedByStatement(database: string): FlotillaError {
	const message = `A statement ended its transaction of database ${database}. What ran before it may have taken effect.`;
	return new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message, { effect: 'unknown' });
}
