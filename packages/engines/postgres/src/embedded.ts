/**
 * The client of a PostgreSQL that runs in this process and has one session, for `@flotilla/pglite`. Internal.
 *
 * @module
 */

import type { Duplex } from 'node:stream';
import { type Database, nodeHost, type OpenDatabaseOptions, ServerDatabase } from 'flotilla/engine';
import { defaultLimits, endOfTurn, schemaOf } from 'flotilla/internal';
import { PostgresConnection } from './connection.ts';
import { isStale } from './postgres-errors.ts';
import { claimSchema, PLATFORM_SCHEMA, searchPathFor } from './schemas.ts';
import { UNLIMITED } from './settings.ts';
import { StatementTexts } from './statement-texts.ts';

/**
 * Opens the database of a service. Transactions take turns on one connection, and have no timeouts.
 *
 * @param stream Returns a socket to a fresh session. The previous socket has been closed.
 */
export async function openEmbedded(
	name: string,
	stream: () => Duplex,
	{ declaration = {}, rerunShare = 0, limits = defaultLimits }: OpenDatabaseOptions,
): Promise<Database> {
	const serviceSchema = schemaOf(declaration) ?? 'public';
	const options = {
		name,
		stream,
		url: 'postgres://postgres@localhost:5432/postgres?sslmode=disable&connect_timeout=0',
		physicalName: name.replaceAll('-', '_'),
		schema: PLATFORM_SCHEMA,
		searchPath: searchPathFor(declaration, PLATFORM_SCHEMA),
		statementTimeoutMs: limits.statementTimeoutMs,
		settings: UNLIMITED,
		texts: new StatementTexts(),
	};
	const connect = () => PostgresConnection.open(options);
	const first = await connect();
	const claim = { service: name, platform: PLATFORM_SCHEMA, schema: serviceSchema, isNamed: true };
	await claimSchema(first, claim).finally(() => first.close());
	const { clock, random } = nodeHost();
	return ServerDatabase.open({
		name,
		dialect: 'postgres',
		declaration,
		connect,
		connectionsMax: 1,
		isAlone: true,
		queuedMax: limits.queuedTransactions,
		clock,
		random,
		endOfTurn,
		rerunShare,
		isTransient: isStale,
	});
}
