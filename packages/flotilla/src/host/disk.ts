/**
 * Files. Data is durable only after `sync` has resolved, and a new or renamed file only after
 * `syncDirectory` has. Paths are absolute and in the form of the operating system.
 *
 * Failures reject with `FLOTILLA_DISK_FAILED`, `FLOTILLA_DISK_FULL` or `FLOTILLA_DISK_DENIED`. A
 * failed `append` may leave partial data at the end of the file, so further ones are rejected. A
 * failed `sync` of a file ends the process and never settles: written data may be lost, and no
 * later sync would report it.
 */
export interface Disk {
	/** Opens a file for reading and appending. With `create`, creates a missing one. */
	open(path: string, options?: OpenOptions): Promise<DiskFile>;
	/** Replaces `to` atomically. */
	rename(from: string, to: string): Promise<void>;
	/** Removes a file. Does nothing if it is missing. */
	remove(path: string): Promise<void>;
	/** Creates the directory and its parents durably, accessible only to this user. */
	makeDirectory(path: string): Promise<void>;
	/**
	 * Removes the access of other users from a directory that is empty or contains the file `known`.
	 * Rejects with `FLOTILLA_DISK_DENIED` if that is impossible, or if the directory has other uses.
	 */
	protectDirectory(path: string, known: string): Promise<void>;
	/** Returns the sorted names in a directory; `undefined` if it does not exist. */
	list(path: string): Promise<readonly string[] | undefined>;
	/** Identifies a file on its volume. Writes and renames keep the id; a copy has another one. */
	fileId(path: string): Promise<string>;
	/** Makes created, renamed and removed names in the directory durable. */
	syncDirectory(path: string): Promise<void>;
	/**
	 * Takes an exclusive lock of the operating system on `path`, and creates the file if it is
	 * missing. The lock ends with this process, even if it is killed. Rejects with `FLOTILLA_LOCKED`
	 * if another process has it. No other code in this process may open the file: POSIX drops the
	 * lock when any handle of the file is closed.
	 */
	lock(path: string): Promise<DiskLock>;
}

export interface OpenOptions {
	readonly create?: boolean;
	/** The permissions of a new file, such as 0o600. Default: 0o644. */
	readonly mode?: number;
}

export interface DiskFile {
	readonly path: string;
	sizeBytes(): Promise<number>;
	/** Reads up to `length` bytes from `offset`; fewer only at the end of the file. */
	read(offset: number, length: number): Promise<Uint8Array>;
	/** Appends bytes. A crash may lose them, or a part of them, until `sync` has resolved. */
	append(bytes: Uint8Array): Promise<void>;
	sync(): Promise<void>;
	close(): Promise<void>;
}

export interface DiskLock {
	release(): Promise<void>;
}
