import { uuidV7 } from '../../../context/identifiers.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, ScriptSession, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { homeShard } from '../../../host/registry.ts';
import type { Service } from '../../../service/service.ts';
import type { Siblings } from '../../../service/shard-tools.ts';
import type { Sharding } from '../../../service/sharding.ts';
import { rejectProblems } from '../model/service-rules.ts';
import {
	problemsOfPolicies,
	problemsOfTables,
	type TenantTable,
	tenantTables,
} from '../model/table-rules.ts';
import { readTables } from '../store/catalogue.ts';
import { findSharedSaga } from '../store/census.ts';
import { addGate, readGate, schedulesGate, strangersGate } from '../store/gates.ts';
import { addGuards, findStranger, missingGuards } from '../store/guards.ts';
import { type Identity, insertIdentity, readIdentity, saveShard } from '../store/map.ts';
import { acceptVersion, readStanding } from '../store/versions.ts';
import { inheritMap, readSiblingMaps } from './inherited-map.ts';

/** The migrated database of a sharded service, and the shard that it is meant to be. */
export interface PreparedParts {
	readonly service: Service;
	readonly database: Database;
	readonly shard: number;
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly siblings?: Siblings | undefined;
}

/**
 * Checks the tables of a shard, and gives it its identity and new tables their guards. An existing database becomes the home
 * shard as it is. Changes nothing if all that has been done.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`; `FLOTILLA_DATA_MISMATCH`: the database is another shard.
 */
export async function prepareShard(
	parts: PreparedParts,
): Promise<{ readonly identity: Identity; readonly tables: readonly TenantTable[] }> {
	const { service, database, shard, siblings } = parts;
	const seen = await database.snapshot((session) => inspect(session, parts));
	if (seen.identity !== undefined && seen.isAccepted && seen.guards.length === 0)
		return { identity: seen.identity, tables: seen.tables };
	const isFounding = seen.identity === undefined && shard === homeShard;
	const inherited = isFounding && siblings ? await readSiblingMaps(service, siblings) : undefined;
	return database.exclusive(async (session) => {
		const { identity, isAccepted, tables, guards } = await inspect(session, parts);
		if (identity === undefined) await found(session, parts);
		if (!isAccepted) await acceptVersion(session, service);
		await addGuards(session, guards, database.dialect);
		const added = tables.filter(({ name }) => guards.some(({ table }) => table.name === name));
		if ((await readGate(session, strangersGate))?.state !== 'open')
			await rejectStrangers(session, added, parts);
		if (identity === undefined && inherited?.size)
			await inheritMap(session, inherited, { tables, dialect: database.dialect });
		return { identity: (await readIdentity(session)) as Identity, tables };
	});
}

async function inspect(session: SqlSession, { service, database, shard }: PreparedParts) {
	const { name, dialect, kind } = database;
	const sharding = service.sharded as Sharding;
	const identity = await readIdentity(session);
	if (identity !== undefined && identity.shard !== shard) {
		const message = `The database of '${name}' for shard ${shard} is that of shard ${identity.shard}. Give each shard its own server, database or prefix, and keep their numbers.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	}
	const all = await readTables(session, dialect, service.database);
	const { isAccepted, isOlder } = await readStanding(session, service);
	const problems = problemsOfTables(all, sharding);
	// Otherwise the problems are those of tables that a newer version or an operator has added. They reject moves, but no restart.
	if (!isAccepted && !isOlder) rejectProblems(name, problems);
	// An embedded database is the only shard.
	const mayGuard = kind !== 'embedded' && !isOlder && problems.length === 0;
	const guards = mayGuard ? missingGuards(all, sharding, dialect) : [];
	return {
		identity,
		isAccepted: isAccepted || isOlder,
		tables: tenantTables(all, sharding),
		guards,
	};
}

async function found(session: SqlSession, { database, shard, host }: PreparedParts): Promise<void> {
	await rejectSharedSagas(session, database.name);
	const id = uuidV7(host.clock, host.random);
	const isHome = shard === homeShard;
	await insertIdentity(session, shard, id);
	await addGate(session, schedulesGate, { state: 'open', version: 0 });
	await addGate(session, strangersGate, { state: isHome ? 'open' : 'closed', version: 0 });
	if (isHome) await saveShard(session, { shard, id, state: 'open' });
}

/** @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID` */
export async function rejectSharedSagas(session: SqlSession, service: string): Promise<void> {
	const saga = await findSharedSaga(session);
	if (saga !== undefined)
		rejectProblems(service, [`Its saga ${saga} belongs to no tenant. Let such sagas end first.`]);
}

async function rejectStrangers(
	session: ScriptSession,
	tables: readonly TenantTable[],
	{ database: { name, dialect }, shard }: PreparedParts,
): Promise<void> {
	rejectProblems(name, problemsOfPolicies(tables));
	for (const table of tables) {
		const tenant = await findStranger(session, table, dialect);
		if (tenant === undefined) continue;
		const message = `The table ${table.name} of '${name}' on shard ${shard} has rows of the tenant '${tenant}', which is not on that shard. A new shard needs an empty database, and a migration must add no rows of tenants, because it runs on each shard.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	}
}
