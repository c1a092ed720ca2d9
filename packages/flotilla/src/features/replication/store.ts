import { enforceForeignKeys } from '../../database/sqlite/foreign-keys.ts';
import type {
	ChangesetConnection,
	SqliteStatement,
} from '../../database/sqlite/sqlite-connection.ts';
import { SqliteDatabase, type SqliteFile } from '../../database/sqlite/sqlite-database.ts';
import { isConstraint, isDiskFailure, isFatal } from '../../database/sqlite/sqlite-errors.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { dump, empty, hasSequences, sequencesOf } from './dump.ts';
import type { Changes, Step } from './entry.ts';
import { replicationLimits } from './limits.ts';
import {
	checkForeignKeys,
	guardTables,
	mayDeferForeignKeys,
	tablesOf,
	unreplicable,
} from './schema-rules.ts';

/** Decided changes, with the index of their entry. */
export interface Numbered {
	readonly index: number;
	readonly changes: Changes;
}

export const appliedTable = `
	create table if not exists flotilla_applied (slot integer not null primary key, entry integer not null);
	insert into flotilla_applied values (0, 0) on conflict do nothing`;

/**
 * One member's copy of one database. Only decided entries commit here, each with its index. Commits need no sync,
 * because the log repeats those that a power loss takes.
 */
export class Store {
	readonly file: SqliteFile;
	/** Reads this copy, however old it is. */
	readonly local: SqliteDatabase;
	/** Called after changes have taken effect; without any after a snapshot has replaced the content. */
	onChange: (changes?: Changes) => void = () => {};
	readonly #writer: ChangesetConnection;
	#index: number;
	/** For recent values of `index`, the entry that changed this copy next. */
	readonly #successors = new Map<number, number>();
	/** The id of the changes in the open transaction that waits for its decision. */
	#staged: string | undefined;
	/** Whether the connection is known to skip the checks of constraints. Each change of that recompiles its statements. */
	#skipsChecks = false;
	/** Whether the committed schema needs no more than changesets: see `#isPlain`. `undefined` after SQL has run. */
	#hasPlainSchema: boolean | undefined;
	readonly #setIndex: SqliteStatement;

	/**
	 * Rejects a file that was copied from a single process: the other members would silently lack its rows.
	 *
	 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`
	 */
	static open(file: SqliteFile): Store | Promise<never> {
		const names = tablesOf(file.writer).map(({ name }) => name);
		if (names.length === 0 || names.includes('flotilla_applied')) return new Store(file);
		const message = `The tables in replicated/${file.name}.sqlite did not come from the log of the group. Move the file away.`;
		return new SqliteDatabase(file).close().then(() => {
			throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
		});
	}

