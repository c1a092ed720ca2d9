// Tables that the platform has not created: those of a baseline, and those that another tool manages.

import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import { containsPhrase } from '../../sql/ddl.ts';
import { tokenize } from '../../sql/lexer.ts';
import { sql } from '../statements/sql.ts';
import { type CreatedTable, createdTables } from './created-tables.ts';
import type { MigrationPlan, Step } from './migration-steps.ts';
import { schemaOf } from './service-schema.ts';

/** The number of missing names in a message. */
const NAMES_MAX = 10;

interface Baselined {
	readonly database: Database;
	readonly plan: MigrationPlan;
	readonly steps: readonly Step[];
}

/**
 * Returns the pending steps whose changes the database has already: all up to the baseline, or none.
 *
 * @throws {FlotillaError} `FLOTILLA_MIGRATION_FAILED`: it has only some of their tables and columns.
 */
export async function baselinedSteps(
	session: SqlSession,
	{ database, plan, steps }: Baselined,
	pending: readonly Step[],
): Promise<readonly Step[]> {
	const baseline = plan.declaration?.baseline;
	const own = steps.filter(({ owner }) => owner === 'service');
	if (baseline === undefined || !own.every((step) => pending.includes(step))) return [];
	const covered = own.slice(0, own.findIndex(({ name }) => name === baseline) + 1);
	const schema = schemaOf(plan.declaration);
	const tables = createdTables(
		covered.map((step) => step.sql),
		database.dialect,
		schema,
	);
	const subject = `The baseline '${baseline}' of '${database.name}'`;
	if (tables.length === 0) {
		const message = `${subject} cannot be compared with the database: the migrations up to it create no table. No migration has run. Put the existing schema into them, outside of comments.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	const lacking: string[] = [];
	let isEmpty = true;
	for (const table of tables) {
		const columns = await columnsOf(session, database, {
			...table,
			schema: table.schema ?? schema,
		});
		isEmpty &&= columns.length === 0;
		lacking.push(...lackingIn(table, columns));
	}
	if (isEmpty) return [];
	if (lacking.length === 0) return covered;
	const names = `${lacking.slice(0, NAMES_MAX).join(', ')}${lacking.length > NAMES_MAX ? ' and more' : ''}`;
	const message = `${subject} does not match the database, which has some of its tables, but lacks ${names}. No migration has run. Name the last migration that this database has, or bring it to that state.`;
	throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
}

function lackingIn({ name, columns }: CreatedTable, found: readonly string[]): readonly string[] {
	if (found.length === 0) return [name];
	const lacking = [...columns].filter((column) => !found.includes(column.toLowerCase()));
	return lacking.map((column) => `${name}.${column}`);
}

/** Returns the columns of a table in lower case, because SQLite ignores case. Empty if the table is missing. */
async function columnsOf(
	session: SqlSession,
	{ dialect }: Database,
	{ schema, name }: CreatedTable,
): Promise<readonly string[]> {
	const isInSchema =
		schema === undefined ? sql`pg_table_is_visible(c.oid)` : sql`nspname = ${schema}`;
	const { rows } = await session.query(
		dialect === 'sqlite'
			? sql`select name from pragma_table_info(${name})`
			: sql`select attname::text as name
				from pg_attribute join pg_class c on c.oid = attrelid join pg_namespace n on n.oid = relnamespace
				where relname = ${name} and ${isInSchema} and attnum > 0 and not attisdropped`,
	);
	return rows.map((row) => String(row.name).toLowerCase());
}

/**
 * Checks that the other tool has run. It may be ahead of this version or behind it, so one of the tables is enough.
 *
 * @throws {FlotillaError} `FLOTILLA_MIGRATION_FAILED`
 */
export async function checkManagedSchema(database: Database, plan: MigrationPlan): Promise<void> {
	const schema = schemaOf(plan.declaration);
	const scripts = plan.service.map(({ sql }) => (typeof sql === 'string' ? sql : sql.postgres));
	const tables = createdTables(scripts, 'postgres', schema);
	for (const table of tables) {
		const columns = await database.snapshot((session) =>
			columnsOf(session, database, { ...table, schema: table.schema ?? schema }),
		);
		if (columns.length > 0) return;
	}
	if (tables.length === 0) {
		// `drizzle-kit pull` writes its migration into a comment.
		if (!scripts.some((script) => containsPhrase(tokenize(script, 'postgres'), 'create table')))
			return;
		const any = sql`select from pg_tables where schemaname = ${schema} limit 1`;
		if ((await database.snapshot((session) => session.query(any))).rows.length > 0) return;
	}
	const { rows } = await database.snapshot((session) =>
		session.query(sql`select current_database()::text as name`),
	);
	const message = `The tables of '${database.name}' are managed elsewhere, but the schema ${schema} of the PostgreSQL database ${rows[0]?.name} has none of them. No migration has run. Run your migration tool first. For the database in the URL, use the layout 'schema'.`;
	throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
}
