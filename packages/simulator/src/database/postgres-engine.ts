import type { DeterministicPostgres } from '@flotilla/pglite/simulation';
import { sql } from 'flotilla';
import type {
	DatabaseDeclaration,
	Isolation,
	SqlResult,
	SqlRow,
	SqlStatement,
} from 'flotilla/engine';
import { Chance } from '../kernel/chance.ts';
import { runOutside } from '../kernel/kernel.ts';
import {
	type Access,
	type DatabaseEngine,
	type EngineSurroundings,
	type EngineTransaction,
	type Executed,
	lockedOut,
	type ServiceEngine,
} from './database-engine.ts';
import { onlyReads } from './logged-connection.ts';
import { askingFunction, PostgresCatalogue } from './postgres-catalogue.ts';
import { Sequences, sequenceFunctions, type TakenNumbers } from './sequences.ts';
import { type SideEffect, SideEffects } from './side-effects.ts';
import type { TableUses } from './table-uses.ts';

const hasWritten = sql`select 1 where pg_current_xact_id_if_assigned() is not null`;

/** The locks of prepared transactions have no process. */
const hasAdvisoryLock = sql`select 1 from pg_locks where locktype = 'advisory' and pid is not null limit 1`;

/** The first migrations run at the last full hour, when the run began, so that their template also fits a delayed start. */
const HOUR_MS = 3_600_000;

/** A server for one service, or for those that share tables. */
export interface PostgresServer {
	readonly server: DeterministicPostgres;
	/** By service. The server is named after the first. */
	readonly declarations: ReadonlyMap<string, DatabaseDeclaration>;
	/** Whether an earlier engine has filled it. Otherwise it must be empty. */
	readonly isRestored?: boolean;
}

/**
 * PGlite as the engine of a database machine. A transaction that runs again gets its times, its random values and its
 * numbers of sequences again. Prepared transactions are PostgreSQL's own, with their locks.
 */
export class PostgresEngine implements DatabaseEngine {
	readonly #server: DeterministicPostgres;
	readonly #declarations: PostgresServer['declarations'];
	readonly #surroundings: EngineSurroundings;
	readonly #sequences: Sequences;
	readonly #sideEffects: SideEffects;
	readonly #catalogue: PostgresCatalogue;
	readonly #listeners: (() => void)[] = [];
	/** The transaction that is open in the only session. */
	#resident: Transaction | undefined;
	/** Whether nothing has been committed, so that a reset of the server loses nothing. */
	#isEmpty: boolean;
	/** Whether the resident transaction runs the first migrations, which later runs can copy. */
	#isInTemplate = false;

	/** The server stays open after `close`. */
	constructor(
		{ server, declarations, isRestored = false }: PostgresServer,
		surroundings: EngineSurroundings,
	) {
		this.#isEmpty = !isRestored;
		this.#server = server;
		this.#declarations = declarations;
		this.#surroundings = surroundings;
		this.#sequences = new Sequences(server);
		this.#sideEffects = new SideEffects(server);
		this.#catalogue = new PostgresCatalogue(server);
		server.nowMs = surroundings.wallMs();
		server.useRandom(randomOf(0));
		if (isRestored) this.#sideEffects.readCatalog();
		else this.#setUp();
	}

	of(service: string): ServiceEngine {
		return {
			begin: (access, isolation) => this.#begin(service, access, isolation),
			openSession: () => this.openSession(service),
			rows: (statement) => this.rows(statement, service),
			administer: (statement) => this.administer(statement, service),
		};
	}

	begin(access: Access, isolation: Isolation): EngineTransaction {
		return this.#begin(this.#surroundings.service, access, isolation);
	}

	#begin(service: string, access: Access, isolation: Isolation): EngineTransaction {
		const transaction: Transaction = {
			service,
			access,
			isolation,
			beganAtMs: this.#surroundings.wallMs(),
			seed: this.#drawSeed(),
			steps: [],
			holdsLock: false,
			hasSavepoint: false,
			hasScript: false,
			isOpaque: false,
		};
		return {
			get holdsLock() {
				return transaction.holdsLock;
			},
			get hasSavepoint() {
				return transaction.hasSavepoint;
			},
			enter: () => this.#enter(transaction),
			leave: () => {
				if (this.#resident === transaction) this.#leave();
			},
			execute: (statement) => this.#now(() => this.#execute(transaction, statement)),
			savepoint: (text) => {
				this.#now(() => this.#script(transaction, text));
				transaction.hasSavepoint = true;
			},
			script: (text) => {
				transaction.isOpaque = true;
				transaction.hasScript = true;
				this.#catalogue.forget();
				this.#now(() => this.#sequences.unwatched(() => this.#script(transaction, text)));
				if (access === 'write') this.#sideEffects.readCatalog();
			},
			commit: (preparedAs) => this.#commit(transaction, preparedAs),
		};
	}

