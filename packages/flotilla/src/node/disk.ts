import { constants, open, readdir, rename, stat, unlink } from 'node:fs/promises';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Disk, DiskFile, DiskLock, OpenOptions } from '../host/disk.ts';
import { attempt, diskError } from './disk-error.ts';
import { NodeDiskFile, type SyncFailed } from './disk-file.ts';
import { lockFile } from './disk-lock.ts';
import { makeDirectoryDurably, syncDirectory } from './make-directory.ts';
import { protectDirectory } from './protect-directory.ts';

/** The file system of the operating system. */
export class NodeDisk implements Disk {
	readonly #syncFailed: SyncFailed;

	constructor(syncFailed: SyncFailed) {
		this.#syncFailed = syncFailed;
	}

	async open(path: string, { create = false, mode = 0o644 }: OpenOptions = {}): Promise<DiskFile> {
		const flags = constants.O_RDWR | constants.O_APPEND | (create ? constants.O_CREAT : 0);
		const handle = await attempt(open(path, flags, mode), { action: 'open', path, effect: 'none' });
		return new NodeDiskFile(path, handle, this.#syncFailed);
	}

	rename(from: string, to: string): Promise<void> {
		return attempt(rename(from, to), { action: `rename to ${to}`, path: from });
	}

	async remove(path: string): Promise<void> {
		try {
			await unlink(path);
		} catch (error) {
			if (!isMissing(error)) throw diskError(error, { action: 'remove', path });
		}
	}

	makeDirectory(path: string): Promise<void> {
		return attempt(makeDirectoryDurably(path), {
			action: 'create the directory',
			path,
			effect: 'none',
		});
	}

	async protectDirectory(path: string, known: string): Promise<void> {
		const protecting = { action: 'protect the directory', path, effect: 'none' } as const;
		const reason = await attempt(protectDirectory(path, known), protecting);
		if (reason === undefined) return;
		const message = `The data would not be safe in ${path}: ${reason}. Choose a directory that only this user can access.`;
		throw new FlotillaError('FLOTILLA_DISK_DENIED', message, { effect: 'none', details: { path } });
	}

	async list(path: string): Promise<readonly string[] | undefined> {
		try {
			return (await readdir(path)).sort();
		} catch (error) {
			if (isMissing(error)) return undefined;
			throw diskError(error, { action: 'list', path, effect: 'none' });
		}
	}

	async fileId(path: string): Promise<string> {
		const inspecting = { action: 'inspect', path, effect: 'none' } as const;
		const { ino, birthtimeNs } = await attempt(stat(path, { bigint: true }), inspecting);
		// File systems reuse inodes at once. The number of the device may change at a reboot.
		return `${ino}-${birthtimeNs}`;
	}

	syncDirectory(path: string): Promise<void> {
		return attempt(syncDirectory(path), { action: 'sync', path });
	}

	lock(path: string): Promise<DiskLock> {
		return lockFile(path);
	}
}

function isMissing(error: unknown): boolean {
	return (error as NodeJS.ErrnoException).code === 'ENOENT';
}
