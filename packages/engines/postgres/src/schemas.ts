// The schemas of a service that declares PostgreSQL: one for its own tables, and one for those of the platform.

import { FlotillaError, sql } from 'flotilla';
import type { DatabaseDeclaration, ServerConnection } from 'flotilla/engine';
import { schemaOf } from 'flotilla/internal';

/** The platform's schema in a database that belongs to one service. */
export const PLATFORM_SCHEMA = 'flotilla';

/** The platform's schema for a service in a database that is named after something else. */
export function platformSchemaOf(service: string): string {
	return `${service.replaceAll('-', '_')}_${PLATFORM_SCHEMA}`;
}

/** Where the platform's tables of a service may be. */
export interface PlatformSchemas {
	/** The schema that they get if the service declares PostgreSQL from its first start. */
	readonly declared: string;
	/** The schema that they get beside portable tables. Default: the role's search path decides. */
	readonly portable: string | undefined;
}

/** Returns the schema that has the platform's tables. They stay where they are when a declaration changes. */
export async function findPlatformSchema(
	connection: ServerConnection,
	{ declared, portable }: PlatformSchemas,
): Promise<string | undefined> {
	const isPortable =
		portable === undefined ? sql`pg_table_is_visible(c.oid)` : sql`nspname = ${portable}`;
	const { rows } = await connection.execute(sql`
		select nspname::text as name from pg_class c join pg_namespace n on n.oid = relnamespace
		where relname = 'flotilla_migrations' and (nspname::text = ${declared} or ${isPortable})
		order by nspname::text = ${declared} desc`);
	return rows[0] && String(rows[0].name);
}

/** Whether the platform's tables are in a schema apart from the service's. A role named `flotilla` may have both in its own. */
export async function isSeparate(
	connection: ServerConnection,
	found: string,
	{ declared }: PlatformSchemas,
): Promise<boolean> {
	return found === declared && (await claimsIn(connection)).has(found);
}

/**
 * Returns the search path of a service that declares PostgreSQL. Its own schema is first, so that the tables which its
 * stored functions create go there.
 *
 * @param usual The search path that other clients of the database have.
 */
export function searchPathFor(
	declaration: DatabaseDeclaration,
	platform: string,
	usual = 'public',
): string {
	const own = [schemaOf(declaration) ?? 'public', platform, ...(declaration.searchPath ?? [])];
	return [...own.map((name) => `"${name}"`), usual, 'public']
		.filter((part) => part !== '')
		.join(', ');
}

/**
 * Returns the search path of other clients: that of the URL, the role or the database.
 *
 * @param isReplaced Whether this connection has a schema of the platform in its place.
 */
export async function usualSearchPath(
	connection: ServerConnection,
	isReplaced: boolean,
): Promise<string> {
	const { rows } = await connection.execute(
		sql`select setting, reset_val from pg_settings where name = 'search_path'`,
	);
	return String(isReplaced ? rows[0]?.reset_val : rows[0]?.setting);
}

/** Whether a schema has the platform's tables of some service. */
export async function hasPlatformTables(
	connection: ServerConnection,
	schema: string,
): Promise<boolean> {
	const { rows } = await connection.execute(
		sql`select from pg_tables where schemaname = ${schema} and tablename = 'flotilla_migrations'`,
	);
	return rows.length > 0;
}

export interface SchemaClaim {
	readonly service: string;
	/** The schema of the platform's tables. */
	readonly platform: string;
	/** The schema of the service's tables. */
	readonly schema: string;
	/** Whether the service names that schema, instead of getting the default. */
	readonly isNamed: boolean;
}

/**
 * Creates the platform's schema, and records there which schema the service uses: as the comment of a view, which
 * every role can read.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the service would share a schema without naming it.
 *   `FLOTILLA_DATA_MISMATCH`: it would leave its tables behind. Nothing was changed.
 */
export async function claimSchema(connection: ServerConnection, claim: SchemaClaim): Promise<void> {
	const { platform, schema } = claim;
	if ((await claimsIn(connection)).get(platform) === schema) return;
	await connection.lock();
	try {
		// The first lock belongs to this service only.
		await connection.execute(sql`select pg_advisory_xact_lock(hashtext('flotilla schemas'), 0)`);
		await checkClaim(connection, claim);
		// `if not exists` would need the right to create schemas, even where the schema exists.
		await connection.script(`
			do $$ begin if to_regnamespace('"${platform}"') is null then create schema "${platform}"; end if; end $$;
			create or replace view "${platform}".flotilla_schema as select '${schema}'::text as name;
			comment on view "${platform}".flotilla_schema is '${schema}'`);
	} catch (error) {
		await connection.rollBack().catch(() => {});
		throw error;
	}
	await connection.commit();
}

/** The schema of each service in this database, by the schema of its platform tables. */
async function claimsIn(connection: ServerConnection): Promise<ReadonlyMap<unknown, unknown>> {
	const { rows } = await connection.execute(sql`
		select nspname::text as platform, obj_description(c.oid, 'pg_class') as claimed
		from pg_class c join pg_namespace n on n.oid = relnamespace where relname = 'flotilla_schema'`);
	return new Map(rows.map(({ platform, claimed }) => [platform, claimed]));
}

async function checkClaim(
	connection: ServerConnection,
	{ service, platform, schema, isNamed }: SchemaClaim,
): Promise<void> {
	const claims = await claimsIn(connection);
	const other = claims.keys().find((one) => one !== platform && claims.get(one) === schema);
	if (other !== undefined && !isNamed) {
		const message = `'${service}' would share the schema ${schema} with the service whose platform tables are in the schema ${other}. Nothing was changed. Give it its own with \`database: { schema }\`, or write \`schema: '${schema}'\` to share that one.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	}
	const earlier = claims.get(platform);
	// A start that ended before its migrations has left only its claim.
	if (typeof earlier !== 'string' || !(await hasTables(connection, platform))) return;
	if (earlier === platform) return;
	if (!(await hasTables(connection, earlier)) || (await hasTables(connection, schema))) return;
	const message = `The tables of '${service}' are in the schema ${earlier}, but this start would use the schema ${schema}, which is empty. Nothing was changed. Declare the previous schema, or move the tables first.`;
	throw new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}

export async function hasTables(connection: ServerConnection, schema: string): Promise<boolean> {
	const { rows } = await connection.execute(
		sql`select from pg_tables where schemaname = ${schema} limit 1`,
	);
	return rows.length > 0;
}
