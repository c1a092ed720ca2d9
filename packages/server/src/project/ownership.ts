import { existsSync, type Stats, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';

/** Permission bits. */
const groupMayWrite = 0o020;
const othersMayWrite = 0o002;

/**
 * Whether only this user and the administrator can write to a file or directory. `false` if it cannot
 * be read.
 */
export function isOwn(path: string): boolean {
	// Windows has no permission bits.
	if (process.getuid === undefined) return true;
	const found = statSync(path, { throwIfNoEntry: false });
	return found !== undefined && isOwned(found);
}

/**
 * Rejects a file that another user may have written or could replace. For files that a command
 * finds by itself.
 *
 * @param cure The arguments with which the user can choose the file explicitly, if there are any.
 * @throws {UsageError}
 */
export function requireOwn(file: string, cure?: string): void {
	const notOwned = [file, dirname(file)].find((path) => existsSync(path) && !isOwn(path));
	if (notOwned === undefined) return;
	throw new UsageError(
		`${shownPath(notOwned)} belongs to another user, or others may write to it, so ${shownPath(file)} was not run. ` +
			(cure ? `If you trust it, name it: ${cure}.` : 'Keep it in a directory that you own.'),
	);
}

function isOwned({ uid, gid, mode }: Stats): boolean {
	if (uid !== 0 && uid !== process.getuid?.()) return false;
	// Many systems give each user a private group, which may write.
	const isOwnGroup = gid === 0 || gid === process.getgid?.();
	return (mode & (isOwnGroup ? othersMayWrite : othersMayWrite | groupMayWrite)) === 0;
}
