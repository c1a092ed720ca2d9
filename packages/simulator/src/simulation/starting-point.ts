import { statSync } from 'node:fs';
import type { App } from 'flotilla';
import type { Database } from 'flotilla/engine';
import type { Projection } from 'flotilla/projections';
import { PostgresEngine, type PostgresServer } from '../database/postgres-engine.ts';
import { Chance } from '../kernel/chance.ts';
import { databaseOn } from '../snapshot/engine-database.ts';
import { type RestoredFiles, restoreFiles } from '../snapshot/restore-files.ts';
import { inspectSnapshot, type SnapshotFile } from '../snapshot/snapshot-file.ts';
import { readStoredData, type StoredData } from '../snapshot/stored-data.ts';
import type { SimulateOptions } from './options.ts';
import { borrowServers, type PostgresServers } from './postgres-servers.ts';

/** The state of an app at the moment of a snapshot, from which runs start. */
export interface StartingPoint extends RestoredFiles {
	readonly takenAt: string;
	readonly data: StoredData;
	/** A reset returns each of them to the restored rows. */
	readonly servers: PostgresServers;
}

/** A restore takes longer than a run, so the thread keeps its last one. */
let last: { readonly key: string; readonly point: StartingPoint } | undefined;

/**
 * Restores the snapshot of a run for its first version; `undefined` if it starts empty.
 *
 * @throws {TypeError} The snapshot is too large, is damaged, or does not fit that version.
 */
export async function startingPointOf(
	versions: readonly [App, ...App[]],
	options: SimulateOptions,
): Promise<StartingPoint | undefined> {
	if (options.from === undefined) return undefined;
	const file = await inspectSnapshot(options.from);
	const { size, mtimeMs } = statSync(file.path);
	const key = JSON.stringify([file, size, mtimeMs, options.engine, versions.map(storageOf)]);
	if (last?.key !== key || !last.point.servers.values().every(({ server }) => server.reset())) {
		last = undefined;
		last = { key, point: await restore(versions, file, options) };
	}
	return last.point;
}

/** The parts of an app on which its restored databases depend. */
function storageOf({ name, services, features }: App): unknown {
	const ofServices = services.map(({ contract, migrations, database, projections = [], uses }) => [
		contract.name,
		migrations,
		database,
		(projections as readonly Projection[]).map(({ name, version, layout }) => [
			name,
			version,
			layout,
		]),
		[...features, ...uses].map(({ name, migrations }) => [name, migrations]),
	]);
	return [name, ofServices];
}

async function restore(
	versions: readonly [App, ...App[]],
	file: SnapshotFile,
	options: SimulateOptions,
): Promise<StartingPoint> {
	using loans = new DisposableStack();
	const borrowed = await borrowServers(versions, options, loans);
	const engines = new Map<PostgresServer, PostgresEngine>();
	const databases = new Map<string, Database>();
	for (const [service, server] of borrowed) {
		const random = new Chance(0).stream(service);
		const surroundings = { service, random, wallMs: () => Date.parse(file.takenAt) };
		const engine = engines.getOrInsertComputed(
			server,
			() => new PostgresEngine(server, surroundings),
		);
		const [hostedBy] = server.declarations.keys();
		databases.set(service, { ...databaseOn(service, engine.of(service)), hostedBy });
	}
	const files = await restoreFiles(versions[0], file, databases);
	const data = await readStoredData(file);
	// The servers never return to their pool, which lends empty ones.
	loans.move();
	const servers = new Map(
		borrowed.entries().map(([name, one]) => [name, { ...one, isRestored: true }]),
	);
	for (const { server } of engines.keys()) server.keepState();
	return { ...files, takenAt: file.takenAt, data, servers };
}
