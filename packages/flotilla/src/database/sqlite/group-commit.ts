import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type {
	ExclusiveOptions,
	QueueLimit,
	ScriptSession,
	SqlSession,
	SqlStatement,
} from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import { isTooLarge, smallerBatches } from '../rows/byte-batches.ts';
import type { ExternalAwaitDetector } from '../session/external-await.ts';
import { type ExecuteStatement, type RunOutcome, ScriptRun } from '../session/session-run.ts';
import type { Agreement, WriteTurn } from './agreement.ts';
import { CommitDelay } from './commit-delay.ts';
import { BatchQueue, type ConnectionQueue } from './connection-queue.ts';
import { enforceForeignKeys } from './foreign-keys.ts';
import {
	deletePrepared,
	findPrepared,
	insertPrepared,
	type PreparedRecord,
	rejectImpure,
} from './prepared-record.ts';
import type { SqliteConnection } from './sqlite-connection.ts';
import {
	isConstraint,
	isDiskFailure,
	isFatal,
	isSurelyRejected,
	sqliteError,
} from './sqlite-errors.ts';
import { type Place, Standstill } from './standstill.ts';
import { StatementCache } from './statement-cache.ts';

/** A transaction that waits for its group, runs in it, or waits for the group's COMMIT. */
interface Job {
	/** Whether it runs although a prepared transaction waits for its decision. */
	readonly isPlatforms: boolean;
	readonly work: (session: SqlSession) => Promise<unknown>;
	readonly resolve: (value: unknown) => void;
	readonly reject: (error: unknown) => void;
	/** Present once it has had to wait for a prepared transaction. */
	readonly place?: Place;
	outcome: RunOutcome<unknown> | undefined;
}

/** Waits for a transaction that runs alone. */
interface Caller<T> extends ExclusiveOptions {
	readonly resolve: (value: T) => void;
	readonly reject: (error: unknown) => void;
	/** Present if the transaction must not run while another one is prepared. */
	readonly place?: Place;
}

/** The decisions that wait for the same turn. */
interface Decisions {
	/** By the id of the transaction. */
	readonly outcomes: Map<string, 'commit' | 'abort'>;
	readonly ended: Promise<void>;
}

/**
 * The writing side of a SQLite database. Transactions run one after another, each in a savepoint of
 * one SQLite transaction, and share its COMMIT, because syncing the disk is the expensive part.
 *
 * Invariants:
 * - No transaction gets a response before the COMMIT returns, not even a failed one: it may have
 * failed because of a
 *   neighbour's row that is not committed yet.
 * - A failed job does not affect others. If SQLite aborts the whole transaction instead of the
 * savepoint, the others run
 *   again without the failed one.
 * - With deferred constraints, transactions do not share a COMMIT. SQLite checks them only at
 * COMMIT, so a job could see
 *   or even repair an invalid state of an earlier one.
 * - After a disk failure, nothing is written or synced any more, and the process ends: the
 * operating system may have
 *   dropped pages that it could not write, and a later sync would still report success.
 */
export class GroupCommit {
	readonly #database: string;
	readonly #connection: SqliteConnection;
	readonly #detector: ExternalAwaitDetector;
	readonly #rerun: (() => boolean) | undefined;
	readonly #turns: ConnectionQueue;
	readonly #jobs: BatchQueue<Job>;
	readonly #execute: ExecuteStatement;
	readonly #control: Control;
	readonly #diskFailed: ((error: FlotillaError) => void) | undefined;
	readonly #standstill: Standstill;
	readonly #agreement: Agreement | undefined;
	#decisions: Decisions | undefined;
	#fatal: { readonly error: unknown } | undefined;
	#schema: { readonly version: unknown; readonly hasDeferredConstraints: boolean } | undefined;

