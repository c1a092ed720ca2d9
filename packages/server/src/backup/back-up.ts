import { existsSync } from 'node:fs';
import type { App } from 'flotilla';
import { blockingMarks } from 'flotilla/internal';
import type { StoredData } from 'flotilla/internal/run';
import { crdtRecords, servicesWithCrdts } from './crdt-files.ts';
import { openGroup } from './group/group-source.ts';
import { backupLimits } from './limits.ts';
import { openSource, type Source } from './open-source.ts';
import {
	type BackUpOptions,
	type CopyOptions,
	type CopyResult,
	checkLocation,
	fail,
} from './options.ts';
import { explainFullServer } from './postgres/full-server.ts';
import { PostgresReader } from './postgres/postgres-reader.ts';
import { unfinishedMoves } from './shards.ts';
import { writeSnapshot } from './snapshot/file.ts';
import {
	FORMAT,
	type Head,
	type Row,
	type ServiceHead,
	type SnapshotRecord,
	sourceName,
	type Value,
} from './snapshot/format.ts';
import { resultOf } from './snapshot/verify.ts';
import { recordsOf, type TableReader } from './tables.ts';
import { unmigratedWarnings } from './unmigrated.ts';

/**
 * Writes a snapshot of all databases of an app at one moment, and of the CRDTs on this machine. The app may be running: SQLite
 * and replicated databases need no pause, and PostgreSQL holds writes back for a moment. It changes no data.
 *
 * @throws {FlotillaError} `FLOTILLA_BACKUP_FAILED`, `FLOTILLA_DATA_MISMATCH`, or an error of a database. There is no file then.
 */
export async function backUp(app: App, file: string, options: BackUpOptions): Promise<CopyResult> {
	checkLocation(options);
	if (existsSync(file)) fail(`${file} exists. Name another file.`);
	await using opened = new AsyncDisposableStack();
	const { memberDirs } = options;
	const source = memberDirs
		? await openGroup(app, { ...options, memberDirs }, opened)
		: await openSource(app, options, opened).catch((error) => explainFullServer(error, 'backup'));
	return await writeSource(app, file, { ...options, source });
}

/** The part of `backUp` that follows the opening of the databases. */
export async function writeSource(
	app: App,
	file: string,
	{ source, ...options }: CopyOptions & { readonly source: Source },
): Promise<CopyResult> {
	const takenAt = new Date().toISOString();
	const journals = source.stored.filter(
		({ kind, service }) => kind === 'shared' && servicesWithCrdts(app).includes(service),
	);
	const services: ServiceHead[] = [];
	const sources = [
		...[...source.readers].map(([name, reader]) => ({ name, reader, shard: undefined })),
		...(source.shards ?? []),
	];
	for (const { name, reader, shard } of sources)
		services.push({ ...(await describe(name, reader, source)), ...(shard && { shard }) });
	const readers = new Map(sources.map((one) => [sourceName(one), one.reader]));
	const crdts = [...new Set(journals.map(({ service }) => service))];
	const warnings = [
		...(source.warnings ?? []),
		...(await omissionsOf(app, { ...source, readers }, crdts)),
		...new Set(unmigratedWarnings(app, services)),
		...(await unfinishedMoves(source.readers)),
	];
	const head = {
		flotillaSnapshot: source.shards?.length ? FORMAT : 1,
		app: app.name,
		takenAt,
		lockedMs: source.lockedMs,
		warnings,
		services,
		crdts,
	};
	await writeSnapshot(file, recordsIn(head, { ...source, readers }, journals, options));
	return resultOf(head);
}

