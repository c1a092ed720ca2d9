import { connectionShortage } from '../database/server/connection-budget.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Database, DatabaseDeclaration, Databases } from '../host/database.ts';
import type { Limits } from '../limits.ts';
import type { GroupMember } from '../service/database-group.ts';
import type { Service } from '../service/service.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { DataDirectory } from './data-directory.ts';
import type { Storage } from './storage.ts';

export interface OpenDatabasesParts {
	readonly databases: Databases;
	readonly storage: Storage;
	readonly rerunShare: number;
	readonly limits: Limits;
	readonly isTool?: boolean;
}

/**
 * Opens the databases of services, by name of the service. Checks all of them before it opens the first.
 * If one cannot be opened, closes the others.
 */
export async function openDatabases(
	services: readonly Service[],
	{ databases, storage, rerunShare, limits, isTool }: OpenDatabasesParts,
): Promise<ReadonlyMap<string, Database>> {
	const owners = services.filter(({ migrations }) => migrations !== undefined);
	await storage.checkFiles(databases);
	await storage.createAppDirectory();
	const opened = new Map<string, Database>();
	const together = owners.map(({ contract }) => contract.name);
	try {
		for (const { contract, database: declaration } of owners) {
			const { name } = contract;
			const options = {
				...storage.placeOf(name),
				rerunShare,
				among: owners.length,
				together,
				limits,
				isTool,
			};
			const database = await databases.open(name, options);
			opened.set(name, database);
			checkDialect(database, declaration);
		}
		return opened;
	} catch (error) {
		await closeDatabases(opened).catch(() => {});
		throw error;
	}
}

/** For engines that ignore the declaration. */
function checkDialect(
	database: Database,
	{ dialect = 'portable' }: DatabaseDeclaration = {},
): void {
	if (dialect === 'portable' || dialect === database.dialect) return;
	const message = `'${database.name}' declares the dialect '${dialect}', but its database has the dialect '${database.dialect}'. No migration has run. Change the setting 'databases', or the declaration.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/** Logs each server that allows fewer connections than the pools of all running processes may open. */
export async function warnOfConnections(
	databases: Databases,
	names: readonly string[],
	telemetry: Telemetry,
): Promise<void> {
	// A server without a free connection must not fail a start that has its own already.
	for (const server of (await databases.capacities?.(names).catch(() => [])) ?? []) {
		const problem = connectionShortage(server, server.claimed);
		if (problem === undefined) continue;
		telemetry.log('warn', 'the database server allows too few connections', { problem });
	}
}

/** A start names so many of each service. The operator API has all. */
const LOGGED_OBSTACLES_MAX = 5;

/** Logs what keeps the transactions of each database from sharing commits. */
export async function logSharingObstacles(
	databases: ReadonlyMap<string, Database>,
	telemetry: Telemetry,
): Promise<void> {
	// A locked table must not fail the start.
	const found = await Promise.all(
		Array.from(databases.values(), (database) => database.sharingObstacles?.().catch(() => [])),
	);
	for (const [index, database] of [...databases.keys()].entries()) {
		const obstacles = found[index] ?? [];
		const more = obstacles.length - LOGGED_OBSTACLES_MAX;
		for (const { object, reason, remedy } of obstacles.slice(0, LOGGED_OBSTACLES_MAX)) {
			const cause = `${object} ${reason}`;
			telemetry.log('info', 'some transactions cannot share a commit', { database, cause, remedy });
		}
		if (more <= 0) continue;
		const remedy = 'Run `flotilla admin group-commit obstacles`.';
		telemetry.log('info', 'further objects prevent shared commits', { database, more, remedy });
	}
}

/**
 * Closes all databases, even if one fails, then their member, and releases their directory.
 *
 * @throws The first error.
 */
export async function closeDatabases(
	databases: ReadonlyMap<string, Database>,
	{
		directory,
		member,
	}: { readonly directory?: DataDirectory; readonly member?: GroupMember | undefined } = {},
): Promise<void> {
	const closing = [...databases.values()].map((database) => database.close());
	const closed = await Promise.allSettled(closing);
	if (member !== undefined) closed.push(...(await Promise.allSettled([member.close()])));
	await directory?.release();
	for (const result of closed) if (result.status === 'rejected') throw result.reason;
}
