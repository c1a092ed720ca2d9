import type { ExclusiveOptions, Isolation, SqlResult, SqlRow, SqlStatement } from 'flotilla/engine';
import {
	enforceForeignKeys,
	makeDurable,
	type SqliteConnection,
	type SqliteValue,
	StatementCache,
	sqliteError,
} from 'flotilla/internal';
import {
	type Access,
	type DatabaseEngine,
	type EngineSurroundings,
	type EngineTransaction,
	type Executed,
	lockedOut,
} from './database-engine.ts';
import { FirstMigrations } from './first-migrations.ts';
import { LogPositions, type Writer } from './log-positions.ts';
import { onlyReads } from './logged-connection.ts';
import { withOpaqueParameters } from './opaque-parameters.ts';
import { RowIds, type TakenIds } from './row-ids.ts';
import { SimulatedSqlite } from './simulated-sqlite.ts';
import type { TableUses } from './table-uses.ts';

/** SQLite as the engine of a database machine, for portable SQL. An undisturbed transaction costs nothing extra. */
export class SqliteEngine implements DatabaseEngine {
	readonly #surroundings: EngineSurroundings;
	readonly #listeners: (() => void)[] = [];
	#sqlite: SimulatedSqlite;
	/** The scripts of the resident transaction, while nothing else has written to the database. */
	#firstMigrations: FirstMigrations | undefined;
	/** The copy of their template, on which that transaction continues. Its commit replaces `#sqlite`. */
	#draft: SimulatedSqlite | undefined;
	/** The transaction that is open in SQLite. */
	#resident: Transaction | undefined;
	/** The steps of the transactions that have promised to commit on request. */
	readonly #prepared = new Map<string, readonly Step[]>();
	/** The number of committed transactions with writes. */
	#commits: number;
	readonly #takenIds = new Map<string, number>();
	readonly #positions = new LogPositions();
	#open: OpenSqlite;

	/** @param image Its initial content, which counts as the first commit. */
	constructor(surroundings: EngineSurroundings, image?: Uint8Array) {
		this.#surroundings = surroundings;
		this.#commits = image === undefined ? 0 : 1;
		this.#sqlite = this.#create(image);
		this.#open = this.#connect();
	}

