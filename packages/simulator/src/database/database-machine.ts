import { FlotillaError } from 'flotilla';
import type {
	PreparedTransaction,
	SqlResult,
	SqlRow,
	SqlStatement,
	TransactionStart,
} from 'flotilla/engine';
import { hostLimits } from 'flotilla/internal';
import { hashOf } from '../kernel/chance.ts';
import { type FaultScope, faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { MachineProcess } from '../kernel/process.ts';
import { MICROSECOND_MS, type Scheduled } from '../kernel/scheduler.ts';
import { truncated } from '../kernel/truncated.ts';
import type { Channel } from '../network/channel.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import {
	type Access,
	contention,
	type DatabaseEngine,
	type EngineSurroundings,
	type EngineTransaction,
	type Executed,
	lockedOut,
	type ServiceEngine,
} from './database-engine.ts';
import {
	DATABASE_PORT,
	type DatabaseReply,
	databaseMachineName,
	type Request,
} from './database-protocol.ts';
import { Session } from './server-session.ts';
import type { TableUses } from './table-uses.ts';
import { Turns } from './turns.ts';

export interface DatabaseMachineOptions {
	readonly kernel: Kernel;
	readonly network: SimulatedNetwork;
	/** The service that owns the database. */
	readonly service: string;
	/** All services in it, if they share tables. */
	readonly services?: readonly string[] | undefined;
	/** The name of its shard. Default: that of the service. */
	readonly shardName?: string;
	readonly openEngine: (surroundings: EngineSurroundings) => DatabaseEngine;
	/** Whether statements and commits take no time, as in an embedded database. Default: `false`. */
	readonly isInstant?: boolean;
	/** Called when the machine has run a statement of a client; without `changes` if it has failed. */
	readonly onStatement: (statement: SqlStatement, changes?: number) => void;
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
/** A COMMIT with events is slow more often, so that higher positions overtake it. */
const SLOW_COMMIT = 0.1;
const SLOW_COMMIT_MS_MAX = 100;
/** The depth of the savepoint around one function of a group. */
const MEMBER = -1;
const done: DatabaseReply = { type: 'done' };
const slowSalt = hashOf('slow statement');
const unknownSalt = hashOf('unknown commit');

/** The part of a request that runs within its transaction. It gets an argument, so that a statement needs no closure. */
type Perform<Argument> = (session: Session, open: EngineTransaction, argument: Argument) => void;

interface Prepared {
	readonly service: string;
	readonly id: string;
	readonly atMs: number;
}

/**
 * The machine with the database of one service, or of those that share tables. Transactions run concurrently and are serializable
 * in the order of their commits: the engine repeats the statements of a transaction that others have
 * overlapped, and the machine rejects it if a result has changed. Lost connections, slow statements
 * and restarts are faults.
 */
export class DatabaseMachine {
	readonly name: string;
	/** The owner is first. */
	readonly services: readonly string[];
	readonly #options: DatabaseMachineOptions;
	readonly #engine: DatabaseEngine;
	readonly #engines = new Map<string, ServiceEngine>();
	readonly #scope: FaultScope;
	readonly #atCommit: FaultScope;
	readonly #sessions = new Set<Session>();
	/** The session that blocks all others, and the waiting ones in order. */
	#holder: Session | undefined;
	readonly #queue: Session[] = [];
	readonly #turns = new Turns<Session>();
	readonly #sessionTurns = new Turns<Session>();
	/** The transactions that wait for `decide`, also after a crash, by their ids in the engine. */
	readonly #prepared = new Map<string, Prepared>();
	/** Responds to the transactions that wait for a lock held by a prepared one. */
	readonly #locked = new Set<() => void>();
	#process: MachineProcess | undefined;
	#incarnations = 0;
	#rewinds = 0;
	/** The number of statements so far. Faults depend on this number, not on earlier faults. */
	#statements = 0;
	#commitsAsked = 0;
	/** The statements of the commit in progress. */
	#committing: readonly SqlStatement[] = [];

