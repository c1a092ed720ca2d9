import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

/** `shop-20261229T003000123Z.snapshot`. The names of one app sort by time. */
export function snapshotName(app: string, at: Date): string {
	return `${app}-${at.toISOString().replaceAll(/[-:.]/g, '')}.snapshot`;
}

/**
 * Deletes the oldest snapshots of an app in a directory, and the remains of killed backups before them. No other file is touched.
 *
 * @param latest The name of the one that was just written. It stays, even if a wrong clock has made it look old.
 */
export async function keepNewest(
	directory: string,
	{ app, latest, keep }: { readonly app: string; readonly latest: string; readonly keep: number },
): Promise<void> {
	const pattern = new RegExp(`^${app}-\\d{8}T\\d{9}Z\\.snapshot(?:\\.\\w+\\.partial)?$`);
	const others = (await readdir(directory))
		.filter((name) => pattern.test(name) && name !== latest)
		.toSorted()
		.toReversed();
	const outdated = others.filter((name) => name.endsWith('.snapshot')).slice(keep - 1);
	for (const name of others.filter((one) => one <= (outdated[0] ?? '')))
		await rm(join(directory, name), { force: true });
}
