import type { App, Service } from 'flotilla';
import type { Database } from 'flotilla/engine';
import { blockingMarks } from 'flotilla/internal';
import type { AppDatabases, ShardPlan } from 'flotilla/internal/run';
import { removeMarks } from './marks.ts';
import { fail } from './options.ts';
import { PostgresReader } from './postgres/postgres-reader.ts';
import { replaceInPostgres } from './postgres/postgres-writer.ts';
import { runnerOf } from './postgres/session.ts';
import { migrationsAsOf } from './restore-plan.ts';
import type { ServiceHead } from './snapshot/format.ts';
import { SqliteTables } from './sqlite/sqlite-tables.ts';
import { type Pairing, replacedTables } from './table-match.ts';
import { recordsOf, type TableReader, type TableWriter } from './tables.ts';

interface Replacing {
	readonly overwrite?: boolean | undefined;
	readonly skip?: readonly string[] | undefined;
}

/** A database that a restore fills. */
export class RestoreTarget {
	readonly service: Service;
	readonly #database: Database;
	readonly #directory: string;
	readonly #shard: number;

	constructor(app: App, opened: AppDatabases, { database, shard }: ShardPlan) {
		this.#shard = shard;
		this.service = app.services.find(({ contract }) => contract.name === database.name) as Service;
		this.#database = database;
		this.#directory = opened.directoryOf(database.name);
	}

	/**
	 * Rejects a database whose rows must not or cannot be replaced, and changes nothing.
	 *
	 * @param head `undefined` if the service is newer than the snapshot.
	 */
	check(head: ServiceHead | undefined, { overwrite, skip = [] }: Replacing): Promise<void> {
		const { migrations = [], database } = this.service;
		const { name } = this.#database;
		return this.#read(async (reader) => {
			const applied = (await recordsOf(reader, 'flotilla_migrations')).map((row) => row.name);
			const allowed: readonly unknown[] = [
				...(head?.migrations ?? []),
				...(head ? migrationsAsOf(head, migrations, database?.baseline) : []),
				...Object.values(blockingMarks),
			].map((one) => one.name);
			const later = applied.find((one) => !allowed.includes(one));
			if (later !== undefined)
				fail(
					`The database of '${name}' has the migration '${later}', which is newer than the snapshot. Restore into a new data directory or new databases.`,
				);
			const [identity] = await recordsOf(reader, 'flotilla_identity');
			if (identity !== undefined && identity.shard !== this.#shard)
				fail(
					`The database of '${name}' for shard ${this.#shard} is that of shard ${identity.shard}. Keep the numbers of the shards, or restore into new databases.`,
				);
			if (overwrite || head === undefined || applied.includes(blockingMarks.restoring.name)) return;
			for (const table of replacedTables(await reader.tables(), head, skip)) {
				if ((await reader.count(table)) > 0)
					fail(
						`The database of '${name}' is not empty. Restore into a new one, or replace its data with --overwrite.`,
					);
			}
		});
	}

	/** Lists its tables. `isMigrated` says whether it has all migrations of the service that the snapshot has. */
	pairWith(head: ServiceHead): Promise<Pairing & { readonly isMigrated: boolean }> {
		return this.#read(async (reader) => {
			const applied = (await recordsOf(reader, 'flotilla_migrations')).map((row) => row.name);
			const isMigrated =
				applied.length > 0 &&
				head.migrations.every(({ owner, name }) => owner === 'flotilla' || applied.includes(name));
			// Two of PGlite that have started at the same time have the same ids.
			const { name, isSingleSession, hostedBy = name } = this.#database;
			const targets = (await reader.tables()).map((table) =>
				isSingleSession ? { ...table, id: `${hostedBy}/${table.id}` } : table,
			);
			return { service: this.service, head, targets, isMigrated };
		});
	}

	/** Commits the changes of `work` for services that are in one database. Returns warnings. */
	static async replace(
		targets: readonly RestoreTarget[],
		work: (target: RestoreTarget, writer: TableWriter) => Promise<void>,
	): Promise<readonly string[]> {
		if (targets.every((one) => one.#database.dialect === 'postgres')) {
			return replaceInPostgres(
				targets.map((one) => ({
					database: one.#database,
					service: one.service,
					work: (writer) => work(one, writer),
				})),
			);
		}
		for (const one of targets) {
			using file = new SqliteTables(one.#directory, one.service, 'write');
			await file.replace((writer) => work(one, writer));
		}
		return [];
	}

	/** Lets the app start on it. */
	release(): Promise<void> {
		return removeMarks(this.#database, ['restoring', 'moved']);
	}

	async #read<T>(work: (reader: TableReader) => Promise<T>): Promise<T> {
		if (this.#database.dialect === 'postgres') {
			return this.#database.exclusive(async (session) => {
				const reader = new PostgresReader(runnerOf(session), this.service);
				await reader.applySettings();
				return work(reader);
			});
		}
		using file = new SqliteTables(this.#directory, this.service, 'read');
		return await work(file);
	}
}
