import { type FileHandle, mkdtempDisposable, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type App, FlotillaError, isFlotillaError } from 'flotilla';
import type { Host } from 'flotilla/engine';
import { bareMessage } from 'flotilla/internal';
import {
	type AppDatabases,
	findAppData,
	openAppDatabases,
	type ShardPlan,
	type StoredData,
} from 'flotilla/internal/run';
import { journalPath } from './crdt-files.ts';
import { GroupTarget } from './group/group-target.ts';
import {
	findGroupData,
	type GroupLocation,
	hasMember,
	rejectUnreplicated,
} from './group/member-directories.ts';
import { backupLimits } from './limits.ts';
import { loadService } from './load-service.ts';
import { type CopyOptions, type CopyResult, checkLocation, fail } from './options.ts';
import { explainFullServer } from './postgres/full-server.ts';
import { rejectIfInUse } from './postgres/session.ts';
import { checkVersion, historyOf, planAsOf } from './restore-plan.ts';
import { RestoreTarget } from './restore-target.ts';
import { restoredShards } from './shards.ts';
import { syncDirectory } from './snapshot/file.ts';
import { type Head, type ServiceHead, sourceName } from './snapshot/format.ts';
import { RecordCursor } from './snapshot/record-cursor.ts';
import { resultOf, verifiedHead } from './snapshot/verify.ts';
import { checkSkipped, matchTables } from './table-match.ts';
import type { TableWriter } from './tables.ts';

/** The target of a restore. */
export interface RestoreOptions extends CopyOptions {
	/** Whether existing data is replaced. Default: a target with data is rejected. */
	readonly overwrite?: boolean | undefined;
	/** Tables to leave out, as `SERVICE.TABLE`: the target keeps its own rows of them. An unknown name is rejected. */
	readonly skip?: readonly string[] | undefined;
}

/** A host whose databases take the place of the embedded ones. */
interface OnHost {
	readonly host?: Host;
}

/** The databases of one shard. Shard 1 also has the services that are not sharded. */
interface Part {
	/** With only their entries. */
	readonly head: Head;
	readonly targets: ReadonlyMap<string, RestoreTarget>;
	readonly plans: readonly ShardPlan[];
	/** The names of the services that share a database. */
	readonly neighbours: readonly (readonly string[])[];
}

interface Verified {
	readonly file: string;
	readonly head: Head;
}

/**
 * Restores a snapshot into SQLite, PGlite, PostgreSQL in any layout, or the members of a new group. The app must be stopped; it may be a later version, whose
 * further migrations run at its next start. The whole file is verified before anything is written, and each table after it.
 *
 * @throws {FlotillaError} With `effect: 'unknown'`, the target is incomplete, and the app does not start on it until a restore succeeds.
 */
export async function restore(
	app: App,
	file: string,
	options: RestoreOptions,
): Promise<CopyResult> {
	checkLocation(options);
	const { memberDirs } = options;
	const head = await verifiedHead(file, options);
	checkVersion(app, head);
	return memberDirs
		? restoreMembers(app, { file, head }, { ...options, memberDirs })
		: restoreDatabases(app, { file, head }, options).catch((error) =>
				explainFullServer(error, 'restore'),
			);
}

/** Like `restore`, for the databases of another host. Returns the head of the snapshot. */
export async function restoreOnHost(
	app: App,
	file: string,
	options: { readonly dataDir: string; readonly host: Host },
): Promise<Head> {
	const head = await verifiedHead(file, {});
	checkVersion(app, head);
	await restoreDatabases(app, { file, head }, options);
	return head;
}

/** Restores into temporary SQLite files, whose content becomes the first state of each member. */
async function restoreMembers(
	app: App,
	snapshot: Verified,
	options: RestoreOptions & GroupLocation,
): Promise<CopyResult> {
	const { memberDirs, signal } = options;
	const stored = await findGroupData(app, options);
	rejectUnreplicated(stored);
	const isTarget = (path: string) =>
		!hasMember(path) || memberDirs.some((one) => resolve(one) === path);
	const journals = stored.filter(
		({ kind, directory }) => kind === 'shared' && isTarget(directory.path),
	);
	checkJournals(journals, options);
	await using locked = new AsyncDisposableStack();
	const target = await GroupTarget.open(app, options, locked);
	const staged = join(memberDirs[0] as string, 'restore.partial');
	const clean = () => rm(staged, { recursive: true, force: true });
	await clean();
	locked.defer(clean);
	const result = await restoreDatabases(app, snapshot, { ...options, dataDir: staged }).catch(
		(error) => {
			// Only the temporary files are incomplete.
			throw error?.effect === 'unknown' ? (error.cause ?? error) : error;
		},
	);
	await target.prepare(staged, signal);
	await removeJournals(snapshot.head, journals)
		.then(() => target.install(staged))
		.catch(incomplete);
	return { ...result, warnings: [...result.warnings, ...keptJournals(snapshot.head, journals)] };
}