	constructor(options: DatabaseMachineOptions) {
		const { kernel, service, services = [service], shardName = service } = options;
		this.services = services;
		this.name = databaseMachineName(shardName);
		this.#options = options;
		this.#scope = faultScope(this.name);
		this.#atCommit = faultScope(`${this.name} at COMMIT`);
		this.#engine = options.openEngine({
			service,
			random: kernel.chance.stream(`database of ${shardName}`),
			wallMs: () => this.#process?.wallMs() ?? 0,
		});
		for (const one of services) this.#engines.set(one, this.#engine.of?.(one) ?? this.#engine);
		this.#start();
	}

	/** The process; `undefined` while the machine is down. */
	get process(): MachineProcess | undefined {
		return this.#process;
	}

	/** Reads the last committed state, regardless of open transactions. */
	rows(statement: SqlStatement, service: string = this.#options.service): readonly SqlRow[] {
		return this.#engineOf(service).rows(statement);
	}

	addressOf(service: string): { readonly host: string; readonly port: number } {
		return { host: this.name, port: DATABASE_PORT + this.services.indexOf(service) };
	}

	/** See `DatabaseEngine.usesOf`. */
	usesOf(statement: SqlStatement): TableUses | undefined {
		return this.#engine.usesOf(statement);
	}

	/** Calls `listener` directly after every commit. It must not throw, and gets no statements of a prepared transaction. */
	onCommit(listener: (statements: readonly SqlStatement[]) => void): void {
		this.#engine.onCommit(() => listener(this.#committing));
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
		this.#sessionTurns.clear();
		this.#holder = undefined;
		this.#engine.crash();
		this.#options.network.processDied(process, 'power-loss');
		this.#options.network.machineDown(this.name);
	}

	restart(): void {
		if (this.#process !== undefined) return;
		this.#engine.restart();
		this.#start();
	}

	/** See `ServerConnection.serverRun`. A crash loses no commit here, so only a return to a copy changes it. */
	get serverRun(): string {
		return String(this.#rewinds);
	}

	/** Returns a function that replaces the machine by a copy of its present state, once; `undefined` if its engine cannot. */
	copy(): (() => void) | undefined {
		let goBack = this.#engine.copy?.();
		if (goBack === undefined) return undefined;
		const prepared = [...this.#prepared];
		return () => {
			if (goBack === undefined) return;
			this.crash();
			goBack();
			goBack = undefined;
			this.#prepared.clear();
			for (const [id, one] of prepared) this.#prepared.set(id, one);
			this.#rewinds++;
			this.restart();
		};
	}

	/** Returns a function that returns to the present data, at any time and again. Connections stay open, and notice nothing. */
	save(): () => void {
		const restore = this.#engine.save?.() ?? this.#unsupported();
		const prepared = [...this.#prepared];
		return () => {
			restore();
			this.#prepared.clear();
			for (const [id, one] of prepared) this.#prepared.set(id, one);
		};
	}

	/** See `DatabaseEngine.administer`. */
	administer(statement: SqlStatement, service: string): readonly SqlRow[] {
		return this.#engineOf(service).administer?.(statement) ?? this.#unsupported();
	}

	/** Frees the memory. */
	close(): void {
		this.#engine.close();
	}

	#engineOf(service: string): ServiceEngine {
		return this.#engines.get(service) as ServiceEngine;
	}

	/** Two services may prepare under one id. */
	#engineIdOf({ service }: Session, id: string): string {
		return service === this.#options.service ? id : `${service} ${id}`;
	}

	#unsupported(): never {
		throw new TypeError(`${this.name} does not run PostgreSQL.`);
	}

	#took(ms: number): number {
		return this.#options.isInstant ? 0 : ms;
	}

	#start(): void {
		const { kernel, network } = this.#options;
		const clock = { offsetMs: 0, drift: 0 };
		const process = new MachineProcess(kernel, this.name, ++this.#incarnations, clock);
		this.#process = process;
		network.machineUp(this.name);
		for (const service of this.services)
			network.listenChannel(process, this.addressOf(service).port, (channel) =>
				this.#accept(channel, service),
			);
	}

	#accept(channel: Channel, service: string): void {
		const session = new Session(channel, service, {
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
		this.#sessionTurns.release(session);
	}

	#handle(session: Session, request: Request): void {
		session.heardAtMs = this.#options.kernel.nowMs;
		switch (request.type) {
			case 'run':
				if (request.start !== undefined) this.#begin(session, request.start);
				this.#statement(session, request.statement);
				break;
			case 'take turn':
				this.#takeTurn(session, request.start);
				break;
			case 'savepoint':
				session.mark('create', MEMBER);
				this.#savepoint(session, 'savepoint member');
				break;
			case 'release savepoint':
				this.#savepoint(session, 'release member');
				break;
			case 'roll back to savepoint':
				session.recover();
				session.mark('rollback', MEMBER);
				this.#savepoint(session, 'rollback to member');
				break;
			case 'lock':
				session.begin(
					'exclusive',
					this.#engineOf(session.service).begin('exclusive', 'read-committed', request.options),
				);
				this.#continue(session, this.#acknowledge, undefined);
				break;
			case 'script':
				this.#continue(session, this.#script, request.sql);
				break;
			case 'open session':
				this.#openSession(session);
				break;
			case 'autocommit':
				this.#autocommitWhenFree(session, request.sql);
				break;
			case 'commit':
				if (session.rejection !== undefined) this.#end(session);
				this.#continue(session, this.#commit, request.preparedAs);
				break;
			case 'decide':
				this.#decideWhenFree(session, this.#engineIdOf(session, request.id), request.outcome);
				break;
			case 'list prepared':
				session.result({ type: 'prepared', transactions: this.#listPrepared(session) });
				break;
			case 'end':
				this.#end(session);
				break;
			case 'listen':
				session.listens = true;
				session.result(done);
				break;
			case 'notify':
				for (const other of this.#sessions) {
					if (other === session || !other.listens || other.service !== session.service) continue;
					other.result({ type: 'notified', messages: request.messages });
				}
		}
	}

	#begin(session: Session, start: TransactionStart): void {
		const { isolation = 'serializable', statementTimeoutMs } = start;
		const access = accessOf(start);
		session.begin(
			access,
			this.#engineOf(session.service).begin(access, isolation),
			statementTimeoutMs,
		);
		if (isolation === 'read-committed') session.uncontestedAtMs = this.#options.kernel.nowMs;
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
			this.#respond(session, done);
		});
	}

	#statement(session: Session, statement: SqlStatement): void {
		const { strings, savepoint } = statement;
		if (savepoint === undefined) {
			this.#continue(session, this.#run, statement);
			return;
		}
		if (savepoint.action === 'rollback') session.recover();
		session.mark(savepoint.action, savepoint.depth);
		const result = { rows: [], changes: 0 };
		this.#savepoint(session, strings.join(''), { type: 'result', result });
	}

	#savepoint(session: Session, sql: string, reply: DatabaseReply = done): void {
		const perform: Perform<undefined> = (_, open) => {
			open.savepoint(sql);
			session.result(reply);
		};
		this.#continue(session, perform, undefined);
	}

	readonly #acknowledge: Perform<undefined> = (session) => session.result(done);

	/** Sessions exclude each other, in the place of the advisory lock that each would take. */
	#openSession(session: Session): void {
		session.autocommit = this.#engineOf(session.service).openSession?.();
		this.#sessionTurns.request(session, () => session.result(done));
	}

	#autocommitWhenFree(session: Session, sql: string): void {
		this.#whenFree(session, () => this.#autocommit(session, sql));
	}

	#autocommit(session: Session, sql: string): void {
		let result: SqlResult;
		try {
			result = (session.autocommit as NonNullable<Session['autocommit']>)(sql);
		} catch (error) {
			this.#fail(session, error);
			return;
		}
		this.#options.kernel.note(this.name, 'sql', sql, () => truncated(sql.trim(), BRIEF_LENGTH));
		session.result({ type: 'result', result }, 0, this.#took(STATEMENT_MS));
	}

	/** Calls `perform` within the session's transaction, after no other session blocks it. */
	#continue<Argument>(session: Session, perform: Perform<Argument>, argument: Argument): void {
		if (session.rejection !== undefined) {
			session.result(session.rejection);
			return;
		}
		const { transaction } = session;
		if (transaction === undefined) {
			session.destroy(); // The machine has rolled back the transaction in the meantime.
			return;
		}
		if (!this.#isFreeFor(session)) {
			this.#continueLater(session, perform, argument);
			return;
		}
		const { access } = session;
		if (access === 'long read' || access === 'exclusive') this.#holder = session;
		if (transaction.enter()) perform(session, transaction, argument);
		else this.#reject(session, contention('lost against another one that committed first'));
	}

	#continueLater<Argument>(session: Session, perform: Perform<Argument>, argument: Argument): void {
		const { transaction } = session;
		this.#whenFree(session, () => {
			// It may have ended while it waited.
			if (session.transaction === transaction) this.#continue(session, perform, argument);
		});
	}

	#isFreeFor(session: Session): boolean {
		return this.#holder === undefined || this.#holder === session;
	}

	/** Calls `perform` after no other session holds the machine, one session at a time. */
	#whenFree(session: Session, perform: () => void): void {
		if (this.#isFreeFor(session)) {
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

	/** Rolls back the open transaction of the session, and lets others continue. */
	#end(session: Session): void {
		session.busy?.cancel();
		session.access = undefined;
		session.transaction?.leave();
		session.transaction = undefined;
		this.#turns.release(session);
		if (this.#holder !== session) return;
		this.#holder = undefined;
		while (this.#holder === undefined && this.#queue.length > 0) this.#queue.shift()?.waiting();
	}

	#decideWhenFree(session: Session, id: string, outcome: 'commit' | 'abort'): void {
		this.#whenFree(session, () => {
			if (this.#prepared.delete(id)) this.#engine.decide(id, outcome);
			for (const result of [...this.#locked]) result();
			session.busy = this.#after(this.#took(COMMIT_MS), () => session.result(done));
		});
	}

	#listPrepared({ service }: Session): readonly PreparedTransaction[] {
		const { nowMs } = this.#options.kernel;
		return [...this.#prepared.values()]
			.filter((one) => one.service === service)
			.map(({ id, atMs }) => ({ id, ageMs: nowMs - atMs }));
	}

	readonly #run: Perform<SqlStatement> = (session, open, statement) => {
		const number = this.#statements++;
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
			this.#timeOut(session);
			return;
		}
		let executed: Executed;
		try {
			executed = open.execute(statement);
		} catch (error) {
			this.#options.onStatement(statement);
			this.#fail(session, error);
			return;
		}
		const { result, rows } = executed;
		this.#options.onStatement(statement, result.changes);
		session.executed.push(statement);
		if (open.holdsLock) this.#holder = session;
		// The request is part of the hash since it arrived.
		const { kernel } = this.#options;
		const describe = kernel.trace.keepsEntries ? describer(statement, rows) : undefined;
		kernel.note(this.name, 'sql', rows, describe);
		const reply = { type: 'result', result } as const;
		if (slowMs === 0) this.#respond(session, reply, rows.length);
		else this.#respondAfter(slowMs, session, reply, rows.length);
	};

	#timeOut(session: Session): void {
		session.busy = this.#after(session.statementTimeoutMs, () => this.#fail(session, timeout()));
	}

	readonly #script: Perform<string> = (session, open, sql) => {
		try {
			open.script(sql);
			this.#options.kernel.note(this.name, 'sql', sql, () => truncated(sql.trim(), BRIEF_LENGTH));
		} catch (error) {
			this.#reject(session, error);
			return;
		}
		this.#respond(session, done);
	};

	readonly #commit: Perform<string | undefined> = (session, open, preparedAs) => {
		const number = this.#commitsAsked++;
		if (session.access === 'write') {
			if (this.#strikes('database.commit-unknown', number, COMMIT_UNKNOWN, this.#atCommit)) {
				if (this.#draw(unknownSalt, number) < 0.5) this.#tryCommit(session, open, preparedAs);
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
		if (session.uncontestedAtMs === this.#options.kernel.nowMs)
			this.#confirm(session, this.#tryCommit(session, open, preparedAs), this.#took(COMMIT_MS));
		else this.#commitAfterSync(session, preparedAs, this.#syncMs(open, number));
	};

	#syncMs({ hasPositions }: EngineTransaction, number: number): number {
		const isSlow =
			hasPositions && this.#strikes('database.slow-statement', number, SLOW_COMMIT, this.#atCommit);
		return isSlow ? SLOW_COMMIT_MS_MAX * this.#draw(slowSalt, number) : this.#took(COMMIT_MS);
	}

	#commitAfterSync(session: Session, preparedAs: string | undefined, syncMs: number): void {
		const perform: Perform<undefined> = (_, open) =>
			this.#confirm(session, this.#tryCommit(session, open, preparedAs), 0);
		session.busy = this.#after(syncMs, () => this.#continue(session, perform, undefined));
	}

	/** Sends the reply to a COMMIT. */
	#confirm(session: Session, reply: DatabaseReply, tookMs: number): void {
		if (reply === lockedOutReply) this.#respondWhenDecided(session);
		else session.result(reply, 0, tookMs);
	}

	/** Rejects a transaction after the next decision about a prepared one: until then, or its timeout, it waits for its locks. */
	#respondWhenDecided(session: Session): void {
		const respond = (reply = lockedOutReply): void => {
			session.busy?.cancel();
			this.#locked.delete(respond);
			session.result(reply);
		};
		this.#locked.add(respond);
		session.busy =
			session.statementTimeoutMs < LOCK_LIMIT_MS
				? this.#after(session.statementTimeoutMs, () => respond(rejected(timeout())))
				: this.#after(LOCK_LIMIT_MS, respond);
	}

	#tryCommit(
		session: Session,
		open: EngineTransaction,
		preparedAs: string | undefined,
	): DatabaseReply {
		try {
			this.#committing = session.executed;
			open.commit(preparedAs && this.#engineIdOf(session, preparedAs));
			if (preparedAs !== undefined) {
				const prepared = {
					service: session.service,
					id: preparedAs,
					atMs: this.#options.kernel.nowMs,
				};
				this.#prepared.set(this.#engineIdOf(session, preparedAs), prepared);
			}
			return done;
		} catch (error) {
			return error === lockedOut ? lockedOutReply : rejected(error);
		} finally {
			this.#committing = [];
			this.#end(session);
		}
	}

	/** Rejects a statement. The transaction can continue from its savepoint, if it has one. */
	#fail(session: Session, error: unknown): void {
		if (error === lockedOut) {
			this.#end(session);
			session.rejection = lockedOutReply;
			this.#respondWhenDecided(session);
			return;
		}
		if (!session.transaction?.hasSavepoint) {
			this.#reject(session, error);
			return;
		}
		session.transaction.leave();
		session.rejection = rejected(error);
		this.#respond(session, session.rejection);
	}

	#reject(session: Session, error: unknown): void {
		this.#end(session);
		session.rejection = rejected(error);
		session.result(session.rejection);
	}

	/** Sends the reply to a statement. @param length That of its rows as text. */
	#respond(session: Session, reply: DatabaseReply, length = 0): void {
		const rows = reply.type === 'result' ? reply.result.rows.length : 0;
		session.result(reply, length, this.#took(STATEMENT_MS + ROW_MS * rows));
		if (!session.isWatched) this.#watchSilence(session, SILENCE_LIMIT_MS);
	}

	/** @param slowMs Long enough for other events in between. */
	#respondAfter(slowMs: number, session: Session, reply: DatabaseReply, length: number): void {
		session.busy = this.#after(slowMs, () => this.#respond(session, reply, length));
	}

	/**
	 * Rolls back a transaction whose client is silent for too long. Uses one timer for all
	 * statements.
	 */
	#watchSilence(session: Session, waitMs: number): void {
		if (session.access === 'read' || session.access === 'exclusive') return;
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
		return faults.strikes(fault, scope, number, probability, this.#describeFault);
	}

	readonly #describeFault = (): string => this.name;

	/** Draws a number for a decision about a statement or a COMMIT, 0 inclusive to 1 exclusive. */
	#draw(salt: number, number: number): number {
		return this.#options.kernel.chance.draw(this.#scope.hash ^ salt, number);
	}
}

function accessOf({ readOnly, losses }: TransactionStart): Exclude<Access, 'exclusive'> {
	if (!readOnly) return 'write';
	return losses === 0 ? 'read' : 'long read';
}

function rejected(error: unknown): DatabaseReply {
	return { type: 'rejected', error };
}

function timeout(): FlotillaError {
	return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', 'A statement timed out.', {
		details: { isTimeout: true },
	});
}

/** The reply to a transaction that has waited for a prepared one. */
const lockedOutReply = rejected(lockedOut);

/** How much text of a script, or of the rows of a statement, a trace entry shows. */
const BRIEF_LENGTH = 120;

function describer({ strings }: SqlStatement, rows: string): () => string {
	return () =>
		`${strings.join('?').replaceAll(/\s+/g, ' ').trim()} → ${truncated(rows, BRIEF_LENGTH)}`;
}
