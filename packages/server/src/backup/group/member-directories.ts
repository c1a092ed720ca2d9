import { existsSync } from 'node:fs';
import { mkdir, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { App } from 'flotilla';
import { findAppData, openAppDatabases, type StoredData } from 'flotilla/internal/run';
import { fail } from '../options.ts';
import { syncDirectory } from '../snapshot/file.ts';

/** The directories of an app whose databases are replicated. */
export interface GroupLocation {
	readonly dataDir: string;
	readonly memberDirs: readonly string[];
}

/** The directory with the log and the SQLite files of a member. */
export function replicatedIn(memberDir: string): string {
	return join(memberDir, 'replicated');
}

export function hasMember(directory: string): boolean {
	return existsSync(replicatedIn(directory));
}

/** Lists the data of the app and its members. A member that was started by hand does not know the app's directory. */
export async function findGroupData(
	app: App,
	{ dataDir, memberDirs }: GroupLocation,
): Promise<readonly StoredData[]> {
	const found = new Map<string, StoredData>();
	for (const directory of [dataDir, ...memberDirs]) {
		for (const data of await findAppData(app, { dataDir: directory, serve: [] }))
			found.set(`${data.directory.path} ${data.service} ${data.kind}`, data);
	}
	return [...found.values()];
}

export function rejectUnreplicated(stored: readonly StoredData[]): void {
	const other = stored.find(({ kind }) => ['sqlite', 'pglite', 'server'].includes(kind));
	if (other)
		fail(
			`'${other.service}' has a database that is not replicated. Use another data directory, or take ${other.files.join(', ')} out of ${other.directory.path}.`,
		);
}

/**
 * Creates and locks the directories of members.
 *
 * @returns A function that ties them to the app's directory, so that a start in one sees the data of all.
 */
export async function lockMembers(
	app: App,
	{ dataDir, memberDirs }: GroupLocation,
	locked: AsyncDisposableStack,
): Promise<() => Promise<unknown>> {
	const records: (() => Promise<void>)[] = [];
	for (const directory of memberDirs) {
		const location = { dataDir: directory, ...(directory !== dataDir && { appDir: dataDir }) };
		records.push(locked.use(await openAppDatabases(app, { ...location, serve: [] })).record);
	}
	return () => Promise.all(records.map((record) => record()));
}

/** Puts the databases of a member and their records into its subdirectory `aside`. */
export async function setMemberAside(directory: string, aside: string): Promise<void> {
	await mkdir(join(directory, aside), { mode: 0o700 });
	const records = (await readdir(directory)).filter((name) => name.endsWith('.storage.json'));
	for (const name of [...records, 'replicated'])
		await rename(join(directory, name), join(directory, aside, name));
	await syncDirectory(directory);
}
