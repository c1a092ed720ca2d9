import { chmod, lstat, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';

const accessOfOthers = 0o077;
const writingOfOthers = 0o022;

/**
 * Removes the access of other users from an existing directory, so that they can neither read its
 * files nor hold their locks. Does not change a directory with other uses: `chmod` on `/var` would
 * break the machine.
 *
 * @param known A file that every directory of the platform contains.
 * @returns The reason why the directory cannot be protected.
 */
export async function protectDirectory(path: string, known: string): Promise<string | undefined> {
	// Windows has no permission bits.
	if (process.getuid === undefined) return undefined;
	const user = process.getuid();
	const { uid, mode } = await stat(path);
	if (user !== 0 && uid !== user && uid !== 0) return 'it belongs to another user';
	if ((mode & accessOfOthers) === 0) return undefined;
	// Volumes of containers belong to the administrator, and a group may write to them.
	if (user !== uid && user !== 0) {
		return (mode & 0o002) === 0 ? undefined : 'every user may write to it';
	}
	const names = (await readdir(path)).filter((name) => name !== 'lost+found');
	if (names.length > 0 && !names.includes(known)) {
		return (mode & writingOfOthers) === 0
			? 'other users may read it, and it has other files'
			: 'other users may write to it, and it has other files';
	}
	// The planter of a file keeps it open, or has made it a link to a file of this user.
	for (const name of (mode & writingOfOthers) === 0 ? [] : names) {
		const { uid: owner } = await lstat(join(path, name));
		if (![user, uid, 0].includes(owner)) return `another user has put '${name}' there`;
	}
	await chmod(path, mode & 0o700);
	return undefined;
}
