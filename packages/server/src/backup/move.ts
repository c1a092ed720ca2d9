import { hash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type App, sql } from 'flotilla';
import type { Database, Databases } from 'flotilla/engine';
import { findAppData, openAppDatabases, type StoredData } from 'flotilla/run';
import { backUp } from './back-up.ts';
import { markOf, removeMarks } from './marks.ts';
import { type CopyResult, fail } from './options.ts';
import { rejectIfInUse } from './postgres/session.ts';
import { type RestoreOptions, restore } from './restore.ts';
import { syncDirectory } from './snapshot/file.ts';

/** The present location of an app's data, and the new one. */
export interface MoveOptions extends RestoreOptions {
	/** A database server, or `embedded` for files in the data directory. */
	readonly to: Databases | 'embedded';
}

/**
 * Moves the databases of a stopped app to another engine, server or layout, through a snapshot in its data directory. The source is
 * unchanged until the copy is verified. Then its files go to a directory `moved.TIME`, or its databases get a mark, so that the app
 * starts only at the new location.
 *
 * @throws {FlotillaError} Like `backUp` and `restore`.
 */
export async function move(app: App, { to, ...options }: MoveOptions): Promise<CopyResult> {
	const { dataDir, databases } = options;
	const target = to === 'embedded' ? undefined : to;
	if (databases === undefined && target === undefined) fail('The databases are embedded already.');
	const location = { dataDir, ...(databases && { databases }) };
	const sinceMs = performance.now();
	const present = await findAppData(app, location);
	await using locked = new AsyncDisposableStack();
	// This locks the directory and the SQLite files. PGlite allows one connection, which the backup needs.
	const names = app.services.map(({ contract }) => contract.name);
	const serve = databases
		? names
		: present
				.filter(({ kind, service }) => kind === 'sqlite' && names.includes(service))
				.map(({ service }) => service);
	const source = locked.use(await openAppDatabases(app, { ...location, serve }));
	const onServer = databases ? source.plans.map(({ database }) => database) : [];
	for (const database of onServer) await rejectIfInUse(database, sinceMs);
	const staging = join(dataDir, 'move.partial');
	const clean = () => rm(staging, { recursive: true, force: true });
	const switching = join(dataDir, 'move.switching');
	const origin = JSON.stringify(
		await Promise.all(
			onServer.map(({ name }) => databases?.inspect?.(name, declarationOf(app, name))),
		),
	);
	// An earlier move has ended between its marks and its files.
	if (existsSync(switching) && (await readFile(switching, 'utf8')) === origin) {
		for (const database of onServer) await removeMarks(database, ['moved']);
	}
	if (target !== undefined) await rejectSameDatabase(app, onServer, target);
	await clean();
	try {
		await backUp(app, join(staging, 'snapshot'), options);
		const result = await restore(app, join(staging, 'snapshot'), {
			...options,
			dataDir: join(staging, 'data'),
			databases: target,
		});
		await writeFile(switching, origin, { flush: true });
		for (const database of onServer) await markAsMoved(database);
		// Closing moves the log of SQLite into its file. The directory stays locked.
		for (const { database } of source.plans) await database.close();
		const old = (await findAppData(app, location)).filter(
			({ kind, service }) => kind !== 'shared' && kind !== 'machine' && names.includes(service),
		);
		await switchFiles(old, {
			staged: join(staging, 'data'),
			dataDir,
			aside: join(dataDir, `moved.${result.takenAt.replaceAll(/[-:.]/g, '')}`),
		});
		await rm(switching);
		return result;
	} finally {
		await clean();
	}
}

/** Two URLs may lead to one database, which a move would then mark as moved away. */
async function rejectSameDatabase(
	app: App,
	sources: readonly Database[],
	target: Databases,
): Promise<void> {
	for (const source of sources) {
		const declaration = declarationOf(app, source.name);
		const other = await target.open(source.name, { directory: '', declaration });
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

/** The new files come before the old ones go. After a crash in between, a start finds both, and says which to remove. */
async function switchFiles(
	old: readonly StoredData[],
	{ staged, dataDir, aside }: Readonly<Record<'staged' | 'dataDir' | 'aside', string>>,
): Promise<void> {
	const files = old.flatMap(({ directory, files }) =>
		files.map((name) => ({ name, path: join(directory.path, name) })),
	);
	const arriving = (await readdir(staged))
		.filter((name) => /\.(?:pglite|sqlite|sqlite-wal|storage\.json)$/.test(name))
		.toSorted();
	const replaced = files.filter(({ path }) =>
		arriving.some((name) => resolve(dataDir, name) === path),
	);
	await mkdir(aside, { mode: 0o700 });
	for (const { name, path } of replaced) await copyFile(path, join(aside, name));
	for (const name of arriving) await rename(join(staged, name), join(dataDir, name));
	await syncDirectory(dataDir);
	for (const { name, path } of files.filter((one) => !replaced.includes(one)))
		await rename(path, join(aside, name));
	await syncDirectory(dataDir);
}