	openSession(service: string = this.#surroundings.service): (text: string) => SqlResult {
		let path: unknown;
		return (text) => {
			this.#startAlone(this.#drawSeed(), service);
			this.#isEmpty = false;
			this.#catalogue.forget();
			const server = this.#server;
			try {
				if (path === undefined) server.prepareMigration('session');
				else server.script(`set search_path = ${path}`);
				const result = this.#now(() => this.#sequences.unwatched(() => server.run(text)));
				this.#sideEffects.readCatalog();
				path = server.run('show search_path').rows[0]?.search_path;
				return result;
			} finally {
				server.script('select pg_advisory_unlock_all()');
				server.resetSession();
			}
		};
	}

	decide(id: string, outcome: 'commit' | 'abort'): void {
		this.#startAlone(0);
		this.#server.script(`${outcome === 'commit' ? 'commit' : 'rollback'} prepared '${id}'`);
		if (outcome === 'commit') this.#committed();
	}

	rows(statement: SqlStatement, service: string = this.#surroundings.service): readonly SqlRow[] {
		return runOutside(() => {
			this.#startAlone(0, service);
			this.#server.script('begin read only');
			try {
				return this.#server.execute(statement).result.rows;
			} finally {
				this.#server.script('rollback');
			}
		});
	}

	usesOf({ strings }: SqlStatement): TableUses | undefined {
		// A template consists of the requests of its migrations.
		if (this.#resident?.access === 'exclusive') return undefined;
		return runOutside(() => this.#catalogue.usesOf(strings));
	}

	onCommit(listener: () => void): void {
		this.#listeners.push(listener);
	}

	crash(): void {
		this.#leave();
	}

	restart(): void {}

	save(): () => void {
		this.#leave();
		const restore = this.#server.saveState();
		return () => {
			this.#leave();
			restore();
			this.#sequences.forget();
			this.#catalogue.forget();
		};
	}

	administer(
		statement: SqlStatement,
		service: string = this.#surroundings.service,
	): readonly SqlRow[] {
		this.#startAlone(0, service);
		return this.#sequences.unwatched(() => this.#server.execute(statement).result.rows);
	}

	close(): void {}

	#setUp(): void {
		this.#server.script(`${sequenceFunctions}; ${askingFunction}`);
		this.#server.serve(this.#declarations);
	}

	#drawSeed(): number {
		return this.#surroundings.random.next() * 2 ** 53;
	}

