import { FlotillaError } from 'flotilla';
import {
	hostLimits,
	makeDurable,
	type PreparedTransaction,
	type RandomSource,
	type SqliteConnection,
	type SqliteValue,
	type SqlResult,
	type SqlRow,
	type SqlStatement,
	StatementCache,
	sqliteError,
	type TransactionStart,
} from 'flotilla/engine';
import { messageOf } from '../kernel/assertions.ts';
import { hashOf } from '../kernel/chance.ts';
import { type FaultScope, faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { MachineProcess } from '../kernel/process.ts';
import { MICROSECOND_MS, type Scheduled } from '../kernel/scheduler.ts';
import type { Channel } from '../network/channel.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import {
	DATABASE_PORT,
	type DatabaseReply,
	databaseMachineName,
	type Request,
} from './database-protocol.ts';
import { RowIds, type TakenIds } from './row-ids.ts';
import { SimulatedSqlite } from './simulated-sqlite.ts';
import { Turns } from './turns.ts';

export interface DatabaseMachineOptions {
	readonly kernel: Kernel;
	readonly network: SimulatedNetwork;
	/** The service that owns the database. */
	readonly service: string;
}

/** The duration of a statement, of each returned row, and of a COMMIT with its sync. */
const STATEMENT_MS = 0.05;
const ROW_MS = 0.002;
const COMMIT_MS = 0.5;

/** How long a transaction waits for its turn, and how long the current one may be silent. */
const TURN_LIMIT_MS = 5_000;
const SILENCE_LIMIT_MS = 10_000;

/** How long a transaction waits for a lock. */
const LOCK_LIMIT_MS = hostLimits.preparedWaitMs;

const CONNECTION_LOST = 0.002;
const COMMIT_UNKNOWN = 0.01;
const SERIALIZATION_FAILURE = 0.02;
const SLOW_STATEMENT = 0.01;
const SLOW_MS_MAX = 3_000;
const slowSalt = hashOf('slow statement');
const unknownSalt = hashOf('unknown commit');

/**
 * The machine with the database of one service. Transactions run concurrently and are serializable
 * in the order of their commits. If another transaction has committed in the meantime, the machine
 * repeats all statements of a transaction before its next one, and rejects the transaction if a
 * result has changed. So it needs only one copy of the data, and an undisturbed transaction costs
 * nothing extra. Lost connections, slow statements and restarts are faults.
 */
export class DatabaseMachine {
	readonly name: string;
	readonly #options: DatabaseMachineOptions;
	readonly #sqlite: SimulatedSqlite;
	readonly #random: RandomSource;
	readonly #scope: FaultScope;
	readonly #atCommit: FaultScope;
	readonly #sessions = new Set<Session>();
	/** The session whose transaction is open in SQLite. */
	#resident: Session | undefined;
	/** The session that blocks all others, and the waiting ones in order. */
	#holder: Session | undefined;
	readonly #queue: Session[] = [];
	readonly #turns = new Turns<Session>();
	/** The transactions that wait for `decide`, also after a crash. */
	readonly #prepared = new Map<string, Prepared>();
	/** Responds to the transactions that wait for a lock held by a prepared one. */
	readonly #locked = new Set<() => void>();
	/** The number of committed transactions with writes. */
	#commits = 0;
	readonly #takenIds = new Map<string, number>();
	#engine: Engine;
	#process: MachineProcess | undefined;
	#incarnations = 0;
	/** The number of statements so far. Faults depend on this number, not on earlier faults. */
	#statements = 0;
	#commitsAsked = 0;

