import { existsSync } from 'node:fs';
import { copyFile, mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { App } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { seedMember } from 'flotilla/internal/replication';
import { fail } from '../options.ts';
import { syncDirectory } from '../snapshot/file.ts';
import { type GroupLocation, hasMember, lockMembers, replicatedIn } from './member-directories.ts';

/** The members of a new group, which get the content of a data directory on SQLite. */
export class GroupTarget {
	readonly #directories: readonly string[];

	/** Locks their directories until `locked` is disposed of. */
	static async open(
		app: App,
		options: GroupLocation & {
			readonly overwrite?: boolean | undefined;
			readonly skip?: readonly string[] | undefined;
		},
		locked: AsyncDisposableStack,
	): Promise<GroupTarget> {
		const { dataDir, memberDirs, overwrite, skip = [] } = options;
		if (memberDirs.length === 0) throw new TypeError("'memberDirs' must not be empty.");
		if (hasMember(dataDir) && !memberDirs.includes(dataDir))
			fail(`${dataDir} is the directory of one member. Name that one with --member.`);
		const unfit = app.services.find(({ database }) => database?.dialect === 'postgres');
		if (unfit)
			fail(
				`'${unfit.contract.name}' declares the dialect 'postgres', but replicated databases are SQLite.`,
			);
		await lockMembers(app, options, locked);
		const used = memberDirs.find(hasMember);
		if (used && !overwrite)
			fail(
				`${used} has the data of a member. Use a new directory, or replace that data with --overwrite.`,
			);
		if (used && skip.length > 0)
			fail(
				`A member is replaced as a whole, so ${used} would lose the rows of ${skip.join(', ')}. Remove --skip, or use a new directory.`,
			);
		const target = new GroupTarget(memberDirs);
		await target.#clean();
		locked.defer(() => target.#clean());
		// If this process is killed, these keep the members from starting empty.
		for (const path of memberDirs.map(replicatedIn)) await mkdir(`${path}.partial`, 0o700);
		return target;
	}

	private constructor(directories: readonly string[]) {
		this.#directories = directories;
	}

	/** Writes the new data beside the old. */
	async prepare(staged: string, signal: AbortSignal | undefined): Promise<void> {
		const databases = (await readdir(staged)).flatMap(
			(name) => /^(.+)\.sqlite$/.exec(name)?.[1] ?? [],
		);
		for (const directory of this.#directories)
			await seedMember(`${replicatedIn(directory)}.partial`, {
				host: nodeHost(),
				directory: staged,
				databases,
				signal,
			});
	}

	/** Replaces the old data. After a crash in between, the members differ, and so found no group. */
	async install(staged: string): Promise<void> {
		for (const directory of this.#directories) {
			const path = replicatedIn(directory);
			await copyMissingJournals(staged, directory);
			if (hasMember(directory)) await rename(path, `${path}.replaced`);
			await rename(`${path}.partial`, path);
			await syncDirectory(directory);
		}
	}

	async #clean(): Promise<void> {
		for (const path of this.#directories.map(replicatedIn)) {
			await rm(`${path}.partial`, { recursive: true, force: true });
			await rm(`${path}.replaced`, { recursive: true, force: true });
		}
	}
}

async function copyMissingJournals(from: string, to: string): Promise<void> {
	for (const name of await readdir(from)) {
		if (!name.endsWith('.shared') || existsSync(join(to, name))) continue;
		await copyFile(join(from, name), join(to, name));
		await using file = await open(join(to, name), 'r+');
		await file.sync();
	}
}
