import { DatabaseSync, type StatementSync } from 'node:sqlite';
import type { RandomSource, SqlRow } from 'flotilla/engine';
import {
	type ChangesetConnection,
	NodeSqliteConnection,
	type SqliteValue,
} from 'flotilla/internal';
import { beginsWith, codeOf, hasPhrase } from 'flotilla/internal/sql';
import { type Entry, LoggedConnection, onlyReads } from './logged-connection.ts';
import { memoizedBySql } from './parsed-sql.ts';
import { QueryCache } from './query-cache.ts';
import { schemaOf } from './sqlite-schema.ts';
import type { TableUses } from './table-uses.ts';
import { replaceImpureFunctions, type Surroundings } from './virtual-functions.ts';

/**
 * The synced state of a disk, and the changes that an operating system would still have to write.
 */
interface Disk {
	readonly image: Uint8Array;
	/** Commits after the state of the image. */
	readonly commits: (readonly Entry[])[];
}

/**
 * The number of unsynced commits after which a checkpoint copies the log into the file and syncs
 * it.
 */
const CHECKPOINT_COMMITS = 200;

/** Without one of these words, a statement that begins with `with` cannot write. */
const isQuery = memoizedBySql((sql) => {
	const tokens = codeOf(sql, 'sqlite');
	return onlyReads(sql) || (beginsWith(tokens, 'with') && !hasPhrase(tokens, 'into|update|delete'));
});

/**
 * A SQLite database in memory with simulated time and randomness, for one connection at a time. It
 * outlives its connections. After a power loss, its state depends on `pragma synchronous`: with
 * `full` every commit survives, otherwise only some of the first commits since the last checkpoint
 * may.
 *
 * Both a power loss and a read of the committed state repeat the log of statements. SQLite is
 * deterministic, so the result is the same.
 */
export class SimulatedSqlite {
	readonly #surroundings: Surroundings;
	#database: DatabaseSync;
	#disk: Disk | undefined;
	#connection: LoggedConnection | undefined;
	#replayed: { readonly entry: Entry; next: number } | undefined;
	/** The statements of `rows`, which invariants repeat after every commit. */
	readonly #prepared = new Map<string, StatementSync>();
	#results: QueryCache;
	readonly #listeners: (() => void)[] = [];
	#impureCalls = 0;

	/** @param image The initial content, from `serialize`. */
	constructor(surroundings: Surroundings, image?: Uint8Array) {
		this.#surroundings = surroundings;
		this.#database = image === undefined ? this.#open() : this.#deserialize(image);
		this.#results = new QueryCache(this.#database);
	}

	/** How often SQL has read the time or drawn a random number. */
	get impureCalls(): number {
		return this.#impureCalls;
	}

	/** Copies the content, with the writes of an open transaction. */
	serialize(): Uint8Array {
		return this.#database.serialize();
	}

	/** Replaces the content by an image. Call it without a connection. */
	returnTo(image: Uint8Array): void {
		this.#database.close();
		this.#database = this.#deserialize(image);
		this.#prepared.clear();
		this.#results = new QueryCache(this.#database);
		this.#disk = undefined;
	}

	/** Replaces the content by an image with the same schema. The connection stays open, and no listener is called. */
	replace(image: Uint8Array): void {
		this.returnTo(image);
		this.#connection?.moveTo(this.#database);
	}

