import { chmodSync, closeSync, openSync, statSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { DiskLock } from '../host/disk.ts';
import { diskError } from './disk-error.ts';

/** Primary result codes of SQLite, which are the low byte of the extended ones. */
const sqliteBusy = 5;
const sqliteReadOnly = 8;
const sqliteCannotOpen = 14;

/** Keeps the connections of held locks, because garbage collection would release a lock. */
const held = new Set<DatabaseSync>();

/**
 * Takes a lock that ends with the process, even after a crash. Node.js has no function for that,
 * but SQLite has: the file is an empty database with a transaction that never ends and never
 * writes, so the file stays empty and no other files appear.
 *
 * No other code may open the file: on POSIX systems, closing any descriptor of it drops all locks
 * that the process has on it. It stays after the release, because removing it would let two
 * processes lock two files of the same name.
 */
export async function lockFile(path: string): Promise<DiskLock> {
	let database: DatabaseSync | undefined;
	try {
		makePrivate(path);
		database = new DatabaseSync(path, { timeout: 0 });
		database.exec('pragma journal_mode = memory; pragma locking_mode = exclusive; begin exclusive');
	} catch (error) {
		if (database?.isOpen) database.close();
		throw await lockError(error, path);
	}
	held.add(database);
	return {
		release: async () => {
			if (held.delete(database)) database.close();
		},
	};
}

/** Any user with read access could lock the file. Never opens an existing file: see above. */
function makePrivate(path: string): void {
	try {
		closeSync(openSync(path, 'wx', 0o600));
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
		if ((statSync(path).mode & 0o077) !== 0) chmodSync(path, 0o600);
	}
}

async function lockError(error: unknown, path: string): Promise<FlotillaError> {
	const code = ((error as { readonly errcode?: number }).errcode ?? 0) & 0xff;
	if (code === sqliteBusy) {
		return new FlotillaError('FLOTILLA_LOCKED', `${path} is locked by another process.`, {
			details: { path },
			cause: error,
		});
	}
	const attempt = { action: 'lock', path, effect: 'none' } as const;
	if (code !== sqliteCannotOpen && code !== sqliteReadOnly) return diskError(error, attempt);
	// SQLite does not give the reason. The operating system does, and asking for access opens
	// nothing.
	try {
		await access(dirname(path), constants.W_OK);
		await access(path, constants.W_OK);
	} catch (reason) {
		return diskError(reason, attempt);
	}
	return diskError(error, attempt);
}