	constructor(options: DatabaseMachineOptions) {
		const { kernel, service } = options;
		this.name = databaseMachineName(service);
		this.#options = options;
		this.#random = kernel.chance.stream(`database of ${service}`);
		this.#scope = faultScope(this.name);
		this.#atCommit = faultScope(`${this.name} at COMMIT`);
		this.#sqlite = new SimulatedSqlite({
			wallMs: () => this.#process?.wallMs() ?? 0,
			uint32: () => this.#random.uint32(),
		});
		this.#engine = this.#openEngine();
		this.#start();
	}

	/** The process; `undefined` while the machine is down. */
	get process(): MachineProcess | undefined {
		return this.#process;
	}

	/** Reads the last committed state, regardless of open transactions. */
	rows(sql: string, values: readonly SqliteValue[] = []): readonly SqlRow[] {
		return this.#sqlite.rows(sql, values);
	}

	/** Calls `listener` directly after every commit. It must not throw. */
	onCommit(listener: () => void): void {
		this.#sqlite.onCommit(listener);
	}

	/** Stops the machine: rolls back open transactions and breaks connections. */
	crash(): void {
		const process = this.#process;
		if (process === undefined) return;
		this.#process = undefined;
		process.die();
		for (const session of this.#sessions) session.forget();
		this.#sessions.clear();
		this.#queue.length = 0;
		this.#locked.clear();
		this.#turns.clear();
		this.#holder = undefined;
		this.#resident = undefined;
		this.#sqlite.losePower(this.#random);
		this.#options.network.processDied(process, 'power-loss');
		this.#options.network.machineDown(this.name);
	}

	restart(): void {
		if (this.#process !== undefined) return;
		this.#engine = this.#openEngine();
		this.#start();
	}

	/** Frees the memory. */
	close(): void {
		this.#sqlite.close();
	}

	#openEngine(): Engine {
		const connection = this.#sqlite.connect();
		makeDurable(connection);
		const statements = new StatementCache(connection);
		const reads = new StatementCache(connection, { rejectsWrites: true });
		const perform = (sql: string): (() => void) => {
			const statement = connection.prepare(sql);
			return () => void statement.run([]);
		};
		return {
			connection,
			begin: perform('begin immediate'),
			commit: perform('commit'),
			rollBack: perform('rollback'),
			rowIds: new RowIds(connection, this.#takenIds),
			statementsOf: {
				read: reads,
				'long read': reads,
				write: statements,
				exclusive: statements,
			},
		};
	}

	#start(): void {
		const { kernel, network } = this.#options;
		const clock = { offsetMs: 0, drift: 0 };
		const process = new MachineProcess(kernel, this.name, ++this.#incarnations, clock);
		this.#process = process;
		network.machineUp(this.name);
		network.listenChannel(process, DATABASE_PORT, (channel) => this.#accept(channel));
	}

	#accept(channel: Channel): void {
		const session = new Session(channel, {
			handle: (request) => this.#handle(session, request),
			closed: () => this.#closed(session),
		});
		this.#sessions.add(session);
	}

	#closed(session: Session): void {
		this.#sessions.delete(session);
		const place = this.#queue.indexOf(session);
		if (place >= 0) this.#queue.splice(place, 1);
		this.#end(session);
	}

	#handle(session: Session, request: Request): void {
		session.heardAtMs = this.#options.kernel.nowMs;
		switch (request.type) {
			case 'run':
				if (request.start !== undefined) this.#begin(session, request.start);
				if (request.statement.savepoint !== undefined) this.#nest(session, request.statement);
				else this.#continue(session, () => this.#run(session, request.statement));
				break;
			case 'take turn':
				this.#takeTurn(session, request.start);
				break;
			case 'savepoint':
				this.#continue(session, () => this.#control(session, 'savepoint member'));
				break;
			case 'release savepoint':
				this.#continue(session, () => this.#control(session, 'release member'));
				break;
			case 'roll back to savepoint':
				if (session.access !== undefined) session.rejection = undefined;
				this.#continue(session, () => this.#control(session, 'rollback to member'));
				break;
			case 'lock':
				session.begin('exclusive', this.#commits);
				this.#continue(session, () => session.result({ type: 'done' }));
				break;
			case 'script':
				this.#continue(session, () => this.#script(session, request.sql));
				break;
			case 'commit':
				if (session.rejection !== undefined) this.#end(session);
				this.#continue(session, () => this.#commit(session, request.preparedAs));
				break;
			case 'decide':
				this.#whenFree(session, () => this.#decide(session, request.id, request.outcome));
				break;
			case 'list prepared':
				session.result({ type: 'prepared', transactions: this.#listPrepared() });
				break;
			case 'end':
				this.#end(session);
				break;
			case 'listen':
				session.listens = true;
				session.result({ type: 'done' });
				break;
			case 'notify':
				for (const other of this.#sessions) {
					if (other === session || !other.listens) continue;
					other.result({ type: 'notified', messages: request.messages });
				}
		}
	}

	#begin(session: Session, start: TransactionStart): void {
		session.begin(accessOf(start), this.#commits, start.statementTimeoutMs);
	}

	#takeTurn(session: Session, start: TransactionStart): void {
		this.#begin(session, start);
		const limit = this.#after(start.statementTimeoutMs ?? LOCK_LIMIT_MS, () =>
			this.#reject(session, timeout()),
		);
		session.busy = limit;
		this.#turns.request(session, () => {
			limit.cancel();
			session.heardAtMs = this.#options.kernel.nowMs;
			this.#respond(session, { type: 'done' }, { tookMs: STATEMENT_MS, slowMs: 0, length: 0 });
		});
	}

	/** Runs an operation on the savepoints of a function. */
	#nest(session: Session, { strings, savepoint }: SqlStatement): void {
		if (savepoint?.action === 'rollback' && session.access !== undefined)
			session.rejection = undefined;
		const reply = { type: 'result', result: { rows: [], changes: 0 } } as const;
		this.#continue(session, () => this.#control(session, strings.join(''), reply));
	}

	#control(session: Session, sql: string, reply: DatabaseReply = { type: 'done' }): void {
		this.#engine.connection.exec(sql);
		session.steps.push({ control: sql });
		session.result(reply);
	}

	/** Calls `perform` within the session's transaction, after no other session blocks it. */
	#continue(session: Session, perform: () => void): void {
		if (session.rejection !== undefined) {
			session.result(session.rejection);
			return;
		}
		if (session.access === undefined) {
			session.destroy(); // The machine has rolled back the transaction in the meantime.
			return;
		}
		this.#whenFree(session, () => {
			if (this.#enter(session)) perform();
			else this.#reject(session, contention('lost against another one that committed first'));
		});
	}

	/** Calls `perform` after no other session holds the machine, one session at a time. */
	#whenFree(session: Session, perform: () => void): void {
		if (this.#holder === undefined || this.#holder === session) {
			perform();
			return;
		}
		session.waiting = () => {
			session.turnLimit?.cancel();
			perform();
		};
		this.#queue.push(session);
		if (session.access === 'exclusive') return;
		session.turnLimit = this.#after(TURN_LIMIT_MS, () => {
			const place = this.#queue.indexOf(session);
			if (place < 0) return;
			this.#queue.splice(place, 1);
			this.#reject(session, contention(`waited ${TURN_LIMIT_MS} ms for its turn`));
		});
	}

	/**
	 * Makes SQLite show the state that the session's transaction sees. Returns `false` if no order of
	 * the commits explains it.
	 */
	#enter(session: Session): boolean {
		if (this.#resident === session) return true;
		const { access } = session;
		if (this.#resident !== undefined && (access !== 'read' || hasWritten(this.#resident))) {
			this.#leave();
		}
		if (access !== 'read') {
			this.#engine.begin();
			this.#resident = session;
			if (access !== 'write') this.#holder = session;
		}
		const isDisturbed = session.seenCommits !== this.#commits;
		const steps = isDisturbed
			? session.steps
			: session.steps.filter((step) => 'control' in step || step.changes > 0);
		if (!this.#repeat(steps, access)) return false;
		session.seenCommits = this.#commits;
		return true;
	}

	/** Rolls back the transaction in SQLite. Its session enters again for its next statement. */
	#leave(): void {
		if (this.#resident === undefined) return;
		this.#engine.rollBack();
		this.#resident = undefined;
	}

	/** Runs the statements of a transaction again. Returns whether their results are the same. */
	#repeat(steps: readonly Step[], access: Access = 'write'): boolean {
		return steps.every((step) => {
			if ('control' in step) {
				this.#engine.connection.exec(step.control);
				return true;
			}
			const { statement, changes, rows, ids } = step;
			try {
				const run = (): SqlResult => this.#engine.statementsOf[access].execute(statement);
				const again = ids === undefined ? run() : this.#engine.rowIds.takeAgain(ids, run);
				return again.changes === changes && JSON.stringify(again.rows) === rows;
			} catch {
				return false;
			}
		});
	}

	#execute(session: Session, statement: SqlStatement): SqlResult {
		return this.#engine.statementsOf[session.access ?? 'read'].execute(statement);
	}

	/** Rolls back the open transaction of the session, and lets others continue. */
	#end(session: Session): void {
		session.busy?.cancel();
		session.access = undefined;
		session.steps.length = 0;
		this.#evict(session);
		this.#turns.release(session);
		if (this.#holder !== session) return;
		this.#holder = undefined;
		while (this.#holder === undefined && this.#queue.length > 0) this.#queue.shift()?.waiting();
	}

	#evict(session: Session): void {
		if (this.#resident !== session) return;
		this.#resident = undefined;
		if (this.#engine.connection.inTransaction) this.#engine.rollBack();
	}

	/** @throws The error of SQLite, or a lost conflict. Nothing has been committed then. */
	#makeDurable(session: Session, preparedAs: string | undefined): void {
		const isChange = hasWritten(session);
		try {
			if (isChange && !this.#keepsPromises(session, preparedAs !== undefined)) {
				throw lockedOut.error;
			}
			if (preparedAs === undefined) {
				this.#engine.commit();
				if (isChange) this.#commits++;
			} else {
				const atMs = this.#options.kernel.nowMs;
				this.#prepared.set(preparedAs, { steps: [...session.steps], atMs });
			}
		} finally {
			this.#end(session);
		}
	}

	/**
	 * Whether each prepared transaction can still commit after the open one, with the results that it promised;
	 * and the open one after them, if it is to be prepared. A real server ensures that by locks.
	 */
	#keepsPromises(session: Session, isPrepared: boolean): boolean {
		const promises = [...this.#prepared.values()];
		if (promises.length === 0) return true;
		const { connection, begin, rollBack } = this.#engine;
		const isKept = promises.every(({ steps }) => {
			connection.exec('savepoint promise');
			const isSame = this.#repeat(steps);
			connection.exec('rollback to promise; release promise');
			return isSame;
		});
		if (!isKept || !isPrepared) return isKept;
		rollBack();
		begin();
		return promises.every(({ steps }) => this.#repeat(steps)) && this.#repeat(session.steps);
	}

	#decide(session: Session, id: string, outcome: 'commit' | 'abort'): void {
		const promise = this.#prepared.get(id);
		this.#prepared.delete(id);
		if (promise !== undefined && outcome === 'commit') {
			this.#leave();
			this.#engine.begin();
			if (!this.#repeat(promise.steps)) throw new Error(`${this.name} cannot commit ${id}`);
			this.#engine.commit();
			this.#commits++;
		}
		for (const result of [...this.#locked]) result();
		session.busy = this.#after(COMMIT_MS, () => session.result({ type: 'done' }));
	}

	#listPrepared(): readonly PreparedTransaction[] {
		const { nowMs } = this.#options.kernel;
		return [...this.#prepared].map(([id, { atMs }]) => ({ id, ageMs: nowMs - atMs }));
	}

	#run(session: Session, statement: SqlStatement): void {
		const number = this.#statements++;
		const text = (): string => statement.strings.join('?').replaceAll(/\s+/g, ' ').trim();
		if (this.#strikes('database.connection-lost', number, CONNECTION_LOST)) {
			this.#end(session);
			session.destroy();
			return;
		}
		if (this.#strikes('database.serialization-failure', number, SERIALIZATION_FAILURE / 4)) {
			this.#reject(session, contention('lost against another one'));
			return;
		}
		const slow = this.#strikes('database.slow-statement', number, SLOW_STATEMENT);
		const slowMs = slow ? SLOW_MS_MAX * this.#draw(slowSalt, number) : 0;
		if (slowMs > session.statementTimeoutMs) {
			session.busy = this.#after(session.statementTimeoutMs, () => this.#fail(session, timeout()));
			return;
		}
		let result: SqlResult;
		let ids: TakenIds | undefined;
		try {
			const run = (): SqlResult => this.#execute(session, statement);
			if (session.access === 'write') ({ result, ids } = this.#engine.rowIds.take(statement, run));
			else result = run();
		} catch (error) {
			this.#fail(session, sqliteError(this.#options.service, error));
			return;
		}
		const rows = JSON.stringify(result.rows);
		session.steps.push({ statement, changes: result.changes, rows, ids });
		// The request is part of the hash since it arrived.
		this.#options.kernel.note(this.name, 'sql', rows, () => `${text()} → ${rows.slice(0, 120)}`);
		const tookMs = STATEMENT_MS + ROW_MS * result.rows.length;
		this.#respond(session, { type: 'result', result }, { tookMs, slowMs, length: rows.length });
	}

	#script(session: Session, sql: string): void {
		try {
			this.#engine.connection.exec(sql);
			this.#options.kernel.note(this.name, 'sql', sql, () => sql.trim().slice(0, 120));
		} catch (error) {
			this.#reject(session, sqliteError(this.#options.service, error));
			return;
		}
		this.#respond(session, { type: 'done' }, { tookMs: STATEMENT_MS, slowMs: 0, length: 0 });
	}

	#commit(session: Session, preparedAs: string | undefined): void {
		const number = this.#commitsAsked++;
		if (session.access === 'write') {
			if (this.#strikes('database.commit-unknown', number, COMMIT_UNKNOWN, this.#atCommit)) {
				if (this.#draw(unknownSalt, number) < 0.5) this.#tryCommit(session, preparedAs);
				else this.#end(session);
				session.destroy();
				return;
			}
			const share = SERIALIZATION_FAILURE;
			if (this.#strikes('database.serialization-failure', number, share, this.#atCommit)) {
				this.#reject(session, contention('lost against another one at its end'));
				return;
			}
		}
		session.busy = this.#after(COMMIT_MS, () => {
			this.#continue(session, () => {
				const reply = this.#tryCommit(session, preparedAs);
				if (reply === lockedOut) this.#respondWhenDecided(session);
				else session.result(reply);
			});
		});
	}

	/** Rejects a transaction after the next decision about a prepared one: until then it waits for its locks. */
	#respondWhenDecided(session: Session): void {
		const respond = (): void => {
			session.busy?.cancel();
			this.#locked.delete(respond);
			session.result(lockedOut);
		};
		this.#locked.add(respond);
		session.busy = this.#after(LOCK_LIMIT_MS, respond);
	}

	#tryCommit(session: Session, preparedAs: string | undefined): DatabaseReply {
		try {
			this.#makeDurable(session, preparedAs);
			return { type: 'done' };
		} catch (error) {
			return error === lockedOut.error
				? lockedOut
				: rejected(sqliteError(this.#options.service, error));
		}
	}

	/** Rejects a statement. The transaction can continue from its savepoint, if it has one. */
	#fail(session: Session, error: unknown): void {
		if (!session.steps.some((step) => 'control' in step)) {
			this.#reject(session, error);
			return;
		}
		this.#evict(session);
		session.rejection = rejected(error);
		this.#respond(session, session.rejection, { tookMs: STATEMENT_MS, slowMs: 0, length: 0 });
	}

	#reject(session: Session, error: unknown): void {
		this.#end(session);
		session.rejection = rejected(error);
		session.result(session.rejection);
	}

	/** @param slowMs The additional duration, long enough for other events in between. */
	#respond(
		session: Session,
		result: DatabaseReply,
		{ tookMs, slowMs, length }: { tookMs: number; slowMs: number; length: number },
	): void {
		const send = (): void => {
			session.result(result, length, tookMs);
			this.#watchSilence(session);
		};
		if (slowMs === 0) send();
		else session.busy = this.#after(slowMs, send);
	}

	/**
	 * Rolls back a transaction whose client is silent for too long. Uses one timer for all
	 * statements.
	 */
	#watchSilence(session: Session, waitMs: number = SILENCE_LIMIT_MS): void {
		if (session.access === 'read' || session.access === 'exclusive' || session.isWatched) return;
		session.isWatched = true;
		this.#after(waitMs, () => {
			session.isWatched = false;
			if (session.access === undefined) return;
			const leftMs = session.heardAtMs + SILENCE_LIMIT_MS - this.#options.kernel.nowMs;
			if (leftMs > MICROSECOND_MS) {
				this.#watchSilence(session, leftMs);
				return;
			}
			this.#end(session);
			session.destroy();
		});
	}

	#after(delayMs: number, run: () => void): Scheduled {
		return this.#options.kernel.after(delayMs, this.#process, 'database', this.name, run);
	}

	#strikes(
		fault: Parameters<Kernel['faults']['strikes']>[0],
		number: number,
		probability: number,
		scope: FaultScope = this.#scope,
	): boolean {
		const { faults } = this.#options.kernel;
		return faults.strikes(fault, scope, number, probability, () => this.name);
	}

	/** Draws a number for a decision about a statement or a COMMIT, 0 inclusive to 1 exclusive. */
	#draw(salt: number, number: number): number {
		return this.#options.kernel.chance.draw(this.#scope.hash ^ salt, number);
	}
}

