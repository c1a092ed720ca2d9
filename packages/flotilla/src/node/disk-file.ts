import type { FileHandle } from 'node:fs/promises';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { DiskFile } from '../host/disk.ts';
import { plainBytes } from './bytes.ts';
import { attempt, diskError } from './disk-error.ts';

/** Ends the process. */
export type SyncFailed = (error: FlotillaError) => void;

/**
 * A file that is open for reading and appending.
 *
 * Appends take effect in the order in which they were issued, even without `await`: the thread pool
 * would run them in any order. A sync waits only for earlier appends, so a log can grow while its
 * last batch is being synced.
 *
 * After a failed append, further ones are rejected: they would follow partial data, where no reader
 * looks. After a failed sync the process must end without any response: the operating system
 * reports a failed page once and then treats it as clean, so the next sync would wrongly succeed
 * (Rebello and others, "Can Applications Recover from fsync Failures?", 2020).
 */
export class NodeDiskFile implements DiskFile {
	readonly path: string;
	readonly #handle: FileHandle;
	#lastChange: Promise<unknown> = Promise.resolve();
	#torn: FlotillaError | undefined;
	#closed: Promise<void> | undefined;
	#syncHasFailed = false;
	readonly #syncFailed: SyncFailed;

	constructor(path: string, handle: FileHandle, syncFailed: SyncFailed) {
		this.#syncFailed = syncFailed;
		this.path = path;
		this.#handle = handle;
	}

	async sizeBytes(): Promise<number> {
		this.#assertOpen();
		const measuring = { action: 'read the size of', path: this.path, effect: 'none' } as const;
		return (await attempt(this.#handle.stat(), measuring)).size;
	}

	async read(offset: number, length: number): Promise<Uint8Array> {
		this.#assertOpen();
		// Not from Node's pool: the caller may keep the result, which would keep the whole slab in
		// memory.
		const bytes = Buffer.allocUnsafeSlow(length);
		let filled = 0;
		try {
			while (filled < length) {
				const rest = length - filled;
				const { bytesRead } = await this.#handle.read(bytes, filled, rest, offset + filled);
				if (bytesRead === 0) break;
				filled += bytesRead;
			}
		} catch (error) {
			throw diskError(error, { action: 'read', path: this.path, effect: 'none' });
		}
		return plainBytes(bytes.subarray(0, filled));
	}

	append(bytes: Uint8Array): Promise<void> {
		return this.#change(async () => {
			if (this.#torn !== undefined) throw this.#torn;
			try {
				for (let written = 0; written < bytes.length;) {
					written += (await this.#handle.write(bytes, written)).bytesWritten;
				}
			} catch (error) {
				this.#torn = diskError(error, { action: 'append to', path: this.path });
				throw this.#torn;
			}
		});
	}

	async sync(): Promise<void> {
		this.#assertOpen();
		await this.#lastChange;
		try {
			// Skips metadata that no reader needs, such as the modification time, which saves a write.
			if (!this.#syncHasFailed) await this.#handle.datasync();
		} catch (error) {
			this.#syncHasFailed = true;
			this.#syncFailed(diskError(error, { action: 'sync', path: this.path }));
		}
		if (this.#syncHasFailed) await new Promise(() => {});
	}

	close(): Promise<void> {
		this.#closed ??= this.#close();
		return this.#closed;
	}

	async #close(): Promise<void> {
		await this.#lastChange;
		// Waits for pending reads and syncs.
		await attempt(this.#handle.close(), { action: 'close', path: this.path });
	}

	async #change(change: () => Promise<void>): Promise<void> {
		this.#assertOpen();
		const done = this.#lastChange.then(change);
		this.#lastChange = done.catch(ignore);
		await done;
	}

	#assertOpen(): void {
		if (this.#closed === undefined) return;
		throw new FlotillaError('FLOTILLA_DISK_FAILED', `${this.path} was closed.`, {
			effect: 'none',
			details: { path: this.path },
		});
	}
}

/** The caller of a change gets its error. Later changes only wait for it. */
function ignore(): void {}
