// A new database starts from the schemas of the platform. It must equal one that has run every migration.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestOptions, test } from 'node:test';
import { app, contract, service, sql } from 'flotilla';
import { type Database, type Databases, nodeHost, type SqlRow } from 'flotilla/engine';
import { codeOf } from 'flotilla/internal';
import { locks } from 'flotilla/locks';
import { migrate } from '../../packages/flotilla/src/database/migrations/migrate.ts';
import type { PlatformMigration } from '../../packages/flotilla/src/database/migrations/migration.ts';
import { planOf } from '../../packages/flotilla/src/run/features.ts';

const Notes = contract('notes', { version: 1 });
const notes = service(Notes, { migrations: [], uses: [locks] }, () => ({}));

/** Selects the `kind`, `name` and `definition` of everything in the schema. */
const catalogs = {
	sqlite: `select type as kind, name, coalesce(sql, '') as definition from sqlite_schema`,
	postgres: `
		with relations as (select * from pg_class where relnamespace = current_schema()::regnamespace)
		select case relkind when 'r' then 'table' else relkind::text end as kind, relname::text as name,
			concat_ws(' ', relpersistence, reloptions, pg_get_indexdef(oid)) as definition from relations
		union all select 'columns', relname::text, string_agg(concat_ws(' ', attname, format_type(atttypid, atttypmod),
			attcollation::regcollation, attnotnull, attidentity, attstorage, attoptions, pg_get_expr(adbin, adrelid)), ', ' order by attnum)
			from relations join pg_attribute on attrelid = relations.oid left join pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
			where attnum > 0 and not attisdropped group by relname
		union all select 'constraint', conname::text, pg_get_constraintdef(oid) from pg_constraint
			where conrelid in (select oid from relations)
		union all select 'trigger', tgname::text, pg_get_triggerdef(oid) from pg_trigger
			where tgrelid in (select oid from relations) and not tgisinternal
		union all select 'function', proname::text, pg_get_functiondef(oid) from pg_proc
			where pronamespace = current_schema()::regnamespace`,
};

/** The objects of a database and the rows of its tables, without layout, comments and the name of its schema. */
async function contentOf(database: Database): Promise<Record<string, unknown>> {
	const select = async (text: string): Promise<readonly SqlRow[]> => {
		const statement = sql(Object.assign([text], { raw: [text] }));
		return (await database.snapshot((session) => session.query(statement))).rows;
	};
	const content: Record<string, unknown> = {};
	for (const { kind, name, definition } of await select(catalogs[database.dialect])) {
		const text = String(definition).replaceAll(/\w+\.(?=flotilla_)/g, '');
		content[`${kind} ${name}`] = codeOf(text, database.dialect)
			.map(({ value }) => value)
			.join(' ');
		if (kind !== 'table' || name === 'sqlite_sequence') continue;
		const rows = await select(`select * from ${name}`);
		content[`rows ${name}`] = rows
			.map((row) => JSON.stringify({ ...row, applied_at_ms: 0 }))
			.sort();
	}
	return content;
}

async function contentAfter(
	databases: Databases,
	change: (migration: PlatformMigration) => PlatformMigration,
): Promise<Record<string, unknown>> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'new-database-'));
	const database = await databases.open('notes', { directory: directory.path });
	try {
		const planned = { databases: new Map([['notes', database]]), isOnServer: false };
		for (const { plan } of planOf(app('notes', [notes]), notes, planned)) {
			await migrate(database, { ...plan, platform: plan.platform.map(change) }, nodeHost());
		}
		return await contentOf(database);
	} finally {
		await database.close();
	}
}

export function testNewDatabase(
	name: string,
	databases: () => Databases,
	options: TestOptions = {},
): void {
	test(`a new database equals one that has run every migration, on ${name}`, options, async () => {
		const migrated = await contentAfter(databases(), ({ result: _, ...migration }) => migration);
		assert.ok('table flotilla_jobs' in migrated);
		assert.deepEqual(await contentAfter(databases(), (migration) => migration), migrated);
	});

	test(`a new database runs no migration that a schema covers, on ${name}`, options, async () => {
		const content = await contentAfter(databases(), (migration) =>
			migration.result
				? { ...migration, sql: 'create table history (n bigint)', transaction: true }
				: migration,
		);
		assert.equal('table history' in content, false);
		for (const table of ['once', 'log', 'jobs', 'sagas'])
			assert.ok(`table flotilla_${table}` in content, table);
	});
}