/** The access of a transaction. */
type Access =
	| 'read'
	/** Reads while all others wait, because it has lost a conflict before and must not lose again. */
	| 'long read'
	| 'write'
	/** Reads and writes without a time limit while all others wait. */
	| 'exclusive';

function accessOf({ readOnly, losses }: TransactionStart): Exclude<Access, 'exclusive'> {
	if (!readOnly) return 'write';
	return losses === 0 ? 'read' : 'long read';
}

/** The SQLite engine since the machine started. */
interface Engine {
	readonly connection: SqliteConnection;
	begin(): void;
	commit(): void;
	rollBack(): void;
	readonly rowIds: RowIds;
	readonly statementsOf: Readonly<Record<Access, StatementCache>>;
}

/** A statement of an open transaction, or a command that sets or restores a savepoint. */
type Step = StatementStep | { readonly control: string };

/** A statement, with the result that its client got. */
interface StatementStep {
	readonly statement: SqlStatement;
	readonly changes: number;
	/** As JSON. */
	readonly rows: string;
	readonly ids: TakenIds | undefined;
}

/** A transaction that has promised to commit on request. */
interface Prepared {
	readonly steps: readonly Step[];
	readonly atMs: number;
}

interface SessionHandlers {
	handle(request: Request): void;
	closed(): void;
}

