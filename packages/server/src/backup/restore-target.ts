import { type App, type Service, sql } from 'flotilla';
import { blockingMarks, type Database } from 'flotilla/engine';
import type { AppDatabases } from 'flotilla/run';
import { fail } from './options.ts';
import { PostgresReader } from './postgres/postgres-reader.ts';
import { replaceInPostgres } from './postgres/postgres-writer.ts';
import { runnerOf } from './postgres/session.ts';
import type { ServiceHead } from './snapshot/format.ts';
import { SqliteTables } from './sqlite/sqlite-tables.ts';
import { recordsOf, type TableReader, type TableWriter } from './tables.ts';

/** A database that a restore fills. */
export class RestoreTarget {
	readonly service: Service;
	readonly #database: Database;
	readonly #directory: string;

	constructor(app: App, opened: AppDatabases, database: Database) {
		this.service = app.services.find(({ contract }) => contract.name === database.name) as Service;
		this.#database = database;
		this.#directory = opened.directoryOf(database.name);
	}

	/**
	 * Rejects a database whose rows must not or cannot be replaced, and changes nothing.
	 *
	 * @param head `undefined` if the service is newer than the snapshot.
	 */
	check(head: ServiceHead | undefined, overwrite: boolean): Promise<void> {
		const { name } = this.#database;
		return this.#read(async (reader) => {
			const applied = (await recordsOf(reader, 'flotilla_migrations')).map((row) => row.name);
			const allowed: readonly unknown[] = [
				...(head?.migrations ?? []),
				...Object.values(blockingMarks),
			].map((one) => one.name);
			const later = applied.find((one) => !allowed.includes(one));
			if (later !== undefined)
				fail(
					`The database of '${name}' has the migration '${later}', which is newer than the snapshot. Restore into a new data directory or new databases.`,
				);
			if (overwrite || head === undefined || applied.includes(blockingMarks.restoring.name)) return;
			for (const table of await reader.tables()) {
				if ((await reader.count(table)) > 0)
					fail(
						`The database of '${name}' is not empty. Restore into a new one, or replace its data with --overwrite.`,
					);
			}
		});
	}

	/** Commits the changes of `work` in one transaction. */
	async replace(work: (writer: TableWriter) => Promise<void>): Promise<void> {
		if (this.#database.dialect === 'postgres')
			return replaceInPostgres(this.#database, this.service, work);
		using file = new SqliteTables(this.#directory, this.service, 'write');
		await file.replace(work);
	}

	/** Lets the app start on it. */
	async release(): Promise<void> {
		const { restoring, moved } = blockingMarks;
		await this.#database.exclusive((session) =>
			session.query(
				sql`delete from flotilla_migrations where name in (${restoring.name}, ${moved.name})`,
			),
		);
	}

	async #read(work: (reader: TableReader) => Promise<void>): Promise<void> {
		if (this.#database.dialect === 'postgres') {
			return this.#database.exclusive(async (session) => {
				const reader = new PostgresReader(runnerOf(session), this.service);
				await reader.applySettings();
				await work(reader);
			});
		}
		using file = new SqliteTables(this.#directory, this.service, 'read');
		await work(file);
	}
}
