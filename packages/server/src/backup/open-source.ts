import type { App, Service } from 'flotilla';
import { type Database, type Databases, nodeHost } from 'flotilla/engine';
import { findAppData, hasEmbeddedFile, pgliteOf, type StoredData } from 'flotilla/internal/run';
import { type CopyOptions, fail } from './options.ts';
import { PostgresReader } from './postgres/postgres-reader.ts';
import { holdTransaction, runnerOf, searchPathSwitch } from './postgres/session.ts';
import { SourceSessions } from './postgres/source-sessions.ts';
import { checkShardSources, furtherServers, type ShardSource } from './shards.ts';
import { beginAtOneMoment } from './sqlite/one-moment.ts';
import { SqliteTables } from './sqlite/sqlite-tables.ts';
import type { TableReader } from './tables.ts';

/** All databases of an app at one moment. */
export interface Source {
	/** By service. */
	readonly readers: ReadonlyMap<string, TableReader>;
	/** The databases of the further shards. */
	readonly shards?: readonly ShardSource[];
	readonly stored: readonly StoredData[];
	readonly lockedMs: number;
	/** Whether this move has marked the databases. The snapshot lacks that mark. */
	readonly isMarked?: boolean;
	readonly warnings?: readonly string[];
}

/** The app may be running, unless it has a database on PGlite. `opened` gets the connections. */
export async function openSource(
	app: App,
	{ dataDir, databases, shards, signal }: CopyOptions,
	opened: AsyncDisposableStack,
): Promise<Source> {
	const stored = await findAppData(app, { dataDir, ...(databases && { databases }) });
	const services = app.services.filter(({ migrations }) => migrations !== undefined);
	if (databases !== undefined)
		return { stored, ...(await openOnServer(services, databases, { opened, shards, signal })) };
	const readers = new Map<string, TableReader>();
	const files: SqliteTables[] = [];
	const onPglite = services.filter(({ database }) => database?.dialect === 'postgres');
	const ofPglite = await openPglite(app, onPglite, { stored, dataDir, opened });
	for (const service of services) {
		const { name } = service.contract;
		const reader = ofPglite.get(name);
		if (reader !== undefined) {
			readers.set(name, reader);
			continue;
		}
		const data =
			stored.find((one) => one.files.includes(`${name}.sqlite`)) ?? noDatabase(name, dataDir);
		const file = opened.use(new SqliteTables(data.directory.path, service, 'read'));
		files.push(file);
		readers.set(name, file);
	}
	await beginAtOneMoment(
		files.map(({ connection }) => connection),
		{ signal },
	);
	return { readers, stored, lockedMs: 0 };
}

/** The services in one PGlite share a transaction, because it has only one session. */
async function openPglite(
	app: App,
	services: readonly Service[],
	{
		stored,
		dataDir,
		opened,
	}: Pick<Source, 'stored'> & { readonly dataDir: string; readonly opened: AsyncDisposableStack },
): Promise<ReadonlyMap<string, TableReader>> {
	const together = services.map(({ contract }) => contract.name);
	const members: { service: Service; database: Database; searchPath: string }[] = [];
	for (const service of services) {
		const { name } = service.contract;
		const { data, ...place } = pgliteOf(app, name, stored);
		// Opening a missing database would create it.
		if (data?.service !== name || !hasEmbeddedFile(data)) noDatabase(name, dataDir);
		const database = opened.adopt(
			await nodeHost().databases.open(name, { ...place, directory: data.directory.path, together }),
			(one) => one.close(),
		);
		if ((await database.prepared()).length > 0)
			fail(`'${name}' has a transaction in doubt. Run the app until it has ended.`);
		const [row] = await database.exclusive((session) =>
			runnerOf(session)("select current_setting('search_path') as path"),
		);
		members.push({ service, database, searchPath: String(row?.path) });
	}
	const readers = new Map<string, TableReader>();
	for (const group of Map.groupBy(
		members,
		({ database }) => database.hostedBy ?? database.name,
	).values()) {
		const run = await holdTransaction(group[0]?.database as Database, opened);
		const enter = searchPathSwitch(run);
		for (const member of group) {
			const reader = new PostgresReader(
				(statement) => enter(member).then(() => run(statement)),
				member.service,
			);
			await reader.applySettings();
			readers.set(member.database.name, reader);
		}
	}
	return readers;
}

async function openOnServer(
	services: readonly Service[],
	databases: Databases,
	{
		opened,
		shards,
		signal,
	}: Pick<CopyOptions, 'shards' | 'signal'> & { readonly opened: AsyncDisposableStack },
): Promise<Omit<Source, 'stored'>> {
	const sharded = services.filter((service) => service.sharded !== undefined);
	const places = [
		...services.map((service) => ({ service, databases, shard: undefined })),
		...furtherServers({ shards }).flatMap((one) => sharded.map((service) => ({ service, ...one }))),
	];
	await using sessions = new SourceSessions(opened, { needsBarrier: places.length > 1 });
	const readers = new Map<string, PostgresReader>();
	const further: ShardSource[] = [];
	for (const { service, databases, shard } of places) {
		const {
			contract: { name },
			database: declaration,
		} = service;
		// Opening a missing database would create it.
		const found = await databases.inspect?.(name, declaration);
		// A shard may not have started yet. If the map has it, the check below fails.
		if (found?.id === undefined && shard !== undefined) continue;
		if (found?.id === undefined) noDatabase(name, found?.location ?? 'this engine');
		const database = await databases.open(name, { directory: '', declaration, isTool: true });
		const reader = await sessions.add(service, { database, shard }).finally(() => database.close());
		if (shard === undefined) readers.set(name, reader);
		else further.push({ name, shard, reader });
	}
	const lockedMs = await sessions.takeSnapshots(signal);
	await checkShardSources(readers, further, { shards });
	return { readers, shards: further, lockedMs };
}

export function noDatabase(service: string, location: string): never {
	fail(
		`'${service}' has no database in ${location}. Use the settings and the version with which the app runs.`,
	);
}
