import { separateReads } from '../database/session/single-statement.ts';
import { list, type Sql, sql } from '../database/statements/sql.ts';
import type { Database, SqlSession } from '../host/database.ts';
import type { App } from '../service/app.ts';
import { howToUse, optionalFeatures } from '../service/optional-features.ts';
import type { Service } from '../service/service.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { Storage } from './storage.ts';
import { locationOf, removalOf, type StoredData } from './stored-data.ts';

/** Data that a feature has left behind, and what to do about it. */
interface Leftover {
	readonly feature: string;
	readonly data: string;
	readonly remedy: string;
}

/** How to find the rows of a built-in feature without loading it. */
interface Probe extends Leftover {
	/** Exists if the feature has ever been migrated. */
	readonly table: string;
	readonly rows: Sql;
}

const probes: readonly Probe[] = [
	{
		feature: 'eventSourcing',
		table: 'flotilla_streams',
		rows: sql`flotilla_streams`,
		data: 'the events of aggregates',
		remedy:
			"To read them, list the results of aggregate() from 'flotilla/event-sourcing' in `aggregates`. They stay in the log, and erasures still reach them.",
	},
	{
		feature: 'projections',
		table: 'flotilla_views',
		rows: sql`flotilla_views`,
		data: 'the tables of projections',
		remedy: `Nothing updates them, and no erasure reaches them. To drop them, ${howToUse(optionalFeatures.projections)}.`,
	},
	{
		feature: 'connectors',
		table: 'feed_cursors',
		rows: sql`feed_cursors`,
		data: 'the position and the failed messages of an inbound connector',
		remedy:
			"Nothing reads its topic. Restore inboundConnector() from 'flotilla/connectors', or delete the rows of feed_cursors and feed_rejected in a migration.",
	},
	{
		feature: 'locks',
		table: 'flotilla_lock_tokens',
		rows: sql`flotilla_leases where lock_name is not null or name like 'holder/%'`,
		data: 'locks or elections that other instances hold, or held when they ended',
		remedy: `This instance does not wait for them. To take part, ${howToUse(optionalFeatures.locks)}. Once no instance uses locks, run "delete from flotilla_leases where lock_name is not null or name like 'holder/%'".`,
	},
	{
		feature: 'sessions',
		table: 'flotilla_signing_keys',
		rows: sql`flotilla_signing_keys`,
		data: 'sessions and their signing keys',
		remedy: `Nothing renews or deletes them. Either ${howToUse(optionalFeatures.sessions)}, or delete the rows of flotilla_sessions and flotilla_signing_keys in a migration.`,
	},
];

/** The features that keep files in the data directory, by the kind of those files. */
const fileFeatures: Readonly<
	Partial<Record<StoredData['kind'], { feature: string; restore: string }>>
> = {
	shared: { feature: 'crdts', restore: howToUse(optionalFeatures.crdts) },
	machine: {
		feature: 'byzantine',
		restore: "implement the service with replicatedStateMachine() from 'flotilla/byzantine'",
	},
};

export interface UnusedFeaturesParts {
	readonly app: App;
	readonly services: readonly Service[];
	readonly databases: ReadonlyMap<string, Database>;
	readonly storage: Storage;
	readonly telemetry: Telemetry;
}

/**
 * Warns of the data of features that a service no longer uses. The start continues, because rolling back the release that
 * introduced a feature leaves such data too. Nothing is deleted, so the feature finds its data when it returns.
 */
export async function warnOfUnusedFeatures(parts: UnusedFeaturesParts): Promise<void> {
	const { app, services, databases, storage, telemetry } = parts;
	for (const { contract, uses } of services) {
		const used = new Set([...app.features, ...uses].map(({ name }) => name));
		const database = databases.get(contract.name);
		const rows = database && (await leftoverRows(database, used));
		for (const leftover of [...(rows ?? []), ...leftoverFiles(storage, contract.name, used)]) {
			const fields = { service: contract.name, ...leftover };
			telemetry.log('warn', 'a service has data of a feature that it does not use', fields);
		}
	}
}

async function leftoverRows(
	database: Database,
	used: ReadonlySet<string>,
): Promise<readonly Leftover[]> {
	const session = separateReads(database);
	const [builtIn, others] = await Promise.all([
		rowsOfBuiltIn(session, database, used),
		tablesOfOthers(session, used),
	]);
	return [...builtIn, ...others];
}

async function rowsOfBuiltIn(
	session: SqlSession,
	{ dialect }: Database,
	used: ReadonlySet<string>,
): Promise<readonly Leftover[]> {
	const unused = probes.filter(({ feature }) => !used.has(feature));
	const names = list(unused.map(({ table }) => table));
	const { rows: tables } = await session.query(
		dialect === 'sqlite'
			? sql`select name from sqlite_schema where type = 'table' and name in (${names})`
			: sql`select relname::text as name from pg_class
				where relkind = 'r' and relname::text in (${names}) and pg_table_is_visible(oid)`,
	);
	const found: Leftover[] = [];
	for (const { table, rows, ...leftover } of unused) {
		if (!tables.some(({ name }) => name === table)) continue;
		const first = await session.query(sql`select 1 as found from ${rows} limit 1`);
		if (first.rows.length > 0) found.push(leftover);
	}
	return found;
}

async function tablesOfOthers(
	session: SqlSession,
	used: ReadonlySet<string>,
): Promise<readonly Leftover[]> {
	const found: Leftover[] = [];
	const { rows: owners } = await session.query(
		sql`select distinct owner from flotilla_migrations where owner like 'feature:%' order by owner`,
	);
	for (const { owner } of owners) {
		const feature = String(owner).slice('feature:'.length);
		if (used.has(feature)) continue;
		const remedy = `List the feature in \`uses\`. Or drop its tables in a migration, with "delete from flotilla_migrations where owner = '${owner}'".`;
		found.push({ feature, data: 'the tables of its migrations', remedy });
	}
	return found;
}

function leftoverFiles(
	storage: Storage,
	service: string,
	used: ReadonlySet<string>,
): readonly Leftover[] {
	return storage.stored.flatMap((stored) => {
		const owner = stored.service === service ? fileFeatures[stored.kind] : undefined;
		if (owner === undefined || used.has(owner.feature)) return [];
		const remedy = `Either ${owner.restore}, or ${removalOf(stored)}.`;
		return { feature: owner.feature, data: locationOf(stored), remedy };
	});
}