	/** Frees the session for other work, which runs now and has the randomness of a seed. */
	#startAlone(seed: number, service = this.#surroundings.service): void {
		this.#leave();
		this.#server.nowMs = this.#surroundings.wallMs();
		this.#server.enter(service);
		this.#server.useRandom(randomOf(seed));
	}

	/** Repeats all statements, because any may have written, changed a setting or moved a cursor. */
	#enter(transaction: Transaction): boolean {
		if (this.#resident === transaction) return true;
		this.#startAlone(transaction.seed, transaction.service);
		this.#resident = transaction;
		if (transaction.access === 'exclusive' && this.#isEmpty) this.#beginTemplate(transaction);
		this.#server.nowMs = transaction.beganAtMs;
		this.#server.script(beginOf(transaction));
		if (transaction.access === 'exclusive') this.#server.prepareMigration('transaction');
		try {
			return transaction.steps.every((step) => this.#repeat(step));
		} catch {
			return false;
		}
	}

	#beginTemplate({ beganAtMs, service }: Transaction): void {
		const nowMs = beganAtMs - (beganAtMs % HOUR_MS);
		this.#isInTemplate = this.#server.beginTemplate(nowMs, randomOf(0));
		if (!this.#isInTemplate) return;
		this.#setUp();
		this.#server.enter(service);
	}

	/** The first write after the scripts records them with the time, so a template ends before it. */
	#endTemplateBefore({ strings }: SqlStatement): void {
		if (this.#isInTemplate && !onlyReads(strings.join('?'))) this.#endTemplate();
	}

	#endTemplate(): void {
		if (!this.#isInTemplate) return;
		this.#isInTemplate = false;
		this.#server.endTemplate();
		this.#server.useRandom(randomOf(this.#resident?.seed ?? 0));
	}

	/** A rollback would have to run the skipped scripts first. */
	#abandonTemplate(): void {
		if (!this.#server.reset()) {
			this.#endTemplate();
			return;
		}
		this.#isInTemplate = false;
		this.#server.useRandom(randomOf(0));
		this.#setUp();
	}

	#leave(): void {
		const transaction = this.#resident;
		if (transaction === undefined) return;
		if (this.#isInTemplate) this.#abandonTemplate();
		this.#resident = undefined;
		if (this.#server.isInTransaction) this.#server.script('rollback');
		this.#sequences.settle();
		// Its end may have run deferred triggers, or have undone the restart of a sequence.
		if (transaction.isOpaque) this.#sequences.forget();
		if (transaction.hasScript || transaction.access === 'exclusive') this.#catalogue.forget();
		// A lock of the session would outlast the transaction, and all connections share the session.
		if (transaction.holdsLock) this.#server.script('select pg_advisory_unlock_all()');
	}

	/** Returns whether the result is the same. */
	#repeat(step: Step): boolean {
		this.#server.nowMs = step.atMs;
		if ('script' in step) {
			this.#sequences.unwatched(() => this.#server.script(step.script));
			return true;
		}
		this.#endTemplateBefore(step.statement);
		const run = (): string => this.#server.execute(step.statement).text;
		const { taken, sideEffect } = step;
		if (sideEffect === 'none') return run() === step.text;
		const again = taken ? this.#sequences.takeAgain(taken, run) : this.#sequences.unwatched(run);
		return again === step.text;
	}

	#execute(transaction: Transaction, statement: SqlStatement): Executed {
		const { access, steps } = transaction;
		this.#endTemplateBefore(statement);
		const sideEffect = this.#sideEffectOf(statement, access);
		transaction.isOpaque ||= sideEffect === 'any';
		const run = () => this.#server.execute(statement);
		const { result: outcome, taken } =
			access === 'write' && sideEffect !== 'none'
				? this.#sequences.take(run)
				: { result: run(), taken: undefined };
		steps.push({ atMs: this.#server.nowMs, statement, text: outcome.text, sideEffect, taken });
		if (access === 'write' && sideEffect === 'any') {
			transaction.holdsLock ||= this.#finds(hasAdvisoryLock);
			this.#sideEffects.readCatalog();
		}
		return { result: outcome.result, rows: JSON.stringify(outcome.result.rows) };
	}

	#sideEffectOf(statement: SqlStatement, access: Access): SideEffect {
		if (access === 'write') return this.#sideEffects.of(statement);
		return access === 'exclusive' ? 'any' : 'none';
	}

	#script({ steps }: Transaction, script: string): void {
		this.#server.script(script);
		steps.push({ atMs: this.#server.nowMs, script });
	}

	#commit({ access }: Transaction, preparedAs: string | undefined): void {
		this.#endTemplate();
		const isChange = this.#finds(hasWritten);
		if (isChange) this.#isEmpty = false;
		const end = preparedAs === undefined ? 'commit' : `prepare transaction '${preparedAs}'`;
		this.#now(() => this.#server.script(end));
		this.#leave();
		if (access === 'exclusive') {
			this.#server.resetSession();
			this.#sideEffects.readCatalog();
		}
		if (isChange && preparedAs === undefined) this.#committed();
	}

	#committed(): void {
		for (const listener of this.#listeners) listener();
	}

	#finds(query: SqlStatement): boolean {
		return this.#server.execute(query).result.rows.length > 0;
	}

	/** Runs new work at the current time. */
	#now<R>(work: () => R): R {
		this.#server.nowMs = this.#surroundings.wallMs();
		try {
			return work();
		} catch (error) {
			throw this.#server.wasBlocked ? lockedOut : error;
		}
	}
}

interface Transaction {
	readonly service: string;
	readonly access: Access;
	readonly isolation: Isolation;
	readonly beganAtMs: number;
	/** The seed of its random values. */
	readonly seed: number;
	/** Its work so far. */
	readonly steps: Step[];
	holdsLock: boolean;
	hasSavepoint: boolean;
	hasScript: boolean;
	/** Whether it has run a script, or a statement that may have any side effect. */
	isOpaque: boolean;
}

type Step = { readonly atMs: number } & (
	| { readonly script: string }
	| {
			readonly statement: SqlStatement;
			/** The result that its client got. */
			readonly text: string;
			readonly sideEffect: SideEffect;
			readonly taken: TakenNumbers | undefined;
	  }
);

function randomOf(seed: number): () => number {
	return new Chance(seed).stream('transaction').uint32;
}

/** The level matters only beside prepared transactions. Numbers that the session has cached would escape `Sequences`. */
function beginOf({ access, isolation }: Transaction): string {
	const begin = `begin isolation level ${isolation.replace('-', ' ')}`;
	const writes = access === 'write' || access === 'exclusive';
	return writes ? `${begin}; discard sequences` : `${begin}, read only`;
}
