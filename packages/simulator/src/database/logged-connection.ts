import type { DatabaseSync } from 'node:sqlite';
import {
	type ChangesetConnection,
	NodeSqliteConnection,
	type SqliteStatement,
	type SqliteValue,
} from 'flotilla/internal';
import { codeOf, firstWordOf, splitScript } from 'flotilla/internal/sql';
import { memoizedBySql } from './parsed-sql.ts';

/** The settings of `pragma synchronous` from which on a COMMIT syncs the write-ahead log. */
const FULL = 2;

/**
 * An executed statement with everything that it got from its environment, so that it can be
 * repeated.
 */
export interface Entry {
	readonly sql: string;
	/** `undefined` for a script, which has no parameters. */
	readonly values: readonly SqliteValue[] | undefined;
	/** Recorded changes, which were applied in the place of a statement. */
	readonly changes?: Uint8Array | undefined;
	readonly checksForeignKeys: boolean;
	readonly kind: Kind;
	readonly wallMs: number;
	readonly drawn: number[];
}

export interface LoggedConnectionOptions {
	readonly database: DatabaseSync;
	readonly rewrite: (sql: string) => string;
	readonly wallMs: () => number;
	readonly replay: (entries: readonly Entry[]) => void;
	/** Called before a transaction or single statement that will not be synced. */
	readonly beforeUnsynced: () => void;
	readonly committed: (entries: readonly Entry[], isSynced: boolean) => void;
}

/** A connection that records the statements of its open transaction, and reports commits. */
export class LoggedConnection implements ChangesetConnection {
	readonly #options: LoggedConnectionOptions;
	#inner: NodeSqliteConnection;
	#open: Entry[] = [];
	#isSynced = true;
	#checksForeignKeys = true;
	#endRecording: (() => Uint8Array) | undefined;
	#isClosed = false;
	/** The running statement. */
	running: Entry | undefined;

	constructor(options: LoggedConnectionOptions) {
		this.#options = options;
		this.#inner = new NodeSqliteConnection(options.database);
	}

	get inTransaction(): boolean {
		return this.#inner.inTransaction;
	}

