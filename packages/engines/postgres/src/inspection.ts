import { sql } from 'flotilla';
import type { DatabaseInspection } from 'flotilla/engine';
import type { PostgresConnection } from './connection.ts';
import type { Place } from './layout.ts';
import { findPlatformSchema, type PlatformSchemas } from './schemas.ts';
import type { Servers } from './servers.ts';

export interface Inspected {
	readonly place: Place;
	/** The place of the same service in the other layout. */
	readonly other: Place;
	readonly servers: Pick<Servers, 'addresses'>;
	/** Resolves with `undefined` if the database does not exist. */
	connect(place: Place): Promise<PostgresConnection | undefined>;
	schemasIn(place: Place): PlatformSchemas;
}

/** Finds out which data a place holds, and creates nothing. */
export async function inspect(inspected: Inspected): Promise<DatabaseInspection> {
	const found = await inspectPlace(inspected.place, inspected);
	if (found.id !== undefined) return found;
	// The role may have no access to the other place.
	const other = await inspectPlace(inspected.other, inspected).catch(() => undefined);
	return other?.id === undefined ? found : { ...found, otherLocation: other.location };
}

async function inspectPlace(
	place: Place,
	{ servers, connect, schemasIn }: Inspected,
): Promise<DatabaseInspection> {
	const locationIn = (database: unknown, schema?: string): string =>
		`${'schema' in place ? `the schema ${schema ?? place.schema} of ` : ''}the PostgreSQL database ${database} at ${servers.addresses}`;
	const connection = await connect(place);
	if (connection === undefined) {
		return { location: locationIn('database' in place && place.database), id: undefined };
	}
	try {
		const { rows } = await connection.execute(sql`select current_database() as name`);
		const schema = await findPlatformSchema(connection, schemasIn(place));
		return {
			location: locationIn(rows[0]?.name, schema),
			id: schema === undefined ? undefined : await idOf(connection, schema),
		};
	} finally {
		await connection.close();
	}
}

/**
 * The time of the platform's first migration. Databases of every version have it, and it survives a failover, a
 * dump and a rename, which the URL and the identifiers of the server do not.
 */
async function idOf(connection: PostgresConnection, schema: string): Promise<string | undefined> {
	const text = `select applied_at_ms from "${schema}".flotilla_migrations where owner = 'flotilla' order by name limit 1`;
	const { rows } = await connection.execute({ strings: [text], values: [] });
	return rows[0] && new Date(Number(rows[0].applied_at_ms)).toISOString();
}
