import { statSync } from 'node:fs';

/** Returns a string that changes with each write to the file; empty if there is no file. */
export function fileVersion(path: string): string {
	const stats = statSync(path, { throwIfNoEntry: false, bigint: true });
	return stats === undefined ? '' : `${stats.mtimeNs}-${stats.size}-${stats.ino}`;
}