/** The connection of a client on the side of the machine. */
class Session {
	readonly #channel: Channel;
	readonly #handle: (request: Request) => void;
	#open = true;
	/** Requests that wait until an earlier one has completed. */
	readonly #behind: Request[] = [];
	#isResponding = false;
	listens = false;
	statementTimeoutMs = Infinity;
	/** The reply to all further requests of a transaction that has failed. */
	rejection: DatabaseReply | undefined;
	/** The access of the open transaction; `undefined` if none is open. */
	access: Access | undefined;
	/** The statements of the transaction so far. */
	readonly steps: Step[] = [];
	/** The number of commits when the results of the steps were last verified. */
	seenCommits = 0;
	/** Continues the request that waits for the machine to become free. */
	waiting: () => void = () => {};
	turnLimit: Scheduled | undefined;
	/** The time of the last request. */
	heardAtMs = 0;
	/** Whether a timer watches the session for silence. */
	isWatched = false;
	busy: Scheduled | undefined;

	constructor(channel: Channel, { handle, closed }: SessionHandlers) {
		this.#channel = channel;
		this.#handle = handle;
		channel.start({
			message: (payload) => {
				this.#behind.push(payload as Request);
				this.#next();
			},
			closed: () => {
				if (!this.#open) return;
				this.#open = false;
				this.turnLimit?.cancel();
				closed();
			},
		});
	}

	begin(access: Access, commits: number, statementTimeoutMs = Infinity): void {
		this.statementTimeoutMs = statementTimeoutMs;
		this.access = access;
		this.rejection = undefined;
		this.steps.length = 0;
		this.seenCommits = commits;
	}

	/** @param length The length of the rows as text. Their content is part of the hash already. */
	result(result: DatabaseReply, length = 0, madeInMs = 0): void {
		if (!this.#open) return;
		const describe = (): string => describeResult(result);
		const digest = result.type;
		this.#channel.send({ payload: result, sizeBytes: 40 + length, madeInMs, digest, describe });
		if (result.type === 'notified') return;
		this.#isResponding = false;
		this.#next();
	}

	#next(): void {
		while (this.#open && !this.#isResponding) {
			const request = this.#behind.shift();
			if (request === undefined) return;
			this.#isResponding = request.type !== 'end' && request.type !== 'notify';
			this.#handle(request);
		}
	}

	destroy(): void {
		if (!this.#open) return;
		this.#open = false;
		this.#channel.destroy();
	}

	/** Forgets the connection after the machine has stopped. */
	forget(): void {
		this.#open = false;
	}
}

/** Whether a commit of the session's transaction would be visible to others. */
function hasWritten({ access, steps }: Session): boolean {
	return access === 'exclusive' || steps.some((step) => 'changes' in step && step.changes > 0);
}

function rejected(error: unknown): DatabaseReply {
	return { type: 'rejected', error };
}

function contention(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_DATABASE_CONTENTION', `A transaction ${reason}.`);
}

function timeout(): FlotillaError {
	return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', 'A statement timed out.', {
		details: { isTimeout: true },
	});
}

/** The reply to a transaction that has waited for a prepared one. */
const lockedOut = { type: 'rejected', error: contention('lost against a prepared one') } as const;

/** How much text of the returned rows a trace entry shows. */
const WORDS_LENGTH = 200;

function describeResult(result: DatabaseReply): string {
	if (result.type === 'rejected') return `rejected: ${messageOf(result.error)}`;
	if (result.type !== 'result') return result.type;
	const { rows } = result.result;
	return rows.length === 0 ? 'rows' : `rows ${JSON.stringify(rows).slice(0, WORDS_LENGTH)}`;
}