async function restoreDatabases(
	app: App,
	{ file, head }: Verified,
	options: RestoreOptions & OnHost,
): Promise<CopyResult> {
	const { dataDir, databases, host, skip = [] } = options;
	const location = { dataDir, host, ...(databases && { databases }) };
	const sinceMs = performance.now();
	const stored = await findAppData(app, { dataDir, serve: [] });
	const journals = stored.filter(({ kind }) => kind === 'shared');
	if (databases && stored.some(({ kind }) => kind === 'sqlite' || kind === 'pglite'))
		fail(`${dataDir} has embedded databases. Use a new data directory, or \`flotilla move\`.`);
	const member = stored.find(({ kind }) => kind === 'replicated');
	if (member)
		fail(
			`${member.directory.path} belongs to a member. Set 'members', or use a new data directory.`,
		);
	checkJournals(journals, options);
	const shards = await restoredShards(app, head, { shards: databases && options.shards });
	const warnings = [...head.warnings];
	{
		await using resources = new AsyncDisposableStack();
		const opened = await openTarget(app, { ...options, shards }, resources);
		const parts: Part[] = [];
		for (const [shard, plans] of Map.groupBy(opened.plans, (plan) => plan.shard)) {
			const services = head.services.filter((one) => (one.shard ?? 1) === shard);
			const own = { head: { ...head, services }, options, sinceMs: databases && sinceMs };
			const targets = await checkedTargets(app, { ...opened, plans }, own);
			const present = await pairingsOf(targets, own.head);
			if (shard === 1) checkSkipped(present, skip);
			// A database that is in use as it is must not get the mark of a restore that cannot succeed.
			if (present.every(({ isMigrated }) => isMigrated)) matchTables(present, skip);
			const asOf = plans.flatMap((planned) =>
				services
					.filter(({ name }) => name === planned.database.name)
					.map((one) => ({ ...planAsOf(one, planned), shard })),
			);
			parts.push({
				head: own.head,
				targets,
				plans: asOf,
				neighbours: await opened.neighbours(plans),
			});
		}
		if (parts.length === 0) checkSkipped([], skip);
		const guarded = databases ? guardedAmong(parts, head) : [];
		const togetherMax = databases ? backupLimits.migratedTogether : Infinity;
		for (const [index, { head: own, plans }] of parts.entries()) {
			const migrating = opened.migrate(plans, { history: historyOf(own), togetherMax });
			// Otherwise earlier shards or services may have their marks.
			const isFirstCommit = index === 0 && plans.length <= togetherMax;
			await (isFirstCommit ? migrating : migrating.catch(incomplete));
		}
		// A process may have started before the marks.
		for (const { database } of options.overwrite && databases
			? parts.flatMap((one) => one.plans)
			: [])
			await rejectIfInUse(database, sinceMs).catch(incomplete);
		// Before the rows: a new guard rejects those of a tenant that is moving.
		for (const plan of guarded) await opened.prepare(plan).catch(incomplete);
		warnings.push(...(await fill(parts, { file, head, journals }, options).catch(incomplete)));
	}
	// Only now do the databases have the id of their data.
	await using restored = await openAppDatabases(app, {
		...location,
		serve: head.services.map(({ name }) => name),
	});
	await restored.record();
	warnings.push(
		...absentServices(app, head),
		...keptJournals(head, journals),
		...skip.map(
			(table) => `The table ${table} was skipped: the target keeps its own rows of it, if any.`,
		),
	);
	return resultOf({ ...head, services: withoutTables(head, skip), warnings });
}

function withoutTables({ services }: Head, skip: readonly string[]): Head['services'] {
	return services.map((service) => ({
		...service,
		tables: service.tables.filter(({ name }) => !skip.includes(`${service.name}.${name}`)),
	}));
}

function absentServices({ services }: App, head: Head): readonly string[] {
	return services
		.filter(({ migrations }) => migrations !== undefined)
		.map(({ contract }) => contract.name)
		.filter((name) => !head.services.some((one) => one.name === name))
		.map((name) => `The snapshot lacks the service '${name}', so none of its data was restored.`);
}

function incomplete(cause: Error | undefined): never {
	const reason = isFlotillaError(cause, 'FLOTILLA_BACKUP_FAILED')
		? bareMessage(cause)
		: String(cause?.message ?? cause);
	const message = `The restore is incomplete. Earlier data of its target may be lost, and the app does not start there until a restore succeeds: ${reason}`;
	throw new FlotillaError('FLOTILLA_BACKUP_FAILED', message, { effect: 'unknown', cause });
}

function checkJournals([journal]: readonly StoredData[], { overwrite }: RestoreOptions): void {
	if (journal && !overwrite)
		fail(
			`${journal.directory.path} has CRDTs. Restore into a new data directory, or replace them with --overwrite.`,
		);
}

/** A journal that the snapshot lacks is the only copy, and stays. */
async function removeJournals({ crdts }: Head, journals: readonly StoredData[]): Promise<void> {
	for (const { directory, service } of journals.filter((one) => crdts.includes(one.service)))
		await rm(journalPath(directory.path, service));
}

function keptJournals({ crdts }: Head, journals: readonly StoredData[]): readonly string[] {
	return journals
		.filter(({ service }) => !crdts.includes(service))
		.map(
			({ directory, service }) =>
				`The CRDTs of '${service}' keep their current state. To empty them, delete ${journalPath(directory.path, service)}.`,
		);
}