	private constructor(file: SqliteFile) {
		this.file = file;
		this.#writer = file.writer;
		this.local = new SqliteDatabase({ ...file, beforeWriterTurn: () => this.#rollBack() });
		this.#writer.exec(appliedTable);
		guardTables(this.#writer);
		this.#writer.exec('pragma synchronous = normal');
		this.#index = this.#storedIndex();
		this.#setIndex = this.#writer.prepare('update flotilla_applied set entry = ?1');
	}

	/** The index of the last entry that has changed this copy. */
	get index(): number {
		return this.#index;
	}

	/** Whether the state after `entry` is known to be that at `position` of the log, up to which all entries are applied. */
	isStateAt(entry: number, position: number): boolean {
		return entry === this.#index || (this.#successors.get(entry) ?? 0) > position;
	}

	/** Takes the writing connection for transactions, until the returned function is called. */
	hold(): Promise<() => void> {
		return new Promise((resolve, reject) => {
			const held = (): Promise<void> => {
				this.#skipsChecks = false;
				enforceForeignKeys(this.#writer, true);
				this.#writer.exec('pragma ignore_check_constraints = off');
				return new Promise((release) => resolve(release));
			};
			this.local.withWriter(held).catch(reject);
		});
	}

	/**
	 * Replaces the open transaction by one that applies its recorded steps, as the other members will. So no entry
	 * is proposed that cannot be applied. That transaction stays open until its decision, unless the connection is
	 * needed before.
	 *
	 * @returns The steps to propose.
	 */
	stage(id: string, recorded: readonly Step[]): readonly Step[] {
		try {
			const isPlain = this.#isPlain(recorded);
			if (!isPlain && recorded.length > 0) checkForeignKeys(this.#writer);
			const sequences = isPlain ? '' : sequencesOf(this.#writer);
			this.#rollBack();
			this.#begin();
			this.#run(recorded);
			const rest = isPlain || sequencesOf(this.#writer) === sequences ? [] : [sequences];
			this.#run(rest);
			this.#staged = id;
			return [...recorded, ...rest];
		} catch (error) {
			this.#rollBack();
			if (!isConstraint(error) && !this.#isFalseDamage(error)) throw error;
			throw unreplicable(
				"changes that break a constraint in another order, or turn a key into an equal one, such as 'a' into 'A'. Split the transaction",
			);
		}
	}

	/** Applies entries in one transaction. Skips those that were made on another state, and so all repeats. */
	async apply(entries: readonly Numbered[]): Promise<void> {
		let index = this.#index;
		const effective: Changes[] = [];
		for (const entry of entries) {
			if (entry.index <= index || entry.changes.base !== index) continue;
			effective.push(entry.changes);
			this.#remember(index, entry.index);
			index = entry.index;
		}
		if (effective.length === 0) return;
		const commit = (missing: readonly Changes[]): void => {
			for (const { steps } of missing) this.#run(steps);
			this.#setIndex.run([BigInt(index)]);
			this.#commit(index);
			for (const changes of effective) this.onChange(changes);
		};
		if (effective[0]?.id === this.#staged) return commit(effective.slice(1));
		await this.local.withWriter(() => {
			this.#begin();
			commit(effective);
		});
	}

	/** Yields the index of one consistent state, then that state as SQL. Writes continue concurrently. */
	async *dump(): AsyncGenerator<number | string> {
		const reader = this.file.openReader?.();
		if (reader === undefined) {
			yield* await this.local.withWriter(() => [this.#index, ...dump(this.#writer)]);
			return;
		}
		try {
			reader.exec('begin');
			yield this.#storedIndex(reader);
			yield* dump(reader);
		} finally {
			reader.close();
		}
	}

	/** Replaces the content by a dump, atomically. */
	restore(statements: AsyncIterable<string> | Iterable<string>): Promise<void> {
		return this.local.withWriter(async () => {
			this.#begin();
			this.#hasPlainSchema = undefined;
			empty(this.#writer);
			for await (const sql of statements) this.#writer.exec(sql);
			guardTables(this.#writer);
			this.#commit(this.#storedIndex());
			this.onChange();
			this.local.purge();
		});
	}

	clear(): Promise<void> {
		return this.restore([appliedTable]);
	}

	#remember(entry: number, successor: number): void {
		this.#successors.set(entry, successor);
		if (this.#successors.size <= replicationLimits.recentStates) return;
		const [oldest = 0] = this.#successors.keys();
		this.#successors.delete(oldest);
	}

	/** SQLite records a change of the key 1 into 1.0 wrongly, and then reports that as damage of the file. */
	#isFalseDamage(error: unknown): boolean {
		if (!isFatal(error) || isDiskFailure(error)) return false;
		return this.#writer.prepare('pragma quick_check(1)').all([])[0]?.quick_check === 'ok';
	}

	/** Whether the open transaction has neither a deferred foreign key to check nor a counter of `autoincrement` to copy. */
	#isPlain(recorded: readonly Step[]): boolean {
		if (recorded.some((step) => typeof step === 'string')) return false;
		this.#hasPlainSchema ??= !hasSequences(this.#writer) && !mayDeferForeignKeys(this.#writer);
		return this.#hasPlainSchema;
	}

	#begin(): void {
		if (!this.#skipsChecks) this.#skipChecks();
		this.#writer.exec('begin immediate');
		this.#skipsChecks = true;
	}

	#skipChecks(): void {
		// Changesets have the rows that cascades changed, so these must not run again.
		enforceForeignKeys(this.#writer, false);
		// The transaction has passed the checks. One that reads the time could fail later, at every member.
		this.#writer.exec('pragma ignore_check_constraints = on');
	}

	#run(steps: readonly Step[]): void {
		for (const step of steps) {
			if (typeof step === 'string') {
				this.#hasPlainSchema = undefined;
				this.#writer.exec(step);
			} else this.#writer.applyChanges(step);
		}
		if (steps.some((step) => typeof step === 'string')) guardTables(this.#writer);
	}

	#commit(index: number): void {
		this.#staged = undefined;
		this.#writer.exec('commit');
		this.#index = index;
	}

	#rollBack(): void {
		this.#staged = undefined;
		if (this.#writer.inTransaction) this.#writer.prepare('rollback').run([]);
	}

	#storedIndex(connection: Pick<ChangesetConnection, 'prepare'> = this.#writer): number {
		return Number(connection.prepare('select entry from flotilla_applied').all([])[0]?.entry);
	}
}