/** @throws {FlotillaError} The database has never been migrated, or has a mark. */
export async function migrationsOf(
	service: string,
	reader: TableReader,
	{ isMarked }: Pick<Source, 'isMarked'> = {},
): Promise<ServiceHead['migrations']> {
	const rows = await recordsOf(reader, 'flotilla_migrations');
	const migrations = rows
		.filter(({ name }) => !isMarked || name !== blockingMarks.moved.name)
		.map((row) => ({
			owner: String(row.owner),
			name: String(row.name),
			checksum: String(row.checksum),
			appliedAtMs: Number(row.applied_at_ms),
			isCompatible: row.compatible === 1,
		}));
	if (migrations.length === 0) fail(`The database '${service}' has never been migrated.`);
	const mark = Object.values(blockingMarks).find(({ name }) =>
		migrations.some((one) => one.name === name),
	);
	if (mark !== undefined) fail(`The database '${service}' ${mark.problem}.`);
	return migrations;
}

async function describe(
	service: string,
	reader: TableReader,
	source: Source,
): Promise<ServiceHead> {
	const migrations = await migrationsOf(service, reader, source);
	const generations = (await recordsOf(reader, 'flotilla_views')).map((row) => ({
		projection: String(row.name),
		version: Number(row.version),
		number: Number(row.number),
	}));
	const tables = [];
	for (const table of await reader.tables()) {
		if (table.name !== 'flotilla_migrations' && table.name !== 'flotilla_applied')
			tables.push({ ...table, rows: await reader.count(table) });
	}
	return {
		name: service,
		dialect: reader.dialect,
		migrations,
		generations,
		tables,
		sequences: await reader.sequences(),
	};
}

async function omissionsOf(
	app: App,
	{ readers, stored }: Source,
	crdts: readonly string[],
): Promise<readonly string[]> {
	const omitted = [
		...servicesWithCrdts(app)
			.filter((name) => !crdts.includes(name))
			.map((name) => `the CRDTs of '${name}', of which this machine has none`),
		...app.services
			.filter(({ isMachine }) => isMachine)
			.map(({ contract }) => `the replicated state machine '${contract.name}'`),
		...stored
			.filter(({ service }) => !app.services.some(({ contract }) => contract.name === service))
			.map(({ service }) => `the data of '${service}', which the app no longer has`),
	];
	const onPostgres = [...readers.values()].filter((reader) => reader instanceof PostgresReader);
	const copied = new Set<string | undefined>();
	for (const reader of onPostgres) for (const { id } of await reader.tables()) copied.add(id);
	for (const reader of onPostgres) {
		if (await reader.hasLargeObjects()) omitted.push('the large objects of PostgreSQL');
		// Another service may copy them, but only if it shares the database.
		const others = (await reader.otherTables()).filter(({ id }) => !copied.has(id));
		omitted.push(
			...others.map(
				({ schema }) => `the schema '${schema}', which no service of its database declares`,
			),
		);
	}
	return [...new Set(omitted)].map((one) => `The snapshot lacks ${one}.`);
}

async function* recordsIn(
	head: Head,
	{ readers }: Source,
	journals: readonly StoredData[],
	{ signal, onProgress }: CopyOptions,
): AsyncIterable<Head | SnapshotRecord> {
	yield head;
	const total = resultOf(head).rows;
	let done = 0;
	for (const { tables, ...place } of head.services) {
		const service = sourceName(place);
		for (const table of tables.filter(({ rows }) => rows > 0)) {
			for await (const rows of inBatches((readers.get(service) as TableReader).rows(table))) {
				signal?.throwIfAborted();
				yield { service, table: table.name, rows };
				done += rows.length;
				onProgress?.({ phase: 'backing up', share: done / total });
			}
		}
	}
	yield* crdtRecords(journals);
}

async function* inBatches(rows: ReturnType<TableReader['rows']>): AsyncIterable<readonly Row[]> {
	const batch: Row[] = [];
	let length = 0;
	for await (const row of rows) {
		batch.push(row);
		for (const value of row) length += lengthOf(value);
		if (length < backupLimits.batchLength) continue;
		yield batch.splice(0);
		length = 0;
	}
	if (batch.length > 0) yield batch;
}

/** An estimate of the characters of a value in JSON. */
function lengthOf(value: Value): number {
	const content =
		typeof value === 'object' && value !== null && 'base64' in value ? value.base64 : value;
	return 16 + (typeof content === 'string' ? content.length : 0);
}