	/**
	 * Opens a connection. Ends the previous one as a crash of its process would.
	 *
	 * @param rewrite Returns a statement with the same meaning, which is compiled instead.
	 */
	connect(rewrite = (sql: string): string => sql): ChangesetConnection {
		this.disconnect();
		// These settings belong to the connection. Start with the defaults.
		this.#database.exec('pragma synchronous = full; pragma foreign_keys = on');
		this.#connection = new LoggedConnection({
			database: this.#database,
			rewrite,
			wallMs: () => this.#surroundings.wallMs(),
			replay: (entries) => this.#replay(this.#database, entries),
			beforeUnsynced: () => {
				this.#disk ??= { image: this.serialize(), commits: [] };
			},
			committed: (entries, isSynced) => this.#committed(entries, isSynced),
		});
		return this.#connection;
	}

	/** Ends the connection and rolls back its open transaction. Committed data stays. */
	disconnect(): void {
		this.#connection?.close();
		this.#connection = undefined;
	}

	/**
	 * Like `disconnect`, but also loses all commits from some unsynced one on. @returns The number of
	 * lost commits.
	 */
	losePower(random: Pick<RandomSource, 'next'>): number {
		this.disconnect();
		if (this.#disk === undefined) return 0;
		const { image, commits } = this.#disk;
		const kept = Math.floor(random.next() * (commits.length + 1));
		this.returnTo(image);
		for (const entries of commits.slice(0, kept)) this.#replay(this.#database, entries);
		return commits.length - kept;
	}

	/**
	 * Reads the last committed state, regardless of an open transaction. Integers must be within
	 * 2^53.
	 */
	rows(sql: string, values: readonly SqliteValue[] = []): readonly SqlRow[] {
		const known = this.#results.get(sql, values);
		if (known !== undefined) return known;
		const read = () => this.#read(sql, values);
		return this.#connection === undefined ? read() : this.#connection.withoutOpenWrites(read);
	}

	/** Like `rows`, for a query of the simulator itself whose result is not worth keeping. An integer beyond 2^53 is a `bigint`. */
	committedRows(sql: string): readonly SqlRow[] {
		const prepare = () => this.#database.prepare(sql, { readBigInts: true });
		const read = (): readonly SqlRow[] => {
			// The query of a check may have the same text.
			const rows = this.#prepared.getOrInsertComputed(`exact ${sql}`, prepare).all();
			for (const row of rows)
				for (const [name, value] of Object.entries(row))
					if (typeof value === 'bigint' && Number.isSafeInteger(Number(value)))
						row[name] = Number(value);
			return rows;
		};
		return this.#connection === undefined ? read() : this.#connection.withoutOpenWrites(read);
	}

	/** Says what a statement would read and write; `undefined` if SQLite cannot compile it. */
	usesOf(sql: string): TableUses | undefined {
		return schemaOf(this.#database).usesOf(sql);
	}

	#read(sql: string, values: readonly SqliteValue[]): readonly SqlRow[] {
		const prepare = () => this.#prepared.getOrInsertComputed(sql, () => this.#prepareOne(sql));
		const select = (): SqlRow[] => prepare().all(...values) as SqlRow[];
		if (!isQuery(sql)) return this.#withoutWriting(select);
		const { impureCalls } = this;
		const rows = select();
		if (this.impureCalls === impureCalls) this.#results.set(sql, values, rows);
		return rows;
	}

	/** SQLite ignores all statements but the first. A connection of the platform rejects them. */
	#prepareOne(sql: string): StatementSync {
		new NodeSqliteConnection(this.#database).prepare(sql);
		return this.#database.prepare(sql);
	}

	/** Makes SQLite compile all statements again, also those of the processes. */
	#withoutWriting<R>(work: () => R): R {
		this.#database.exec('pragma query_only = on');
		try {
			return work();
		} finally {
			this.#database.exec('pragma query_only = off');
		}
	}

	/** Calls `listener` directly after every commit with writes. It must not throw. */
	onCommit(listener: () => void): void {
		this.#listeners.push(listener);
	}

	/** Frees the memory. */
	close(): void {
		this.disconnect();
		this.#sync();
		this.#database.close();
	}

	#committed(entries: readonly Entry[], isSynced: boolean): void {
		this.#results.invalidate(entries);
		this.#disk?.commits.push(entries);
		if (isSynced || this.#disk?.commits.length === CHECKPOINT_COMMITS) this.#sync();
		for (const listener of this.#listeners) listener();
	}

	/** Makes all commits durable. The next unsynced transaction takes a new image. */
	#sync(): void {
		this.#disk = undefined;
	}

	#deserialize(image: Uint8Array): DatabaseSync {
		const database = this.#open();
		database.deserialize(image);
		// Otherwise each transaction would lock the image like a file.
		database.exec('pragma locking_mode = exclusive');
		return database;
	}

	#open(): DatabaseSync {
		const database = new DatabaseSync(':memory:', {
			enableForeignKeyConstraints: true,
			enableDoubleQuotedStringLiterals: false,
			allowExtension: false,
		});
		// As on the real host, except that schemas may use the replaced functions.
		database.exec('pragma temp_store = memory; pragma case_sensitive_like = on');
		replaceImpureFunctions(database, {
			wallMs: () => this.#wallMs(),
			uint32: () => this.#draw(),
		});
		return database;
	}

	#wallMs(): number {
		this.#impureCalls++;
		return this.#replayed?.entry.wallMs ?? this.#surroundings.wallMs();
	}

	#draw(): number {
		this.#impureCalls++;
		if (this.#replayed !== undefined) {
			return this.#replayed.entry.drawn[this.#replayed.next++] as number;
		}
		const drawn = this.#surroundings.uint32();
		this.#connection?.running?.drawn.push(drawn);
		return drawn;
	}

	/** Repeats statements. One that failed before fails again, with the same effect. */
	#replay(database: DatabaseSync, entries: readonly Entry[]): void {
		for (const entry of entries) {
			this.#replayed = { entry, next: 0 };
			try {
				if (!database.isTransaction)
					database.exec(`pragma foreign_keys = ${entry.checksForeignKeys}`);
				if (entry.changes !== undefined) database.applyChangeset(entry.changes);
				else if (entry.values === undefined) database.exec(entry.sql);
				else database.prepare(entry.sql).all(...entry.values);
			} catch {
				// The statement failed the first time, too.
			} finally {
				this.#replayed = undefined;
			}
		}
	}
}
