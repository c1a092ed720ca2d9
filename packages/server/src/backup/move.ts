import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type App, sql } from 'flotilla';
import type { Database, Databases } from 'flotilla/engine';
import { findAppData, openAppDatabases, type StoredData } from 'flotilla/internal/run';
import { migrationsOf, writeSource } from './back-up.ts';
import { catchUp, openMember } from './group/group-source.ts';
import { GroupTarget } from './group/group-target.ts';
import {
	findGroupData,
	type GroupLocation,
	hasMember,
	lockMembers,
	rejectUnreplicated,
	setMemberAside,
} from './group/member-directories.ts';
import { markOf, removeMarks } from './marks.ts';
import { openSource } from './open-source.ts';
import { type CopyOptions, type CopyResult, checkLocation, fail } from './options.ts';
import { rejectIfInUse } from './postgres/session.ts';
import { type RestoreOptions, restore } from './restore.ts';
import { furtherServers } from './shards.ts';
import { syncDirectory } from './snapshot/file.ts';

/** The current location of an app's data, and the new one. */
export interface MoveOptions extends RestoreOptions {
	/** A database server, `embedded` for files in the data directory, or all members of a new group, in directories inside it. */
	readonly to: Databases | 'embedded' | { readonly memberDirs: readonly string[] };
}

/** The locked source of a move. */
interface Origin {
	backUp(file: string): Promise<unknown>;
	/** Prepares the switch to the verified copy. Returns the files that must then go aside. */
	retire(): Promise<readonly StoredData[]>;
}

const SWITCHING = 'move.switching';

/**
 * Moves the databases of a stopped app to another engine, server or layout, through a snapshot in its data directory. The source keeps
 * its data. Its files go to a directory `moved.TIME` once the copy is verified, or its databases get a mark before the copy, so that the
 * app starts only at the new location. A copy that fails removes the mark.
 *
 * @throws {FlotillaError} Like `backUp` and `restore`.
 */
export async function move(app: App, { to, ...options }: MoveOptions): Promise<CopyResult> {
	checkMove({ to, ...options });
	const { dataDir, signal } = options;
	const server = to !== 'embedded' && 'open' in to ? to : undefined;
	await using locked = new AsyncDisposableStack();
	const { memberDirs } = options;
	const origin = memberDirs
		? await lockGroup(app, { ...options, memberDirs }, locked)
		: await lockDatabases(app, { ...options, server }, locked);
	const group = isGroup(to)
		? await GroupTarget.open(app, { ...options, ...to }, locked)
		: undefined;
	const staging = join(dataDir, 'move.partial');
	const [file, staged] = [join(staging, 'snapshot'), join(staging, 'data')];
	const clean = () => rm(staging, { recursive: true, force: true });
	await clean();
	locked.defer(clean);
	await origin.backUp(file);
	const result = await restore(app, file, {
		...options,
		dataDir: staged,
		databases: server,
		memberDirs: undefined,
	});
	await group?.prepare(staged, signal);
	const aside = `moved.${result.takenAt.replaceAll(/[-:.]/g, '')}`;
	const old = await origin.retire();
	await group?.install(staged);
	await switchFiles(old, {
		staged,
		arriving: group ? [] : await databaseFilesIn(staged, { withCrdts: memberDirs !== undefined }),
		dataDir,
		aside: join(dataDir, aside),
	});
	for (const directory of memberDirs ?? []) await setMemberAside(directory, aside);
	await rm(join(dataDir, SWITCHING), { force: true });
	return result;
}

function isGroup(to: MoveOptions['to']): to is Pick<GroupLocation, 'memberDirs'> {
	return to !== 'embedded' && 'memberDirs' in to;
}

function checkMove({ to, ...options }: MoveOptions): void {
	checkLocation(options);
	const { databases, memberDirs } = options;
	if (furtherServers(options).length > 0)
		fail(
			'A move has one target, but the app has several shards. Use `flotilla backup` and `flotilla restore`, or move the tenants with `flotilla shards move`.',
		);
	if (to === 'embedded' && !databases && !memberDirs) fail('The databases are embedded already.');
	if (isGroup(to) && memberDirs) fail('The databases are replicated already.');
	const members = isGroup(to) ? to.memberDirs : memberDirs;
	if (members && members.length < 3)
		fail(
			'A move needs the directories of all members on this machine. Otherwise use `flotilla backup` and `flotilla restore`.',
		);
}

async function lockGroup(
	app: App,
	options: CopyOptions & GroupLocation,
	locked: AsyncDisposableStack,
): Promise<Origin> {
	const { dataDir, memberDirs, signal } = options;
	const missing = memberDirs.find((one) => !hasMember(one));
	if (missing) fail(`No member has data in ${missing}. A move needs the directories of all.`);
	rejectUnreplicated(await findGroupData(app, options));
	const tie = await lockMembers(app, options, locked);
	locked.use(await openAppDatabases(app, { dataDir, serve: [] }));
	await catchUp(memberDirs, signal);
	return {
		async backUp(file) {
			await using opened = new AsyncDisposableStack();
			const source = await openMember(
				app,
				{ ...options, directory: memberDirs[0] as string },
				opened,
			);
			await writeSource(app, file, { ...options, source });
		},
		retire: () => tie().then(() => []),
	};
}