	begin(access: Access, _isolation?: Isolation, options?: ExclusiveOptions): EngineTransaction {
		const transaction = new Transaction(this.#operations, access, this.#commits);
		transaction.hasForeignKeys = options?.withoutForeignKeys !== true;
		return transaction;
	}

	readonly #operations: Operations = {
		enter: (transaction) => this.#enter(transaction),
		leave: (transaction) => {
			if (this.#resident === transaction) this.#leave();
			this.#positions.forget(transaction);
		},
		execute: (transaction, statement) => this.#execute(transaction, statement),
		savepoint: (sql) => {
			this.#continueWithoutTemplate();
			this.#open.connection.exec(sql);
		},
		script: (sql) => this.#script(sql),
		commit: (transaction, preparedAs) => this.#commit(transaction, preparedAs),
		convert: (error) =>
			error === lockedOut ? error : sqliteError(this.#surroundings.service, error),
	};

	decide(id: string, outcome: 'commit' | 'abort'): void {
		const steps = this.#prepared.get(id) ?? [];
		this.#prepared.delete(id);
		if (outcome === 'abort') return;
		this.#leave();
		this.#open.begin();
		if (!this.#repeat(steps)) {
			throw new Error(`The database of ${this.#surroundings.service} cannot commit ${id}`);
		}
		this.#open.commit();
		this.#commits++;
	}

	rows({ strings, values }: SqlStatement): readonly SqlRow[] {
		return this.#sqlite.rows(strings.join('?'), values as readonly SqliteValue[]);
	}

	usesOf({ strings }: SqlStatement): TableUses | undefined {
		return this.#sqlite.usesOf(strings.join('?'));
	}

	onCommit(listener: () => void): void {
		this.#listeners.push(listener);
	}

	crash(): void {
		this.#leave();
		this.#positions.reset();
		this.#sqlite.losePower(this.#surroundings.random);
	}

	restart(): void {
		this.#open = this.#connect();
	}

	copy(): () => void {
		this.#leave();
		const [image, prepared] = [this.#sqlite.serialize(), [...this.#prepared]];
		return () => {
			this.#sqlite.returnTo(image);
			this.#prepared.clear();
			for (const [id, steps] of prepared) this.#prepared.set(id, steps);
			this.#commits++;
		};
	}

	close(): void {
		this.#draft?.close();
		this.#sqlite.close();
	}

	#create(image?: Uint8Array): SimulatedSqlite {
		const surroundings = {
			wallMs: () => this.#surroundings.wallMs(),
			uint32: () => this.#surroundings.random.uint32(),
		};
		const sqlite = new SimulatedSqlite(surroundings, image);
		sqlite.onCommit(() => this.#committed());
		return sqlite;
	}

	#committed(): void {
		if (this.#draft !== undefined) {
			this.#sqlite.close();
			this.#sqlite = this.#draft;
			this.#draft = undefined;
		}
		for (const listener of this.#listeners) listener();
	}

	#connect(): OpenSqlite {
		const connection = (this.#draft ?? this.#sqlite).connect(withOpaqueParameters);
		makeDurable(connection);
		const statements = new StatementCache(connection);
		const reads = new StatementCache(connection, { rejectsWrites: true });
		const perform = (sql: string): (() => void) => {
			const statement = connection.prepare(sql);
			return () => void statement.run([]);
		};
		const begin = perform('begin immediate');
		let hasForeignKeys = true;
		return {
			connection,
			begin: (withForeignKeys = true) => {
				if (withForeignKeys !== hasForeignKeys) enforceForeignKeys(connection, withForeignKeys);
				hasForeignKeys = withForeignKeys;
				begin();
			},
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

	/** A read needs no transaction in SQLite: it only must not see the writes of another. */
	#enter(transaction: Transaction): boolean {
		if (transaction.hasLost) return false;
		if (this.#resident === transaction) return true;
		const { access } = transaction;
		if (this.#resident !== undefined && (access !== 'read' || hasWritten(this.#resident))) {
			this.#leave();
		}
		if (access !== 'read') {
			this.#open.begin(transaction.hasForeignKeys);
			this.#resident = transaction;
		}
		if (access === 'exclusive' && this.#commits === 0 && transaction.steps.length === 0) {
			const { connection } = this.#open;
			this.#firstMigrations = new FirstMigrations(this.#sqlite, connection.exec.bind(connection));
		}
		if (transaction.steps.length > 0 && !this.#restore(transaction)) return false;
		transaction.seenCommits = this.#commits;
		return true;
	}

	/** Repeats its writes, and after a commit of another one its reads too. */
	#restore({ access, steps, seenCommits }: Transaction): boolean {
		const isDisturbed = seenCommits !== this.#commits;
		return this.#repeat(isDisturbed ? steps : steps.filter(hasEffect), access);
	}

	#leave(): void {
		if (this.#resident === undefined) return;
		this.#resident = undefined;
		if (this.#open.connection.inTransaction) this.#open.rollBack();
		this.#firstMigrations = undefined;
		if (this.#draft === undefined) return;
		this.#draft.close();
		this.#draft = undefined;
		this.#open = this.#connect();
	}

	#script(sql: string): void {
		if (this.#firstMigrations === undefined) this.#open.connection.exec(sql);
		else this.#firstMigrations.add(sql);
	}

	/** The first write after the scripts records them with the time, so a template ends before it. */
	#continueFromTemplate(migrations: FirstMigrations): void {
		this.#firstMigrations = undefined;
		const image = migrations.finish();
		if (image === undefined) return;
		this.#sqlite.disconnect();
		this.#draft = this.#create(image);
		this.#open = this.#connect();
		this.#open.begin(this.#resident?.hasForeignKeys);
	}

	#continueWithoutTemplate(): void {
		this.#firstMigrations?.catchUp();
		this.#firstMigrations = undefined;
	}

	/** Runs the statements of a transaction again. Returns whether their results are the same. */
	#repeat(steps: readonly Step[], access: Access = 'write'): boolean {
		return steps.every((step) => {
			if ('control' in step) {
				this.#open.connection.exec(step.control);
				return true;
			}
			const { statement, changes, rows, ids } = step;
			try {
				const run = (): SqlResult => this.#open.statementsOf[access].execute(statement);
				const again = ids === undefined ? run() : this.#open.rowIds.takeAgain(ids, run);
				return again.changes === changes && rowsText(again) === rows;
			} catch {
				return false;
			}
		});
	}

	#execute(transaction: Transaction, given: SqlStatement): Executed {
		const { access, steps } = transaction;
		if (this.#firstMigrations !== undefined) {
			if (onlyReads(given.strings.join('?'))) this.#firstMigrations.catchUp();
			else this.#continueFromTemplate(this.#firstMigrations);
		}
		const { rowIds, statementsOf, connection } = this.#open;
		const statement = this.#positions.resolve(given, transaction, connection);
		const start = access === 'write' ? rowIds.prepare(statement) : undefined;
		const result = statementsOf[access].execute(statement);
		const ids = start && rowIds.taken(start);
		const rows = rowsText(result);
		steps.push({ statement, changes: result.changes, rows, ids });
		return { result, rows };
	}

	#commit(transaction: Transaction, preparedAs: string | undefined): void {
		this.#continueWithoutTemplate();
		const isChange = hasWritten(transaction);
		if (isChange && !this.#keepsPromises(transaction, preparedAs !== undefined)) throw lockedOut;
		if (preparedAs !== undefined) {
			this.#prepared.set(preparedAs, transaction.steps);
			return;
		}
		this.#open.commit();
		if (isChange) this.#commits++;
		this.#positions.committed(transaction);
	}

	/**
	 * Whether each prepared transaction can still commit after the open one, with the results that it promised;
	 * and the open one after them, if it is to be prepared. A real server ensures that by locks.
	 */
	#keepsPromises(transaction: Transaction, isPrepared: boolean): boolean {
		const promises = [...this.#prepared.values()];
		if (promises.length === 0) return true;
		const { connection, begin, rollBack } = this.#open;
		const isKept = promises.every((steps) => {
			connection.exec('savepoint promise');
			const isSame = this.#repeat(steps);
			connection.exec('rollback to promise; release promise');
			return isSame;
		});
		if (!isKept || !isPrepared) return isKept;
		rollBack();
		begin();
		return promises.every((steps) => this.#repeat(steps)) && this.#repeat(transaction.steps);
	}
}

/** The connection since the machine started. */
interface OpenSqlite {
	readonly connection: SqliteConnection;
	begin(withForeignKeys?: boolean): void;
	commit(): void;
	rollBack(): void;
	readonly rowIds: RowIds;
	readonly statementsOf: Readonly<Record<Access, StatementCache>>;
}

/** The private methods of the engine that its transactions call. */
interface Operations {
	enter(transaction: Transaction): boolean;
	leave(transaction: Transaction): void;
	execute(transaction: Transaction, statement: SqlStatement): Executed;
	savepoint(sql: string): void;
	script(sql: string): void;
	commit(transaction: Transaction, preparedAs: string | undefined): void;
	/** Turns an error of the others into one of `Database`. */
	convert(error: unknown): unknown;
}

class Transaction implements EngineTransaction, Writer {
	readonly access: Access;
	/** Its statements so far. */
	readonly steps: Step[] = [];
	/** The number of commits when the results of the steps were last verified. */
	seenCommits: number;
	readonly holdsLock = false;
	hasSavepoint = false;
	hasForeignKeys = true;
	hasPositions = false;
	hasLost = false;
	readonly #engine: Operations;

	constructor(engine: Operations, access: Access, seenCommits: number) {
		this.#engine = engine;
		this.access = access;
		this.seenCommits = seenCommits;
	}

	get writes(): readonly SqlStatement[] {
		return this.steps.flatMap((step) =>
			'changes' in step && step.changes > 0 ? step.statement : [],
		);
	}

	enter(): boolean {
		return this.#engine.enter(this);
	}

	leave(): void {
		this.#engine.leave(this);
	}

	execute(statement: SqlStatement): Executed {
		try {
			return this.#engine.execute(this, statement);
		} catch (error) {
			throw this.#engine.convert(error);
		}
	}

	savepoint(sql: string): void {
		this.#converting(() => this.#engine.savepoint(sql));
		this.steps.push({ control: sql });
		this.hasSavepoint = true;
	}

	script(sql: string): void {
		this.#converting(() => this.#engine.script(sql));
	}

	commit(preparedAs: string | undefined): void {
		this.#converting(() => this.#engine.commit(this, preparedAs));
	}

	#converting(work: () => void): void {
		try {
			work();
		} catch (error) {
			throw this.#engine.convert(error);
		}
	}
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

function rowsText({ rows }: SqlResult): string {
	return rows.length === 0 ? '[]' : JSON.stringify(rows);
}

function hasEffect(step: Step): boolean {
	return 'control' in step || step.changes > 0;
}

/** Whether a commit of the transaction would be visible to others. */
function hasWritten({ access, steps }: Transaction): boolean {
	return access === 'exclusive' || steps.some((step) => 'changes' in step && step.changes > 0);
}