/** The data directory would reject a server that has lost its databases, so it is only locked then. */
async function openTarget(
	app: App,
	{ dataDir, databases, shards = {}, host }: CopyOptions & OnHost,
	resources: AsyncDisposableStack,
): Promise<AppDatabases> {
	if (databases === undefined) return resources.use(await openAppDatabases(app, { dataDir, host }));
	resources.use(await openAppDatabases(app, { dataDir, serve: [] }));
	const scratch = resources.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-restore-')));
	// A restore does one thing at a time, so the smallest pools are enough.
	const limits = { databaseConnectionsPerProcess: 1 };
	return resources.use(
		await openAppDatabases(app, { dataDir: scratch.path, databases, shards, limits }),
	);
}

async function checkedTargets(
	app: App,
	opened: AppDatabases,
	{
		head,
		options,
		sinceMs,
	}: {
		readonly head: Head;
		readonly options: RestoreOptions;
		readonly sinceMs: number | undefined;
	},
): Promise<ReadonlyMap<string, RestoreTarget>> {
	const targets = new Map<string, RestoreTarget>();
	for (const plan of opened.plans) {
		const { database } = plan;
		const target = new RestoreTarget(app, opened, plan);
		const own = head.services.find(({ name }) => name === database.name);
		await target.check(own, options);
		if (options.overwrite && sinceMs !== undefined) await rejectIfInUse(database, sinceMs);
		if ((await database.prepared()).length > 0)
			fail(`'${database.name}' has a transaction in doubt. Restore into a new database.`);
		if (own !== undefined) targets.set(database.name, target);
	}
	return targets;
}

async function pairingsOf(targets: ReadonlyMap<string, RestoreTarget>, { services }: Head) {
	const pairings = [];
	for (const own of services)
		pairings.push(await (targets.get(own.name) as RestoreTarget).pairWith(own));
	return pairings;
}

/**
 * The databases that were shards in the snapshot, and have the tables of this version. Those of an earlier one may not fit the
 * option `sharded`, and get their guards with their later migrations.
 */
function guardedAmong(parts: readonly Part[], whole: Head): readonly ShardPlan[] {
	const hasRows = ({ tables }: ServiceHead, table: string): boolean =>
		tables.some(({ name, rows }) => name === table && rows > 0);
	return parts.flatMap(({ head, plans, targets }) =>
		plans.filter(({ database: { name }, plan }) => {
			const { service } = targets.get(name) as RestoreTarget;
			if (!head.services.some((one) => one.name === name && hasRows(one, 'flotilla_identity')))
				return false;
			if (plan.service.length === service.migrations?.length) return true;
			if (whole.services.some((one) => one.name === name && hasRows(one, 'flotilla_moves')))
				fail(
					`The snapshot has an unfinished move of '${name}'. Restore it with the version of the app that it came from, and end the move before you upgrade.`,
				);
			return false;
		}),
	);
}

/** Returns warnings. No database is released before all shards have their rows. */
async function fill(
	parts: readonly Part[],
	{ file, head, journals }: Verified & { readonly journals: readonly StoredData[] },
	options: RestoreOptions,
): Promise<readonly string[]> {
	await using cursor = new RecordCursor(file, head.services.map(sourceName), options);
	const warnings: string[] = [];
	for (const part of parts) warnings.push(...(await fillPart(part, cursor, options)));
	await removeJournals(head, journals);
	await writeJournals(cursor, options.dataDir);
	for (const { targets } of parts) for (const target of targets.values()) await target.release();
	return warnings;
}

async function fillPart(
	{ head, targets, neighbours }: Part,
	cursor: RecordCursor,
	{ skip = [] }: RestoreOptions,
): Promise<readonly string[]> {
	const skipped = matchTables(await pairingsOf(targets, head), skip);
	const names = head.services.map(({ name }) => name);
	const load = ({ service }: RestoreTarget, writer: TableWriter): Promise<void> => {
		const own = head.services[names.indexOf(service.contract.name)] as ServiceHead;
		const batchesOf = (table: string) =>
			cursor.batches(
				sourceName(own),
				table,
				own.tables.find(({ name }) => name === table)?.rows ?? 0,
			);
		return loadService(writer, { service, head: own, skipped, batchesOf });
	};
	const warnings: string[] = [];
	const groups = Map.groupBy(names, (name) => neighbours.find((one) => one.includes(name)) ?? name);
	for (const group of groups.values()) {
		const together = group.map((name) => targets.get(name) as RestoreTarget);
		warnings.push(...(await RestoreTarget.replace(together, load)));
	}
	return warnings;
}

async function writeJournals(cursor: RecordCursor, directory: string): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const files = new Map<string, FileHandle>();
	for await (const { service, crdt } of cursor.crdts()) {
		const file =
			files.get(service) ?? opened.use(await open(journalPath(directory, service), 'wx', 0o600));
		files.set(service, file);
		await file.appendFile(`${crdt}\n`);
	}
	for (const file of files.values()) await file.sync();
	await syncDirectory(directory);
}
