import { uuidV7 } from '../../../context/identifiers.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, ScriptSession, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { homeShard } from '../../../host/registry.ts';
import type { Service } from '../../../service/service.ts';
import type { Sharding } from '../../../service/sharding.ts';
import { rejectProblems } from '../model/service-rules.ts';
import { problemsOfTables, type Table, tenantTables } from '../model/table-rules.ts';
import { readTables } from '../store/catalogue.ts';
import { findSharedSaga } from '../store/census.ts';
import { addGate, readGate, schedulesGate, strangersGate } from '../store/gates.ts';
import { findStranger, missingGuards } from '../store/guards.ts';
import { type Identity, insertIdentity, readIdentity, saveShard } from '../store/map.ts';

/** The migrated database of a sharded service, and the shard that it is meant to be. */
export interface PreparedParts {
	readonly service: Service;
	readonly database: Database;
	readonly shard: number;
	readonly host: Pick<Host, 'clock' | 'random'>;
}

/**
 * Checks the tables of a shard, and gives it its identity and new tables their guards. An existing database becomes the home
 * shard as it is. Changes nothing if all that has been done.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`; `FLOTILLA_DATA_MISMATCH`: the database is another shard.
 */
export async function prepareShard(parts: PreparedParts): Promise<Identity> {
	const { database } = parts;
	const seen = await database.snapshot((session) => inspect(session, parts));
	if (seen.identity !== undefined && seen.guards.length === 0) return seen.identity;
	return database.exclusive(async (session) => {
		const { identity, tables, guards } = await inspect(session, parts);
		if (identity === undefined) await found(session, parts);
		// A trigger that waits for a table makes all its other users wait.
		if (database.dialect === 'postgres') await session.script("set local lock_timeout = '3s'");
		for (const statement of guards) await session.script(statement);
		if ((await readGate(session, strangersGate))?.state !== 'open')
			await rejectStrangers(session, tables, parts);
		return (await readIdentity(session)) as Identity;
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
	rejectProblems(name, problemsOfTables(all, sharding));
	const tables = tenantTables(all, sharding);
	// An embedded database is the only shard.
	const guards =
		kind === 'embedded' ? [] : await missingGuards(session, tables, { ...sharding, dialect });
	return { identity, tables, guards };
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
	tables: readonly Table[],
	{ service, database: { name, dialect }, shard }: PreparedParts,
): Promise<void> {
	for (const table of tables.filter(({ isGuarded }) => !isGuarded)) {
		const tenant = await findStranger(session, table, {
			...(service.sharded as Sharding),
			dialect,
		});
		if (tenant === undefined) continue;
		const message = `The table ${table.name} of '${name}' on shard ${shard} has rows of the tenant '${tenant}', which is not on that shard. A new shard needs an empty database, and a migration must add no rows of tenants, because it runs on each shard.`;
		throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
	}
}