async function lockDatabases(
	app: App,
	{ server, ...options }: CopyOptions & { readonly server: Databases | undefined },
	locked: AsyncDisposableStack,
): Promise<Origin> {
	const { dataDir, databases } = options;
	const location = { dataDir, ...(databases && { databases }) };
	const sinceMs = performance.now();
	const present = await findAppData(app, location);
	// This locks the directory and the SQLite files. PGlite allows one connection, which the backup needs.
	const names = app.services.map(({ contract }) => contract.name);
	const serve = databases
		? names
		: present
				.filter(({ kind, service }) => kind === 'sqlite' && names.includes(service))
				.map(({ service }) => service);
	const source = locked.use(await openAppDatabases(app, { ...location, serve }));
	const onServer = databases ? source.plans.map(({ database }) => database) : [];
	// A running app should not see the marks at all.
	for (const database of onServer) await rejectIfInUse(database, sinceMs);
	const switching = join(dataDir, SWITCHING);
	const origin = JSON.stringify(
		await Promise.all(
			onServer.map(({ name }) => databases?.inspect?.(name, declarationOf(app, name))),
		),
	);
	// An earlier move was killed, or has failed between its copy and its files.
	if (existsSync(switching) && (await readFile(switching, 'utf8')) === origin) {
		for (const database of onServer) await removeMarks(database, ['moved']);
	}
	if (server !== undefined) await rejectSameDatabase(app, onServer, server);
	const undo = locked.use(new AsyncDisposableStack());
	return {
		async backUp(file) {
			if (onServer.length > 0) await checkSource(app, options);
			await writeFile(switching, origin, { flush: true });
			undo.defer(() => unmark(onServer, switching));
			// No process starts after the marks, and none that started before them may still write when the copy begins.
			for (const database of onServer) await markAsMoved(database);
			for (const database of onServer) await rejectIfInUse(database, sinceMs);
			await using opened = new AsyncDisposableStack();
			const source = { ...(await openSource(app, options, opened)), isMarked: onServer.length > 0 };
			await writeSource(app, file, { ...options, source });
		},
		async retire() {
			// The marks stay from here on.
			undo.move();
			// Closing moves the log of SQLite into its file. The directory stays locked.
			for (const { database } of source.plans) await database.close();
			return (await findAppData(app, location)).filter(
				({ kind, service }) => kind !== 'shared' && kind !== 'machine' && names.includes(service),
			);
		},
	};
}

/** Rejects databases that are missing, or have a mark already. */
async function checkSource(app: App, options: CopyOptions): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const { readers } = await openSource(app, options, opened);
	for (const [name, reader] of readers) await migrationsOf(name, reader);
}

/** Two URLs may lead to one database, which a move would then mark as moved away. */
async function rejectSameDatabase(
	app: App,
	sources: readonly Database[],
	target: Databases,
): Promise<void> {
	for (const source of sources) {
		const declaration = declarationOf(app, source.name);
		const other = await target.open(source.name, { directory: '', declaration, isTool: true });
		const [own, others] = await Promise.all([source, other].map(identityOf)).finally(() =>
			other.close(),
		);
		if (own === others) fail(`The target is the database that '${source.name}' has in use.`);
	}
}

function declarationOf({ services }: App, name: string) {
	return services.find(({ contract }) => contract.name === name)?.database;
}

async function identityOf(database: Database): Promise<unknown> {
	const { rows } = await database.exclusive((session) =>
		session.query(
			sql`select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), current_schema()) as id`,
		),
	);
	return rows[0]?.id;
}

async function markAsMoved(database: Database): Promise<void> {
	const mark = markOf('moved');
	await database.exclusive((session) =>
		session.query(sql`
			insert into flotilla_migrations (owner, name, ordinal, checksum, applied_at_ms, compatible)
			select 'flotilla', ${mark.name}, max(ordinal) + 1, ${hash('sha256', mark.sql)}, ${Date.now()}, 0 from flotilla_migrations`),
	);
}

async function unmark(databases: readonly Database[], switching: string): Promise<void> {
	for (const database of databases) {
		await removeMarks(database, ['moved']).catch((cause) =>
			fail(
				`'${database.name}' keeps its mark, so the app does not start on it. Repeat the move with the same data directory.`,
				cause,
			),
		);
	}
	await rm(switching);
}

/** CRDTs stay where they are, unless that is the directory of a member, which is no longer needed. */
async function databaseFilesIn(
	directory: string,
	{ withCrdts }: { readonly withCrdts: boolean },
): Promise<readonly string[]> {
	return (await readdir(directory))
		.filter(
			(name) =>
				/\.(?:pglite|sqlite|sqlite-wal|storage\.json)$/.test(name) ||
				(withCrdts && name.endsWith('.shared')),
		)
		.toSorted();
}

/** The new files come before the old ones go. After a crash in between, a start finds both, and says which to remove. */
async function switchFiles(
	old: readonly StoredData[],
	{
		staged,
		arriving,
		dataDir,
		aside,
	}: Readonly<Record<'staged' | 'dataDir' | 'aside', string> & { arriving: readonly string[] }>,
): Promise<void> {
	const files = old.flatMap(({ directory, files }) =>
		files.map((name) => ({ name, path: join(directory.path, name) })),
	);
	const replaced = files.filter(({ path }) =>
		arriving.some((name) => resolve(dataDir, name) === path),
	);
	if (files.length > 0) await mkdir(aside, { mode: 0o700 });
	for (const { name, path } of replaced) await copyFile(path, join(aside, name));
	for (const name of arriving) await rename(join(staged, name), join(dataDir, name));
	await syncDirectory(dataDir);
	for (const { name, path } of files.filter((one) => !replaced.includes(one)))
		await rename(path, join(aside, name));
	await syncDirectory(dataDir);
}
