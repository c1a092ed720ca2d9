// Drizzle 0.45 and 1.0 have few exports in common. So `drizzle()` of the installed version makes one client without a connection,
// and the client of each handle shares its dialect, its relations and its logger.
import { runNested } from 'flotilla/internal';
import type { Connection } from '../connection.ts';

type Transact = (work: (inner: Client) => unknown, config?: unknown) => Promise<unknown>;

/** The internal members of a session. */
export interface Session {
	/** Drizzle 1.0 has this one. */
	readonly relations?: object;
	/** Drizzle 0.45 has this one. */
	readonly schema?: object;
	transaction: Transact;
}

/** The internal members of a database or a transaction. */
interface Client {
	readonly constructor: new (...parts: unknown[]) => Client;
	/** Only on SQLite. */
	readonly resultKind?: 'async';
	readonly dialect: object;
	readonly session: Session;
	transaction: Transact;
}

/** Returns the members that make a session send its statements to a connection. */
export type Driver = (connection: Connection, shared: Session) => object;

/** Derives a client for a connection from the one that all transactions share. */
export function derivedClient(template: object, driver: Driver, connection: Connection): unknown {
	const { constructor: Database, resultKind, dialect, session: shared } = template as Client;
	const parts = [dialect, sessionOn(connection, shared, driver), shared.relations ?? shared.schema];
	return withReservations(new Database(...(resultKind ? [resultKind, ...parts] : parts)));
}

function sessionOn(connection: Connection, shared: Session, driver: Driver): Session {
	const transaction: Transact = async (work, config) => {
		const reserved = connection.reserve();
		try {
			const inner = sessionOn(reserved, shared, driver);
			return await runNested(
				(client: Client) => work(withReservations(client)),
				(watched) => shared.transaction.call(inner, watched, config),
			);
		} finally {
			reserved.release();
		}
	};
	return Object.assign(Object.create(shared), driver(connection, shared), { transaction });
}

/** Makes each level of nested transactions reserve the connection. From the second on, Drizzle would only set a savepoint. */
function withReservations(client: Client): Client {
	client.transaction = client.session.transaction;
	return client;
}