	prepare(sql: string): SqliteStatement {
		this.#assertOpen();
		const text = this.#options.rewrite(sql);
		let owner = this.#inner;
		let compiled = owner.prepare(text);
		const statement = (): SqliteStatement => {
			if (owner !== this.#inner) [owner, compiled] = [this.#inner, this.#inner.prepare(text)];
			return compiled;
		};
		const kind = kindOf(firstWord(sql));
		const isQuery = onlyReads(sql);
		const perform = <R>(values: readonly SqliteValue[], run: () => R): R => {
			this.#assertOpen();
			if (isQuery) return run();
			return kind === 'reads' ? this.#unlogged(sql, run) : this.#logged({ sql, values, kind }, run);
		};
		return {
			columns: () => statement().columns(),
			all: (values, form) => perform(values, () => statement().all(values, form)),
			run: (values) => perform(values, () => statement().run(values)),
		};
	}

	exec(sql: string): void {
		const kind = kindOfScript(sql);
		if (kind === 'reads') this.#unlogged(sql, () => this.#inner.exec(sql));
		else this.#logged({ sql, values: undefined, kind }, () => this.#inner.exec(sql));
	}

	recordChanges(): () => Uint8Array {
		this.#assertOpen();
		const end = this.#inner.recordChanges();
		this.#endRecording = end;
		return () => {
			this.#endRecording = undefined;
			return end();
		};
	}

	applyChanges(changes: Uint8Array): void {
		const entry = { sql: '', values: [], kind: 'writes', changes } as const;
		this.#logged(entry, () => this.#inner.applyChanges(changes));
	}

	/** Rolls back an open transaction. The database stays unchanged. */
	close(): void {
		if (!this.#isClosed) this.#endRecording?.();
		if (!this.#isClosed && this.inTransaction) this.#inner.exec('rollback');
		this.#isClosed = true;
	}

	/** Continues on a database with the same schema, and repeats the open transaction there. */
	moveTo(database: DatabaseSync): void {
		this.#inner = new NodeSqliteConnection(database);
		this.#options.replay(this.#open);
	}

	/** Undoes the open transaction, calls `read`, and repeats the transaction. */
	withoutOpenWrites<R>(read: () => R): R {
		const open = this.#open;
		if (!this.inTransaction || !open.some(({ kind }) => kind === 'writes')) return read();
		this.#inner.exec('rollback');
		try {
			return read();
		} finally {
			this.#options.replay(open);
		}
	}

	#unlogged<R>(sql: string, run: () => R): R {
		this.#assertOpen();
		const result = run();
		if (namesSynchronous(sql)) this.#isSynced = this.#synchronous() >= FULL;
		if (sql.startsWith('pragma foreign_keys =')) this.#checksForeignKeys = sql.endsWith('on');
		return result;
	}

	#logged<R>(
		{ sql, values, kind, changes }: Pick<Entry, 'sql' | 'values' | 'kind' | 'changes'>,
		run: () => R,
	): R {
		this.#assertOpen();
		if (!this.inTransaction) {
			this.#open = [];
			if (!this.#isSynced) this.#options.beforeUnsynced();
		}
		const entry: Entry = {
			sql,
			values,
			changes,
			kind,
			checksForeignKeys: this.#checksForeignKeys,
			wallMs: this.#options.wallMs(),
			drawn: [],
		};
		this.#open.push(entry);
		this.running = entry;
		let succeeded = false;
		try {
			const result = run();
			succeeded = true;
			return result;
		} finally {
			this.running = undefined;
			if (!this.inTransaction) this.#ended(entry, succeeded);
		}
	}

	/** Updates the record after a statement without an open transaction. */
	#ended({ sql, values }: Entry, succeeded: boolean): void {
		const entries = this.#open;
		this.#open = [];
		// A failed script may have committed before. If it had not, the log shows that, too.
		const isRejected = values !== undefined && (!succeeded || isRollback(sql));
		if (isRejected || !entries.some(({ kind }) => kind === 'writes')) return;
		this.#options.committed(entries, this.#isSynced);
	}

	#synchronous(): number {
		const [row] = this.#inner.prepare('pragma synchronous').all([]);
		return row?.synchronous as number;
	}

	#assertOpen(): void {
		if (this.#isClosed) throw new TypeError('the connection has been closed');
	}
}

/** Whether a statement may write, or only structures the transaction, such as a savepoint. */
type Kind = 'reads' | 'writes' | 'structures';

function kindOf(word: string): Kind {
	if (reading.has(word)) return 'reads';
	return structuring.has(word) ? 'structures' : 'writes';
}

const kindOfScript = memoizedBySql((script): Kind => {
	const kinds = splitScript(script, 'sqlite').map(({ tokens }) => kindOf(firstWordOf(tokens)));
	return (['writes', 'structures'] as const).find((one) => kinds.includes(one)) ?? 'reads';
});

const namesSynchronous = memoizedBySql((sql) =>
	codeOf(sql, 'sqlite').some(({ value }) => value.toLowerCase() === 'synchronous'),
);

/** Most transactions end with `commit`, which needs no search for the first word. */
function isRollback(sql: string): boolean {
	return sql !== 'commit' && firstWord(sql) === 'rollback';
}

/** Whether a statement certainly does not write. */
export function onlyReads(sql: string): boolean {
	const word = firstWord(sql);
	return word === 'select' || word === 'values';
}

/** Whether a write certainly leaves the schema and the settings as they are. */
export function changesOnlyRows({ sql, values, changes }: Entry): boolean {
	return changes !== undefined || (values !== undefined && writingRows.has(firstWord(sql)));
}

const writingRows: ReadonlySet<string> = new Set(['insert', 'replace', 'update', 'delete', 'with']);

const reading: ReadonlySet<string> = new Set(['', 'select', 'values', 'explain', 'pragma']);

const structuring: ReadonlySet<string> = new Set([
	'begin',
	'commit',
	'end',
	'rollback',
	'savepoint',
	'release',
]);

const firstWord = memoizedBySql((sql) => firstWordOf(codeOf(sql, 'sqlite')));
