import { SqliteDatabase } from '../../database/sqlite/sqlite-database.ts';
import type { Host } from '../../host/host.ts';
import { seedIndex, writeSeed } from '../consensus/seed.ts';
import { dump } from './dump.ts';
import { encodeLine, format } from './entry.ts';
import { sqliteFilesOf } from './member.ts';
import { checkContent } from './schema-rules.ts';
import { appliedTable } from './store.ts';

/** The SQLite files of a stopped process, which are only read. */
export interface SeedSource {
	readonly host: Host;
	readonly directory: string;
	/** The names of the services. */
	readonly databases: readonly string[];
	readonly signal?: AbortSignal | undefined;
}

/**
 * Creates the directory of a member, `replicated` in its data directory, with the first state of a new group. The members found
 * that group only if all have the same state.
 *
 * @throws {FlotillaError} `FLOTILLA_DATABASE_STATEMENT`: a table cannot be replicated. Remove the directory after any error.
 */
export function seedMember(directory: string, source: SeedSource): Promise<void> {
	return writeSeed({ host: source.host, directory: `${directory}/log` }, snapshotOf(source));
}

/** Like `Stores.snapshot`. The bytes depend on nothing but the content. */
async function* snapshotOf({
	host,
	directory,
	databases,
	signal,
}: SeedSource): AsyncIterable<Uint8Array> {
	yield encodeLine({ format, index: seedIndex, atMs: 0 });
	for (const database of databases.toSorted()) {
		const file = await sqliteFilesOf(host).openFile(database, { directory });
		try {
			checkContent(file.writer);
			yield encodeLine({ database, index: seedIndex });
			yield encodeLine(`${appliedTable}; update flotilla_applied set entry = ${seedIndex}`);
			for (const sql of dump(file.writer)) {
				signal?.throwIfAborted();
				yield encodeLine(sql);
			}
		} finally {
			await new SqliteDatabase(file).close();
		}
	}
}
