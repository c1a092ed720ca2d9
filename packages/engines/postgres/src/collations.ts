// The tables of a portable service in a database whose locale is not "C". See `byte-order.ts`.

import { FlotillaError, isFlotillaError, sql } from 'flotilla';
import type { ServerConnection } from 'flotilla/engine';
import { inByteOrder } from './byte-order.ts';

/** Whether the locale of the database sorts and changes case as SQLite does. */
export async function hasByteOrder(connection: ServerConnection): Promise<boolean> {
	const { rows } = await connection.execute(sql`select 'B' < 'a' and lower('É') = 'É' as has`);
	return rows[0]?.has === true;
}

/** The relations of the service, without those of extensions. */
const OWN = sql`c.relnamespace = (select oid from pg_namespace where nspname = current_schema())
	and not exists (select from pg_depend where objid = c.oid and classid = 'pg_class'::regclass and deptype = 'e')`;

const DEFAULT_COLLATION = sql`(select oid from pg_collation where collprovider = 'd')`;

const ALTERING_TABLES = sql`
	select format('alter table %s %s', c.oid::regclass, string_agg(
		format('alter %I type %s collate "C"', attname, format_type(atttypid, atttypmod)), ', ' order by attnum)) as statement
	from pg_class c join pg_attribute on attrelid = c.oid
	where ${OWN} and relkind in ('r', 'p') and attnum > 0 and not attisdropped and attinhcount = 0
		and attcollation = ${DEFAULT_COLLATION}
	group by c.oid order by c.oid`;

/** A view keeps a column from being altered. These are the ones of which nothing is lost if they are created again. */
const PLAIN_VIEWS = sql`
	select c.oid::regclass::text as name, pg_get_viewdef(c.oid) as query from pg_class c
	where ${OWN} and relkind = 'v' and relacl is null and reloptions is null and not relhastriggers
		and pg_get_userbyid(relowner) = current_user and obj_description(c.oid, 'pg_class') is null
	order by c.oid`;

const EXPRESSION_INDEXES = sql`
	select c.oid::regclass::text as name, pg_get_indexdef(c.oid) as definition
	from pg_class c join pg_index on indexrelid = c.oid
	where ${OWN} and indexprs is not null and ${DEFAULT_COLLATION} = any(indcollation::oid[])`;

interface Tables {
	readonly service: string;
	/** Whether the service has created them all. */
	readonly areOwn: boolean;
}

/**
 * Gives the collation "C" to the columns that lack it, in one transaction: those of an earlier version, or of a stored function.
 * The server builds their indexes again.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: that is not possible. Nothing was changed.
 */
export async function convertColumns(
	connection: ServerConnection,
	{ service, areOwn }: Tables,
): Promise<void> {
	if ((await connection.execute(ALTERING_TABLES)).rows.length === 0) return;
	if (!areOwn) throw otherOrder(service, 'another program has created them, and may use them');
	await connection.lock();
	try {
		await convert(connection);
	} catch (error) {
		await connection.rollBack().catch(() => {});
		const isRejected =
			isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT') ||
			isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT');
		throw isRejected ? otherOrder(service, (error.cause as Error).message) : error;
	}
	await connection.commit();
}

async function convert(connection: ServerConnection): Promise<void> {
	// Another process may have had the lock first.
	const { rows: tables } = await connection.execute(ALTERING_TABLES);
	if (tables.length === 0) return;
	const { rows: views } = await connection.execute(PLAIN_VIEWS);
	if (views.length > 0) await connection.script(`drop view ${views.map(({ name }) => name)}`);
	for (const { statement } of tables) await connection.script(String(statement));
	for (const { name, query } of views)
		await connection.script(inByteOrder(`create view ${name} as ${query}`));
	// A query uses an index only if both have the same expression.
	for (const { name, definition } of (await connection.execute(EXPRESSION_INDEXES)).rows) {
		const adapted = inByteOrder(String(definition));
		if (adapted !== definition) await connection.script(`drop index ${name}; ${adapted}`);
	}
}

function otherOrder(service: string, reason: string): FlotillaError {
	const message = `The tables of '${service}' sort text by the locale of their database, unlike SQLite, and cannot be converted: ${reason}. Nothing was changed. To keep that order, declare \`database: { dialect: 'postgres' }\`. Otherwise let their owner give each text column \`collate "C"\`.`;
	return new FlotillaError('FLOTILLA_DATA_MISMATCH', message);
}
