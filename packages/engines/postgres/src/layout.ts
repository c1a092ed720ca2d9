// Chooses the place of a service whose configuration names no layout. Existing data decides before the rights of the role do,
// because those change.

import { FlotillaError, isFlotillaError, sql } from 'flotilla';
import { blockingMarks } from 'flotilla/internal';
import type { PostgresConnection } from './connection.ts';
import { codeOf, NO_SUCH_DATABASE } from './postgres-errors.ts';
import { findPlatformSchema, type PlatformSchemas } from './schemas.ts';

/** A database of the server, or a schema in the database of the URL. */
export type Place = { readonly database: string } | { readonly schema: string };

export interface Candidates {
	readonly service: string;
	/** The name of its database or schema. */
	readonly name: string;
	/** Whether it shares tables with other services, and so should not get a database to itself. */
	readonly isSharing: boolean;
	/** Connects to the database of the URL. */
	connectToUrl(): Promise<PostgresConnection>;
	/** Connects to the database of the service. */
	connectToOwn(): Promise<PostgresConnection>;
	schemasIn(place: Place): PlatformSchemas;
}

/** The content of a place. The higher value wins. */
const contents = { nothing: 0, incompleteRestore: 1, movedAway: 2, data: 3 } as const;

/**
 * Returns the place that has the data of the service. Without data it is a database, if that exists, or if the role can create it
 * and the service shares no tables. Creates nothing.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: both places have data.
 */
export async function choosePlace(candidates: Candidates): Promise<Place> {
	const { service, name, isSharing, connectToUrl, connectToOwn, schemasIn } = candidates;
	const [database, schema] = [{ database: name }, { schema: name }];
	const inDatabase = async (): Promise<number> => {
		const own = await connectToOwn();
		return contentOf(own, schemasIn(database)).finally(() => own.close());
	};
	const shared = await connectToUrl().catch(async (error: unknown) => {
		const own = await inDatabase().catch((second: unknown) => {
			throw codeOf(second) === NO_SUCH_DATABASE ? error : second;
		});
		// The role may have no access to the database of the URL. A passing fault must not hide a schema with data, though.
		return own === contents.nothing ? connectToUrl().catch(unlessCrowded) : undefined;
	});
	if (shared === undefined) return database;
	try {
		const { rows } = await shared.execute(sql`
			select exists (select from pg_database where datname = ${name}) as is_there,
				current_database() = ${name} as is_shared,
				(select rolcreatedb or rolsuper from pg_roles where rolname = current_user) as may_create`);
		const { is_there: isThere, is_shared: isShared, may_create: mayCreate } = rows[0] ?? {};
		const inSchema = await contentOf(shared, schemasIn(schema));
		if (inSchema === contents.nothing)
			return isThere || (mayCreate && !isSharing) ? database : schema;
		if (!isThere) return schema;
		const own = await inDatabase();
		// A role with the name of the service has that schema on its search path, so both may be the same tables.
		if (isShared && (await findsSameTables(shared, schemasIn(database), schemasIn(schema))))
			return database;
		if (own === contents.data && inSchema === contents.data) throw inBoth(service, name);
		return own >= inSchema ? database : schema;
	} finally {
		await shared.close();
	}
}

function unlessCrowded(error: unknown): undefined {
	if (isFlotillaError(error) && error.details.isCrowded === true) throw error;
	return undefined;
}

async function findsSameTables(
	connection: PostgresConnection,
	one: PlatformSchemas,
	other: PlatformSchemas,
): Promise<boolean> {
	return (
		(await findPlatformSchema(connection, one)) === (await findPlatformSchema(connection, other))
	);
}

/** Rejects if the role may not read the tables that are there. */
async function contentOf(
	connection: PostgresConnection,
	schemas: PlatformSchemas,
): Promise<number> {
	const schema = await findPlatformSchema(connection, schemas);
	if (schema === undefined) return contents.nothing;
	const { rows } = await connection.execute({
		strings: [`select name from "${schema}".flotilla_migrations where owner = 'flotilla'`],
		values: [],
	});
	const has = (mark: { readonly name: string }) => rows.some(({ name }) => name === mark.name);
	if (has(blockingMarks.restoring)) return contents.incompleteRestore;
	return has(blockingMarks.moved) ? contents.movedAway : contents.data;
}

function inBoth(service: string, name: string): FlotillaError {
	const message = `'${service}' has data both in the database ${name} and in a schema of the URL's database. Nothing was changed. Rename or drop one of them, or choose with \`postgres({ url, layout })\`.`;
	return new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}
