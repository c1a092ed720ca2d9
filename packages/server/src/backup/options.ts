import { FlotillaError } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import type { RunOptions } from 'flotilla/run';

/** The location of an app's data, as for `run()`, and the observers of a copy. */
export interface CopyOptions {
	/** The data directory of the app. */
	readonly dataDir: string;
	/** A database server. Default: the embedded databases in the directory. */
	readonly databases?: Databases | undefined;
	/** The further servers of sharded services. */
	readonly shards?: RunOptions['shards'] | undefined;
	/** For replicated databases, instead of `databases`: the data directories of the members on this machine. */
	readonly memberDirs?: readonly string[] | undefined;
	readonly signal?: AbortSignal | undefined;
	readonly onProgress?: ((progress: CopyProgress) => void) | undefined;
}

/** The source of a backup. */
export interface BackUpOptions extends CopyOptions {
	/** Whether a member without a majority is read as it is, with a warning. Default: the backup fails. */
	readonly allowStale?: boolean | undefined;
}

/** The state of a copy. */
export interface CopyProgress {
	readonly phase: 'backing up' | 'verifying' | 'restoring';
	/** The finished part of that phase, 0 to 1. */
	readonly share: number;
}

/** The content of a snapshot. */
export interface CopyResult {
	/** The moment that it shows, in ISO 8601. */
	readonly takenAt: string;
	readonly rows: number;
	/** The longest time for which the backup has held back the writes of the app. */
	readonly lockedMs: number;
	/** Sentences about data of the app that it lacks. */
	readonly warnings: readonly string[];
}

export function fail(message: string, cause?: unknown): never {
	throw new FlotillaError('FLOTILLA_BACKUP_FAILED', message, { cause });
}

export function checkLocation({ databases, memberDirs }: CopyOptions): void {
	if (databases && memberDirs) throw new TypeError("Give either 'databases' or 'memberDirs'.");
}
