import {
	closeSync,
	existsSync,
	openSync,
	readFileSync,
	readSync,
	rmSync,
	statSync,
	writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import type { SqliteConnection } from '../database/sqlite/sqlite-connection.ts';
import {
	type EmbeddedDatabases,
	SqliteDatabase,
	type SqliteFile,
} from '../database/sqlite/sqlite-database.ts';
import { sqliteError } from '../database/sqlite/sqlite-errors.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import type { Database, OpenDatabaseOptions } from '../host/database.ts';
import type { DiskLock } from '../host/disk.ts';
import type { RandomSource } from '../host/random.ts';
import { defaultLimits } from '../limits.ts';
import { lockFile } from './disk-lock.ts';
import { endOfTurn } from './end-of-turn.ts';
import { makeDirectoryDurably } from './make-directory.ts';
import { openSqliteReader, openSqliteWriter, openUnusedSqliteFile } from './sqlite-connection.ts';

/**
 * Larger files are not checked completely before they are opened: reading this much takes about
 * half a second.
 */
const CHECKED_BYTES_MAX = 256 * 1024 * 1024;

/** The time between two looks at the paths of an open database. */
const POLL_INTERVAL_MS = 250;

/**
 * SQLite files, one for each service: `DIRECTORY/NAME.sqlite`, with `-wal` and `-shm` beside it while
 * it is open, and `NAME.lock`, which keeps other processes out.
 *
 * No other code in this process may open these files, not even to read: on POSIX systems, closing
 * any descriptor of a file drops all locks that the process has on it.
 */
export class NodeDatabases implements EmbeddedDatabases {
	readonly #clock: Clock;
	readonly #random: RandomSource;
	readonly #diskFailed: (error: FlotillaError) => void;

	/** @param diskFailed Ends the process. */
	constructor(clock: Clock, random: RandomSource, diskFailed: (error: FlotillaError) => void) {
		this.#diskFailed = diskFailed;
		this.#clock = clock;
		this.#random = random;
	}

	async check(
		name: string,
		{ directory, exists }: { readonly directory: string; readonly exists: boolean },
	): Promise<void> {
		const path = pathOf(name, directory);
		const lockPath = join(directory, `${name}.lock`);
		// The check rewrites the index of the log, which would harm a process that has the database open.
		const lock = existsSync(lockPath) ? await lockDatabase(lockPath, path) : undefined;
		try {
			if (exists && (statSync(path, { throwIfNoEntry: false })?.size ?? 0) === 0) {
				throw corrupt(path, 'it has been made, but is missing or empty now');
			}
			checkFile(path);
		} catch (error) {
			throw openingError(path, error);
		} finally {
			await lock?.release();
		}
	}

	/**
	 * Also rejects with `FLOTILLA_DATABASE_IN_USE`, when another process or this one has the database
	 * open.
	 */
	async open(name: string, options: OpenDatabaseOptions): Promise<Database> {
		return this.#open(name, options, (file) => new SqliteDatabase(file));
	}

	openFile(name: string, options: OpenDatabaseOptions): Promise<SqliteFile> {
		return this.#open(name, options, (file) => file);
	}

	async #open<T>(
		name: string,
		options: OpenDatabaseOptions,
		use: (file: SqliteFile) => T,
	): Promise<T> {
		const path = pathOf(name, options.directory);
		const { rerunShare = 0, limits = defaultLimits } = options;
		const undo: (() => void)[] = [];
		try {
			await makeDirectoryDurably(options.directory);
			const lock = await lockDatabase(join(options.directory, `${name}.lock`), path);
			undo.push(() => void lock.release());
			checkFile(path);
			makePrivateFile(path);
			const writer = openSqliteWriter(path);
			undo.push(() => writer.close());
			const reader = openSqliteReader(path);
			undo.push(() => reader.close());
			return use({
				name,
				clock: this.#clock,
				endOfTurn,
				writer,
				reader,
				openReader: () => openSqliteReader(path),
				lost: watchFiles([resolve(path), resolve(`${path}-wal`)]),
				diskFailed: this.#diskFailed,
				queuedMax: limits.queuedTransactions,
				groupCommit: options.declaration?.groupCommit,
				...(rerunShare > 0 && { rerun: () => this.#random.next() < rerunShare }),
				afterClose: () => void lock.release(),
			});
		} catch (error) {
			for (const close of undo.reverse()) close();
			throw openingError(path, error);
		}
	}
}

function pathOf(name: string, directory: string): string {
	if (/^[a-z0-9-]+$/.test(name)) return join(directory, `${name}.sqlite`);
	throw new TypeError(`a database is named with a-z, 0-9 and -, unlike ${name}`);
}

/** SQLite keeps writing to a deleted file, and all those commits vanish with the process. */
function watchFiles(paths: readonly string[]): () => FlotillaError | undefined {
	const opened = paths.map(inodeOf);
	let checkedMs = performance.now();
	let lost: string | undefined;
	return () => {
		if (performance.now() - checkedMs >= POLL_INTERVAL_MS) {
			checkedMs = performance.now();
			lost = paths.find((path, index) => inodeOf(path) !== opened[index]);
		}
		if (lost === undefined) return undefined;
		const message = `${lost} was deleted or replaced while in use, so this process writes no more. Stop it with SIGTERM, and restore the data directory unless only the -wal file is gone.`;
		return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message);
	};
}

function inodeOf(path: string): number | undefined {
	try {
		return statSync(path).ino;
	} catch {
		return undefined;
	}
}

/**
 * Creates a file that only this user can access. SQLite gives its other files the same permissions.
 */
function makePrivateFile(path: string): void {
	closeSync(openSync(path, 'a', 0o600));
}

/** Locks a file beside the database. The database itself cannot be the lock: that would keep out our own reader. */
async function lockDatabase(lockPath: string, path: string): Promise<DiskLock> {
	try {
		return await lockFile(lockPath);
	} catch (error) {
		if (!isFlotillaError(error, 'FLOTILLA_LOCKED')) throw error;
		const message = `${path} is open in another process; ${lockPath} is locked.`;
		throw new FlotillaError('FLOTILLA_DATABASE_IN_USE', message, {
			details: { path },
			cause: error,
		});
	}
}

/** Checks a file for damage before anything is written, because writing could make it worse. */
function checkFile(path: string): void {
	const sizeBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
	const logBytes = statSync(`${path}-wal`, { throwIfNoEntry: false })?.size ?? 0;
	if (sizeBytes === 0) {
		// SQLite would treat the file as new, and delete the log with all its data.
		if (logBytes > 0) throw corrupt(path, 'it is empty or missing, but has a write-ahead log');
		return;
	}
	// The process crashed while it created the file. The journal must be rolled back before the file
	// can be read.
	if (existsSync(`${path}-journal`)) return;
	const header = readHeader(path);
	if (!header.subarray(0, 16).equals(Buffer.from('SQLite format 3\0'))) {
		throw corrupt(path, 'it is not a SQLite database');
	}
	const pageBytes = header.readUInt16BE(16) === 1 ? 65_536 : header.readUInt16BE(16);
	const pages = header.readUInt32BE(28);
	// The page count in the header is valid if both change counters agree.
	const counted = header.readUInt32BE(24) === header.readUInt32BE(92);
	// Without a log, the file must have all pages that its header counts.
	if (logBytes === 0 && counted && sizeBytes < pages * pageBytes) {
		throw corrupt(path, `it was cut off: ${sizeBytes} of ${pages * pageBytes} bytes are left`);
	}
	if (sizeBytes <= CHECKED_BYTES_MAX) checkPages(path, logBytes > 0);
}

/** Reads all pages on a read-only connection, which changes neither the file nor its log. */
function checkPages(path: string, hasLog: boolean): void {
	const index = hasLog ? keptIndex(`${path}-shm`) : undefined;
	let connection: SqliteConnection | undefined;
	try {
		connection = hasLog ? openSqliteReader(path) : openUnusedSqliteFile(path);
		const [row] = connection.prepare('pragma quick_check(1)').all([]);
		if (row?.quick_check !== 'ok') throw corrupt(path, `${row?.quick_check}`);
	} finally {
		connection?.close();
		index?.restore();
	}
}

/**
 * Keeps the index of the log unchanged. Reading the log creates a new index, but a mere check must
 * leave no trace.
 */
function keptIndex(path: string): { restore(): void } {
	const bytes = existsSync(path) ? readFileSync(path) : undefined;
	return {
		restore: () =>
			bytes === undefined ? rmSync(path, { force: true }) : writeFileSync(path, bytes),
	};
}

function readHeader(path: string): Buffer {
	const header = Buffer.alloc(100);
	const descriptor = openSync(path, 'r');
	try {
		readSync(descriptor, header, 0, header.length, 0);
		return header;
	} finally {
		closeSync(descriptor);
	}
}

function corrupt(path: string, reason: string, cause?: unknown): FlotillaError {
	const line = reason.replaceAll(/\s+/g, ' ');
	return new FlotillaError('FLOTILLA_DATABASE_CORRUPT', `${path} is damaged: ${line}.`, {
		details: { path, reason },
		...(cause !== undefined && { cause }),
	});
}

function openingError(path: string, error: unknown): FlotillaError {
	if (isFlotillaError(error)) return error;
	const reason = (error as Error).message;
	if (sqliteError(path, error).code === 'FLOTILLA_DATABASE_CORRUPT') {
		return corrupt(path, reason, error);
	}
	return new FlotillaError(
		'FLOTILLA_DATABASE_UNAVAILABLE',
		`${path} cannot be opened: ${reason}.`,
		{
			details: { path },
			cause: error,
		},
	);
}
