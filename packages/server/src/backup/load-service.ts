import type { Service } from 'flotilla';
import { blockingMarks } from 'flotilla/internal';
import { creationScripts, type Projection } from 'flotilla/projections';
import { fail } from './options.ts';
import { RowDigest } from './row-digest.ts';
import type { Row, Sequence, ServiceHead, Table } from './snapshot/format.ts';
import {
	type Generation,
	isOfGeneration,
	namesake,
	replacedTables,
	targetFor,
} from './table-match.ts';
import { literal, quoted, recordsOf, type TableWriter } from './tables.ts';

export interface Load {
	readonly service: Service;
	readonly head: ServiceHead;
	/** `SERVICE.TABLE` for each table to leave out. */
	readonly skipped: readonly string[];
	/** Yields the rows of a table. The tables must be asked for in the order of the head. */
	batchesOf(table: string): AsyncIterable<readonly Row[]>;
}

/** Replaces the rows of a migrated database by those of a snapshot, and reads them back to compare them. */
export async function loadService(writer: TableWriter, load: Load): Promise<void> {
	const { head, skipped } = load;
	const outdated = await createProjections(writer, load);
	const targets = replacedTables(await writer.tables(), head, skipped).filter(
		({ name }) => name !== 'flotilla_migrations',
	);
	for (const target of targets) await writer.clear(target);
	for (const table of head.tables.filter(({ rows }) => rows > 0)) {
		const place = `${head.name}.${table.name}`;
		if (skipped.includes(place) || outdated.some((one) => isOfGeneration(table, one))) continue;
		const target = targetFor(table, targets, place);
		await copyRows(writer, load, { table, target });
	}
	for (const { projection, number } of targets.some(({ name }) => name === 'flotilla_views')
		? outdated
		: []) {
		await writer.run(
			`delete from flotilla_views where name = ${literal(projection)} and number = ${number}`,
		);
	}
	await writer.advance(
		head.sequences
			.filter(({ table }) => !skipped.includes(`${head.name}.${table}`))
			.map((sequence) => respelled(sequence, targets)),
		targets,
	);
	if (writer.dialect === 'sqlite') await numberPendingEvents(writer, targets);
	// A copy has no writers, so the gaps of its log are final. On SQLite nothing would settle them.
	if (targets.some(({ name }) => name === 'flotilla_log_settled'))
		await writer.run('delete from flotilla_log_settled');
	await adoptIdentity(writer, head);
}

/** PostgreSQL folds the name of a table to lower case, and SQLite does not. */
function respelled(sequence: Sequence, targets: readonly Table[]): Sequence {
	const { name, table, value } = sequence;
	const target = table === null ? undefined : namesake(targets, { name: table });
	if (target === undefined) return sequence;
	// SQLite names a sequence after its table.
	return { name: name === table ? target.name : name, table: target.name, value };
}

/** A shared database may commit an event before it has a position. A process on its own SQLite file never looks for those. */
async function numberPendingEvents(writer: TableWriter, tables: readonly Table[]): Promise<void> {
	const log = tables.find(({ name }) => name === 'flotilla_log');
	if (!log?.columns.some(({ name }) => name === 'is_pending')) return;
	await writer.run(`
		with numbered as materialized (
			select entry, (select coalesce(max(position), 0) from flotilla_log) + row_number() over (order by entry) as position
			from flotilla_log where position is null)
		update flotilla_log set position = numbered.position, is_pending = null
		from numbered where flotilla_log.entry = numbered.entry`);
}

/** Data directories know a database by the time of its first migration. One that is overwritten keeps its identity. */
async function adoptIdentity(writer: TableWriter, head: ServiceHead): Promise<void> {
	const recorded = await recordsOf(writer, 'flotilla_migrations');
	const isNew = recorded.some(
		({ name, ordinal }) => name === blockingMarks.restoring.name && ordinal === 0,
	);
	for (const { owner, name } of isNew ? recorded : []) {
		const applied = head.migrations.find((one) => one.owner === owner && one.name === name);
		if (applied === undefined) continue;
		await writer.run(
			`update flotilla_migrations set applied_at_ms = ${applied.appliedAtMs} where owner = ${literal(applied.owner)} and name = ${literal(applied.name)}`,
		);
	}
}

/** Returns the generations whose version the app no longer has. It builds its own from the log. */
async function createProjections(
	writer: TableWriter,
	{ service, head }: Load,
): Promise<readonly Generation[]> {
	const tables = await writer.tables();
	for (const { name, version, number } of await recordsOf(writer, 'flotilla_views')) {
		const present = { projection: String(name), version: Number(version), number: Number(number) };
		for (const table of tables.filter((one) => isOfGeneration(one, present)))
			await writer.run(`drop table ${quoted(table.name)}`);
	}
	const outdated: Generation[] = [];
	for (const generation of head.generations) {
		const projection = (service.projections as readonly Projection[] | undefined)?.find(
			({ name, version }) => name === generation.projection && version === generation.version,
		);
		if (projection === undefined) outdated.push(generation);
		else for (const script of creationScripts(projection, generation)) await writer.run(script);
	}
	return outdated;
}

async function copyRows(
	writer: TableWriter,
	{ head, batchesOf }: Load,
	{ table, target }: { readonly table: Table; readonly target: Table },
): Promise<void> {
	const place = `${head.name}.${table.name}`;
	const ofPostgres = writer.dialect === 'postgres' ? target.columns : table.columns;
	const types = writer.dialect === head.dialect ? undefined : ofPostgres.map(({ type }) => type);
	const [given, stored] = [new RowDigest(types), new RowDigest(types)];
	for await (const rows of batchesOf(table.name)) {
		await writer
			.insert(target, rows)
			.catch((cause) =>
				fail(`The target rejects a row of ${place}: ${(cause.cause ?? cause).message}.`, cause),
			);
		for (const row of rows) given.add(row);
	}
	for await (const row of writer.rows(target)) stored.add(row);
	if (!stored.equals(given))
		fail(
			`The target would change values of ${place}: the type of a column rounds, shortens or converts them. Fix the values or the type.`,
		);
}