	constructor(options: {
		/** The name for error messages. */
		readonly database: string;
		readonly connection: SqliteConnection;
		readonly detector: ExternalAwaitDetector;
		readonly turns: ConnectionQueue;
		readonly clock: Pick<Clock, 'setTimer' | 'monotonicMs'>;
		readonly rerun?: () => boolean;
		readonly diskFailed?: (error: FlotillaError) => void;
		readonly agreement?: Agreement | undefined;
		/** Whether each transaction gets its own COMMIT. */
		readonly isOff?: boolean;
	}) {
		this.#agreement = options.agreement;
		this.#diskFailed = options.diskFailed;
		this.#database = options.database;
		this.#connection = options.connection;
		this.#detector = options.detector;
		this.#turns = options.turns;
		this.#rerun = options.rerun;
		this.#jobs = new BatchQueue(options.turns, {
			sizeMax: options.isOff ? 1 : databaseLimits.transactionsPerCommit,
			run: (jobs) => this.#runBatch(jobs),
			// A replicated group fills while it waits for the agreement.
			delay: options.agreement === undefined ? new CommitDelay(options.clock) : undefined,
		});
		this.#control = controlOf(options.connection);
		this.#standstill = new Standstill({
			database: options.database,
			clock: options.clock,
			findPrepared: () => findPrepared(options.connection)?.id,
			shared: options.agreement?.line,
		});
		options.agreement?.onPreparedChange(() => this.#standstill.changed());
		const cache = new StatementCache(options.connection);
		this.#execute = (statement) => {
			try {
				return cache.execute(statement);
			} catch (error) {
				throw this.#mapped(error);
			}
		};
	}

	/** The number of transactions that are not in a group yet. */
	get waiting(): number {
		return this.#jobs.length + this.#standstill.waiting;
	}

	/** The reason why the database has stopped: the disk failed or the file is damaged. */
	get failure(): FlotillaError | undefined {
		return this.#fatal === undefined ? undefined : this.#shut();
	}

	/** @param isPlatforms Whether it only uses tables of the platform. */
	transaction<T>(work: (session: SqlSession) => Promise<T>, isPlatforms = false): Promise<T> {
		return new Promise((resolve, reject) => {
			const settle = { resolve: resolve as Job['resolve'], reject };
			this.#jobs.add({ isPlatforms, work, ...settle, outcome: undefined });
		});
	}

	/** Runs `work` alone. It may await anything; all other transactions wait for it. */
	exclusive<T>(
		work: (session: ScriptSession) => Promise<T>,
		options?: ExclusiveOptions,
	): Promise<T> {
		const executeScript = (sql: string): void => this.#mapping(() => this.#connection.exec(sql));
		const start = (): Promise<RunOutcome<T>> =>
			new Promise((resolve) => {
				const run = new ScriptRun<T>(this.#database, this.#execute, executeScript, resolve);
				run.start<ScriptSession>(work, run);
			});
		return new Promise((resolve, reject) => this.#takeTurn(start, { resolve, reject, ...options }));
	}

	/**
	 * Runs `work`, rolls back its changes, and commits a record of its statements instead. SQLite cannot keep a
	 * transaction open over a restart.
	 */
	async prepare<T>(
		id: string,
		work: (session: SqlSession) => Promise<T>,
		limit?: QueueLimit,
	): Promise<T> {
		const statements: SqlStatement[] = [];
		const execute: ExecuteStatement = (statement) => {
			rejectImpure(statement);
			const result = this.#execute(statement);
			// A rejected statement has no effect if the function returns to a savepoint.
			statements.push(statement);
			return result;
		};
		const run = async (turn?: WriteTurn): Promise<RunOutcome<T>> => {
			statements.length = 0;
			if (this.#hasDeferredConstraints()) throw this.#cannotPrepare();
			const outcome = await this.#detector.run(execute, work);
			if (outcome.type !== 'returned') return outcome;
			this.#mapping(() => {
				// The decision to commit must not fail.
				turn?.checkPreparable();
				this.#control.rollBackToSavepoint.run([]);
				insertPrepared(this.#connection, { id, statements }, this.#agreement?.nowMs());
			});
			return outcome;
		};
		const { promise, resolve, reject } = Promise.withResolvers<T>();
		const begin = (place: Place): void => this.#takeTurn(run, { resolve, reject, place });
		const place = this.#standstill.join({ prepares: true, begin, reject, limit });
		try {
			const result = await promise;
			this.#changedHere();
			return result;
		} finally {
			place.leave();
		}
	}

	/**
	 * Ends a prepared transaction, and lets the others continue.
	 *
	 * All waiting decisions share one turn. Under overload, many abort calls that timed out before they were prepared.
	 * With a replicated turn each, they would delay the one decision for which all writers wait.
	 */
	decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		this.#decisions ??= this.#planDecisions();
		const { outcomes, ended } = this.#decisions;
		if (!outcomes.has(id)) outcomes.set(id, outcome);
		return ended;
	}

	#planDecisions(): Decisions {
		const outcomes: Decisions['outcomes'] = new Map();
		const stopCollecting = (): void => {
			if (this.#decisions?.outcomes === outcomes) this.#decisions = undefined;
		};
		const applied = this.#alone(async () => {
			stopCollecting();
			const record = this.#mapping(() => findPrepared(this.#connection));
			if (record !== undefined && outcomes.has(record.id)) {
				const commits = outcomes.get(record.id) === 'commit';
				for (const one of commits ? record.statements : []) await this.#execute(one);
				this.#mapping(() => deletePrepared(this.#connection));
			}
			return { type: 'returned', value: undefined };
		});
		// The turn may fail before it begins.
		return { outcomes, ended: applied.finally(stopCollecting).then(() => this.#changedHere()) };
	}

	/** An agreement reports the commits of this process too. */
	#changedHere(): void {
		if (this.#agreement === undefined) this.#standstill.changed();
	}

	/** The prepared transaction, if there is one. */
	prepared(): Promise<PreparedRecord | undefined> {
		return this.#alone(async () => ({
			type: 'returned',
			value: this.#mapping(() => findPrepared(this.#connection)),
		}));
	}

	/**
	 * Copies the write-ahead log into the file and empties it. Call it in a turn of the connection.
	 *
	 * @returns False if that was impossible now, because another process reads the log for example.
	 */
	checkpoint(): boolean {
		if (this.#fatal !== undefined) return false;
		try {
			return this.#connection.prepare('pragma wal_checkpoint(truncate)').all([])[0]?.busy === 0;
		} catch (error) {
			if (isFatal(error)) this.#fail(error);
			return false;
		}
	}

	async #runBatch(jobs: readonly Job[]): Promise<void> {
		if (this.#agreement !== undefined) return this.#runAgreed(jobs, this.#agreement);
		const admitted = this.#admitted(jobs);
		const groups: (readonly Job[])[] = admitted.length === 0 ? [] : [admitted];
		for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
			groups.unshift(...(await this.#runGroup(group)));
		}
	}

	/** Runs each group in a separate turn. Another process may prepare a transaction between two turns. */
	async #runAgreed(jobs: readonly Job[], agreement: Agreement): Promise<void> {
		const groups = [jobs];
		for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
			let turn: WriteTurn | undefined;
			try {
				turn = await agreement.begin(false);
				group = this.#admitted(group === jobs ? this.#jobs.filled(jobs) : group);
				if (group.length > 0) groups.unshift(...(await this.#runGroup(group, turn)));
			} catch (error) {
				const smaller = group.length > 1 ? splitAfter(group, this.#mapped(error)) : undefined;
				if (smaller !== undefined) groups.unshift(...smaller);
				else this.#rejectAll(group, () => this.#mapped(error));
			} finally {
				turn?.end();
			}
		}
	}

	#admitted(jobs: readonly Job[]): readonly Job[] {
		if (!this.#standstill.holds) return jobs;
		for (const job of jobs) if (!job.isPlatforms) this.#keep(job);
		return jobs.filter((job) => job.isPlatforms);
	}

	/** Lets a job wait in the line of the standstill. It keeps its place until it is settled. */
	#keep(job: Job): void {
		const begin = (place: Place): void => {
			const leaving = (settle: (result: unknown) => void) => (result: unknown) => {
				place.leave();
				settle(result);
			};
			this.#jobs.add({ ...job, place, resolve: leaving(job.resolve), reject: leaving(job.reject) });
		};
		if (job.place !== undefined) job.place.wait();
		else this.#standstill.join({ prepares: false, begin, reject: job.reject });
	}

	/**
	 * Runs jobs in one SQLite transaction and settles them. If one of them prevents that, returns
	 * smaller groups to run instead.
	 */
	async #runGroup(group: readonly Job[], turn?: WriteTurn): Promise<readonly (readonly Job[])[]> {
		if (this.#fatal !== undefined) {
			this.#rejectAll(group, () => this.#shut());
			return [];
		}
		try {
			this.#control.begin.run([]);
			if (group.length > 1 && this.#hasDeferredConstraints()) {
				this.#rollBack();
				return eachAlone(group);
			}
			for (const [index, job] of group.entries()) {
				await this.#runJob(job);
				if (this.#fatal !== undefined) throw this.#shut();
				if (this.#connection.inTransaction) continue;
				if (group.length > 1) return around(group, index);
				if (job.outcome?.type === 'returned') throw this.#transactionGone();
			}
		} catch (error) {
			this.#rollBack();
			this.#rejectAll(group, () => this.#mapped(error));
			return [];
		}
		if (turn !== undefined && !(await turn.commit())) return [group];
		try {
			if (turn === undefined && this.#connection.inTransaction) this.#control.commit.run([]);
		} catch (error) {
			return this.#commitFailed(group, error);
		}
		for (const job of group) respond(job);
		return [];
	}

	async #runJob(job: Job): Promise<void> {
		// An outside wait does not affect other jobs, and must not be repeated.
		if (job.outcome?.type === 'awaited-outside') return;
		this.#control.savepoint.run([]);
		let outcome = await this.#detector.run(this.#execute, job.work);
		if (outcome.type !== 'awaited-outside' && this.#connection.inTransaction && this.#rerun?.()) {
			this.#control.rollBackToSavepoint.run([]);
			outcome = await this.#detector.run(this.#execute, job.work);
		}
		job.outcome = outcome;
		if (!this.#connection.inTransaction) return;
		if (outcome.type !== 'returned') this.#control.rollBackToSavepoint.run([]);
		this.#control.releaseSavepoint.run([]);
	}

	/** A failed COMMIT has no visible effect. Decides whether the transactions may run again. */
	#commitFailed(group: readonly Job[], error: unknown): readonly (readonly Job[])[] {
		if (!isSurelyRejected(error)) {
			this.#fail(error);
			this.#rejectAll(group, () => this.#commitUnknown(error));
			return [];
		}
		this.#rollBack();
		// A job has added a deferred constraint, which COMMIT has checked.
		if (isConstraint(error) && group.length > 1) return eachAlone(group);
		this.#rejectAll(group, () => sqliteError(this.#database, error));
		return [];
	}

	/** Runs a function in its own transaction. */
	#alone<T>(run: () => Promise<RunOutcome<T>>): Promise<T> {
		return new Promise((resolve, reject) => this.#takeTurn(run, { resolve, reject }));
	}

	#takeTurn<T>(run: (turn?: WriteTurn) => Promise<RunOutcome<T>>, caller: Caller<T>): void {
		const { resolve, reject, place, withoutForeignKeys } = caller;
		this.#turns.take(async () => {
			let turn: WriteTurn | undefined;
			try {
				if (this.#agreement !== undefined) turn = await this.#agreement.begin(true);
				if (place !== undefined && (this.#standstill.holds || !place.isGranted))
					return place.wait();
				if (withoutForeignKeys) enforceForeignKeys(this.#connection, false);
				const [ran] = await Promise.allSettled([this.#runAlone(() => run(turn))]);
				// The transaction of an agreement is still open, and its next turn begins with foreign keys.
				if (withoutForeignKeys && turn === undefined) enforceForeignKeys(this.#connection, true);
				if (turn !== undefined && !(await turn.commit())) this.#takeTurn(run, caller);
				else if (ran.status === 'fulfilled') resolve(ran.value);
				else reject(ran.reason);
			} catch (error) {
				reject(this.#mapped(error));
			} finally {
				turn?.end();
			}
		});
	}

	async #runAlone<T>(run: () => Promise<RunOutcome<T>>): Promise<T> {
		if (this.#fatal !== undefined) throw this.#shut();
		let outcome: RunOutcome<T>;
		try {
			this.#mapping(() => {
				this.#control.begin.run([]);
				this.#control.savepoint.run([]);
			});
			outcome = await run();
			if (this.#fatal !== undefined) throw this.#shut();
			if (outcome.type !== 'returned') throw outcome.error;
			this.#releaseSavepoint();
		} catch (error) {
			this.#rollBack();
			throw error;
		}
		try {
			if (this.#agreement === undefined) this.#control.commit.run([]);
		} catch (error) {
			if (!isSurelyRejected(error)) {
				this.#fail(error);
				throw this.#commitUnknown(error);
			}
			this.#rollBack();
			throw sqliteError(this.#database, error);
		}
		return outcome.value;
	}

	#hasDeferredConstraints(): boolean {
		const version = this.#control.schemaVersion.all([])[0]?.schema_version;
		if (version !== this.#schema?.version) {
			const found = this.#control.deferredConstraints.all([]);
			this.#schema = { version, hasDeferredConstraints: found.length > 0 };
		}
		return this.#schema?.hasDeferredConstraints ?? false;
	}

	/**
	 * Releases the savepoint. Fails if a script has ended the transaction and the savepoint with it.
	 */
	#releaseSavepoint(): void {
		try {
			this.#control.releaseSavepoint.run([]);
		} catch (error) {
			throw isFatal(error) ? this.#mapped(error) : this.#transactionGone();
		}
	}

	#rollBack(): void {
		try {
			if (this.#connection.inTransaction) this.#control.rollBack.run([]);
		} catch (error) {
			// An open transaction must not become part of a later group.
			this.#fail(error);
		}
	}

	/**
	 * Runs a function that uses the connection, and converts its errors to errors of the platform.
	 */
	#mapping<R>(perform: () => R): R {
		try {
			return perform();
		} catch (error) {
			throw this.#mapped(error);
		}
	}

	/** Stops all writes from now on. */
	#fail(error: unknown): void {
		if (this.#fatal !== undefined) return;
		this.#fatal = { error };
		if (isDiskFailure(error)) this.#diskFailed?.(sqliteError(this.#database, error));
	}

	#mapped(error: unknown): FlotillaError {
		if (isFatal(error)) this.#fail(error);
		return sqliteError(this.#database, error);
	}

	#rejectAll(group: readonly Job[], errorFor: () => FlotillaError): void {
		for (const job of group) {
			job.reject(job.outcome?.type === 'awaited-outside' ? job.outcome.error : errorFor());
		}
	}

	#shut(): FlotillaError {
		return new FlotillaError(
			'FLOTILLA_DATABASE_UNAVAILABLE',
			`Database ${this.#database} was shut because its disk or its file failed. Start the process again.`,
			{ cause: this.#fatal?.error },
		);
	}

	#commitUnknown(cause: unknown): FlotillaError {
		return new FlotillaError(
			'FLOTILLA_COMMIT_UNKNOWN',
			`The disk of database ${this.#database} failed while it committed.`,
			{ cause },
		);
	}

	#cannotPrepare(): FlotillaError {
		return new FlotillaError(
			'FLOTILLA_DATABASE_STATEMENT',
			`Database ${this.#database} has deferred constraints, which SQLite checks too late for a transaction with other databases. Remove \`initially deferred\` from its schema.`,
		);
	}

	#transactionGone(): FlotillaError {
		return new FlotillaError(
			'FLOTILLA_DATABASE_STATEMENT',
			`A statement ended its transaction of database ${this.#database} without an error.`,
			{ effect: 'unknown' },
		);
	}
}

function respond(job: Job): void {
	const { outcome } = job;
	if (outcome?.type === 'returned') job.resolve(outcome.value);
	else job.reject(outcome?.error);
}

/** Splits a group whose changes were rejected, because those of fewer jobs may pass. `undefined` for other errors. */
function splitAfter(
	group: readonly Job[],
	error: FlotillaError,
): readonly (readonly Job[])[] | undefined {
	const { code } = error;
	if (isTooLarge(error)) return smallerBatches(group, error);
	const isRejected =
		code === 'FLOTILLA_DATABASE_STATEMENT' || code === 'FLOTILLA_DATABASE_CONSTRAINT';
	return isRejected ? around(group, group.length >> 1) : undefined;
}

/** Splits a group into the jobs before this one, the job itself, and those after it. */
function around(group: readonly Job[], index: number): readonly (readonly Job[])[] {
	const pieces = [group.slice(0, index), group.slice(index, index + 1), group.slice(index + 1)];
	return pieces.filter((piece) => piece.length > 0);
}

function eachAlone(group: readonly Job[]): readonly (readonly Job[])[] {
	return group.map((job) => [job]);
}

type Control = ReturnType<typeof controlOf>;

function controlOf(connection: SqliteConnection) {
	return {
		begin: connection.prepare('begin immediate'),
		savepoint: connection.prepare('savepoint job'),
		rollBackToSavepoint: connection.prepare('rollback to job'),
		releaseSavepoint: connection.prepare('release job'),
		rollBack: connection.prepare('rollback'),
		commit: connection.prepare('commit'),
		schemaVersion: connection.prepare('pragma schema_version'),
		// The word may also be in a comment, which only costs speed.
		deferredConstraints: connection.prepare(
			"select 1 from sqlite_schema where sql like '%initially%deferred%' limit 1",
		),
	};
}
