import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { App } from 'flotilla';
import { type Database, type Databases, nodeHost } from 'flotilla/engine';
import { type SnapshotFile, withBackups } from './snapshot-file.ts';

/** The content of a data directory after a restore, by the name of the service. */
export interface RestoredFiles {
	/** The images of the SQLite databases. */
	readonly images: ReadonlyMap<string, Uint8Array>;
	/** The journals of CRDTs. */
	readonly journals: ReadonlyMap<string, Uint8Array>;
}

/**
 * Runs `flotilla restore` with a temporary directory, and with the given databases for their services.
 *
 * @throws {TypeError} The snapshot is damaged, or does not fit the app.
 */
export function restoreFiles(
	app: App,
	{ path, takenAt }: SnapshotFile,
	given: ReadonlyMap<string, Database>,
): Promise<RestoredFiles> {
	return withBackups(async ({ restoreOnHost, journalPath }) => {
		await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-sim-'));
		const real = nodeHost({ logLevel: 'error' });
		const open: Databases['open'] = async (name, options) =>
			given.get(name) ?? real.databases.open(name, options);
		// Migrations record their time, which must be the same in every thread.
		const clock = Object.assign(real.clock, { wallMs: () => Date.parse(takenAt) });
		const host = { ...real, clock, databases: { open } };
		const { services, crdts } = await restoreOnHost(app, path, { dataDir: directory.path, host });
		const [images, journals] = [new Map<string, Uint8Array>(), new Map<string, Uint8Array>()];
		for (const { name } of services.filter((one) => !given.has(one.name)))
			images.set(name, imageOf(join(directory.path, `${name}.sqlite`)));
		for (const name of crdts) {
			const journal = await readFile(journalPath(directory.path, name)).catch(ignoreAbsence);
			if (journal !== undefined) journals.set(name, journal);
		}
		return { images, journals };
	});
}

function imageOf(file: string): Uint8Array {
	using database = new DatabaseSync(file);
	// SQLite cannot load an image that expects a write-ahead log.
	database.exec('pragma journal_mode = delete');
	return database.serialize();
}

/** A snapshot also lists a service whose journal was empty. */
function ignoreAbsence(error: NodeJS.ErrnoException): undefined {
	if (error.code !== 'ENOENT') throw error;
}
