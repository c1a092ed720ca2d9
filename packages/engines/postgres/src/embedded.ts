/**
 * The client of a PostgreSQL that runs in this process and has one session, for `@flotilla/pglite`. Internal.
 *
 * @module
 */

import type { Duplex } from 'node:stream';
import {
	type Database,
	nodeHost,
	type OpenDatabaseOptions,
	type ServerConnection,
	ServerDatabase,
	SharedConnections,
} from 'flotilla/engine';
import { defaultLimits, endOfTurn, schemaOf } from 'flotilla/internal';
import { PostgresConnection } from './connection.ts';
import { isStale } from './postgres-errors.ts';
import { claimSchema, PLATFORM_SCHEMA, platformSchemaOf, searchPathFor } from './schemas.ts';
import { UNLIMITED } from './settings.ts';
import { StatementTexts } from './statement-texts.ts';

/** The databases of the services in one server. Their transactions take turns on one connection, and have no timeouts. */
export class EmbeddedServer {
	readonly #stream: () => Duplex;
	readonly #connections = new SharedConnections(1, nodeHost().clock, { isHardLimit: true });

	/** @param stream Returns a socket to a fresh session. The previous socket has been closed. */
	constructor(stream: () => Duplex) {
		this.#stream = stream;
	}

	/** Opens the database of a service. */
	async open(
		name: string,
		{ declaration = {}, hostedBy, rerunShare = 0, limits = defaultLimits }: OpenDatabaseOptions,
	): Promise<Database> {
		const platform = hostedBy === undefined ? PLATFORM_SCHEMA : platformSchemaOf(name);
		const options = {
			name,
			stream: this.#stream,
			url: 'postgres://postgres@localhost:5432/postgres?sslmode=disable&connect_timeout=0',
			physicalName: name.replaceAll('-', '_'),
			schema: platform,
			searchPath: searchPathFor(declaration, platform),
			statementTimeoutMs: limits.statementTimeoutMs,
			settings: UNLIMITED,
			texts: new StatementTexts(),
		};
		const connect = () => PostgresConnection.open(options);
		const adopt = (idle: ServerConnection) =>
			(idle as PostgresConnection).reassign(options).then(() => true);
		const connections = this.#connections;
		const size = { connectionsMax: 1, queuedMax: limits.queuedTransactions };
		const first = connections.poolOf(name, size, { connect, adopt });
		const schema = schemaOf(declaration) ?? 'public';
		await first
			.hold((connection) =>
				claimSchema(connection, { service: name, platform, schema, isNamed: true }),
			)
			.finally(() => first.close());
		const { clock, random } = nodeHost();
		return ServerDatabase.open({
			name,
			dialect: 'postgres',
			declaration,
			connect,
			...size,
			shared: { connections, adopt },
			isAlone: true,
			clock,
			random,
			endOfTurn,
			rerunShare,
			isTransient: isStale,
		});
	}
}
