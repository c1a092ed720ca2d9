import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { makeDurable } from '../database/sqlite/durability.ts';
import type {
	ChangesetConnection,
	SqliteConnection,
	SqliteStatement,
	SqliteValue,
} from '../database/sqlite/sqlite-connection.ts';
import type { SqlRow } from '../host/database.ts';
import { codeOf } from '../sql/lexer.ts';
import { isSyntax } from '../sql/tokens.ts';
import { compiledForBinding } from './sqlite-parameters.ts';
import { rawRows, typedRows } from './typed-rows.ts';

/**
 * How long to wait for a process that locks the file without the platform, such as the sqlite3
 * shell.
 */
const BUSY_TIMEOUT_MS = 250;

/** The size to which the write-ahead log is truncated after a large transaction. */
const LOG_SIZE_BYTES = 64 * 1024 * 1024;

/** SQLite's result code. */
const CONSTRAINT = 19;

/** Opens the writing connection, and creates the file if it is missing. */
export function openSqliteWriter(path: string): ChangesetConnection {
	const connection = open(path, false);
	try {
		makeDurable(connection);
		connection.exec(`pragma journal_size_limit = ${LOG_SIZE_BYTES}`);
		// 16 MB instead of 4: a checkpoint syncs twice, and copies a page once however often it has changed.
		connection.exec('pragma wal_autocheckpoint = 4000');
		// Overwrites deleted rows, so that erased personal data does not stay in free space.
		connection.exec('pragma secure_delete = on');
		// Without it, a sync on macOS only reaches the volatile cache of the drive.
		if (process.platform === 'darwin') {
			connection.exec('pragma fullfsync = on; pragma checkpoint_fullfsync = on;');
		}
		const mode = connection.prepare('pragma journal_mode').all([])[0]?.journal_mode;
		// Some file systems do not support it. The reader and the writer would then block each other.
		if (mode !== 'wal' && mode !== 'memory') {
			throw new Error(`SQLite has no write-ahead log for ${path} (journal mode ${mode})`);
		}
		return connection;
	} catch (error) {
		connection.close();
		throw error;
	}
}

/** Opens a read-only connection to an existing file. Creates `-wal` and `-shm` beside it. */
export function openSqliteReader(path: string): SqliteConnection {
	const connection = open(path, true);
	try {
		// After its first read, SQLite counts it as a user of the write-ahead log.
		connection.exec('select 1 from sqlite_schema limit 1');
		return connection;
	} catch (error) {
		connection.close();
		throw error;
	}
}

/**
 * Opens a read-only connection to a file without a log that no process has open. Creates and locks
 * nothing.
 */
export function openUnusedSqliteFile(path: string): SqliteConnection {
	const url = pathToFileURL(path);
	url.searchParams.set('immutable', '1');
	return open(url, true);
}

function open(path: string | URL, readOnly: boolean): ChangesetConnection {
	const database = new DatabaseSync(path, {
		readOnly,
		timeout: BUSY_TIMEOUT_MS,
		enableForeignKeyConstraints: true,
		enableDoubleQuotedStringLiterals: false,
		allowExtension: false,
	});
	// The schema of a damaged or external file must not run functions. LIKE works as in PostgreSQL.
	database.exec(`
		pragma trusted_schema = off;
		pragma temp_store = memory;
		pragma case_sensitive_like = on;
	`);
	return new NodeSqliteConnection(database);
}

/**
 * Adapts a connection of node:sqlite to the platform. Closing it closes the connection of the
 * driver.
 */
export class NodeSqliteConnection implements ChangesetConnection {
	readonly #database: DatabaseSync;

	constructor(database: DatabaseSync) {
		this.#database = database;
	}

	get inTransaction(): boolean {
		return this.#database.isTransaction;
	}

	prepare(sql: string): SqliteStatement {
		const statement = compiledForBinding(this.#database, sql);
		const rest = sql.slice(statement.sourceSQL.length);
		if (!codeOf(rest, 'sqlite').every((token) => isSyntax(token, ';'))) {
			throw new TypeError(`only one statement is allowed here, but more follows: ${rest.trim()}`);
		}
		let typed: ReturnType<typeof typedRows> | undefined;
		return {
			columns: () => statement.columns().map(({ name, type }) => ({ name, type })),
			all: (values, form = 'plain') => {
				if (form === 'plain') return statement.all(...values) as SqlRow[];
				if (form === 'raw') return rawRows(statement, values);
				typed ??= typedRows(statement);
				return typed(values);
			},
			run: (values: readonly SqliteValue[]) => statement.run(...values).changes as number,
		};
	}

	exec(sql: string): void {
		this.#database.exec(sql);
	}

	recordChanges(): () => Uint8Array {
		const session = this.#database.createSession();
		return () => {
			try {
				// Unlike a full changeset it lacks old values: deleting is cheap, and repeats no erased data.
				return session.patchset();
			} finally {
				session.close();
			}
		};
	}

	applyChanges(changes: Uint8Array): void {
		if (this.#database.applyChangeset(changes)) return;
		throw Object.assign(new Error('recorded changes do not fit the rows'), { errcode: CONSTRAINT });
	}

	close(): void {
		this.#database.close();
	}
}
