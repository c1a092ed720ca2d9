import type { SqliteConnection } from '../../database/sqlite/sqlite-connection.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { codeOf } from '../../sql/lexer.ts';
import { hasPhrase } from '../../sql/tokens.ts';

/** A table of a service or of the platform. */
export interface Table {
	readonly name: string;
	readonly sql: string;
	/** The quoted columns of its primary key. */
	readonly key: readonly string[];
	readonly isKeyNullable: boolean;
}

export function quoted(name: unknown): string {
	return `"${String(name).replaceAll('"', '""')}"`;
}

export function tablesOf(connection: SqliteConnection): readonly Table[] {
	const select = `
		select t.name, t.sql, min(c."notnull") = 0 as is_nullable,
			json_group_array(c.name order by c.pk) filter (where c.pk > 0) as key
		from sqlite_schema t left join pragma_table_info(t.name) c on c.pk > 0
		where t.type = 'table' and t.name not glob 'sqlite_*' group by t.name`;
	const rows = connection.prepare(select).all([]);
	return rows.map((row) => ({
		name: String(row.name),
		sql: String(row.sql),
		key: JSON.parse(String(row.key)).map(quoted),
		isKeyNullable: row.is_nullable === 1,
	}));
}

/** The error for SQL whose effect would not reach the other members, or differ there. */
export function unreplicable(problem: string): FlotillaError {
	const message = `A replicated database rejects ${problem}.`;
	return new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
}

/**
 * Rejects tables whose changes a changeset cannot carry, and makes the others reject a null in their key, as
 * PostgreSQL does. SQLite accepts such a row, and silently leaves it out of changesets.
 */
export function guardTables(connection: SqliteConnection): void {
	const wanted = new Map<unknown, { readonly table: string; readonly sql: string }>();
	for (const table of tablesOf(connection)) {
		checkTable(table);
		if (!table.isKeyNullable) continue;
		const { name, key } = table;
		const reason = `NOT NULL constraint failed: ${name}.${key.join(', ')}`.replaceAll(/['"]/g, '');
		for (const event of ['insert', `update of ${key}`]) {
			const sql = `after ${event} on main.${quoted(name)}
				when ${key.map((column) => `new.${column} is null`).join(' or ')}
				begin select raise(abort, '${reason}'); end`;
			wanted.set(`${name}: ${event}`, { table: name, sql });
		}
	}
	const present = `select name, tbl_name from sqlite_temp_schema where type = 'trigger'`;
	for (const { name, tbl_name } of connection.prepare(present).all([])) {
		if (wanted.get(name)?.table === tbl_name) wanted.delete(name);
		else connection.exec(`drop trigger temp.${quoted(name)}`);
	}
	for (const [name, { sql }] of wanted) {
		connection.exec(`create temp trigger ${quoted(name)} ${sql}`);
	}
}

/** Rejects a database that was filled outside of a group with anything that a group would have rejected. */
export function checkContent(connection: SqliteConnection): void {
	const runsCode = `
		select iif(type = 'table', 'virtual table', type) as kind, name from sqlite_schema
		where type = 'trigger' or type = 'table' and rootpage = 0`;
	const [found] = connection.prepare(runsCode).all([]);
	if (found) throw unreplicable(`the ${found.kind} ${found.name}. Do its work in the transactions`);
	for (const table of tablesOf(connection)) {
		checkTable(table);
		const hasNull = table.key.map((column) => `${column} is null`).join(' or ');
		if (
			connection.prepare(`select 1 from ${quoted(table.name)} where ${hasNull} limit 1`).all([])
				.length > 0
		) {
			throw unreplicable(`a row of ${table.name} with a null in its primary key. Give it a value`);
		}
	}
}

function checkTable({ name, sql, key }: Table): void {
	if (key.length === 0) throw unreplicable(`the table ${name}, which has no primary key. Add one`);
	if (hasPhrase(codeOf(sql, 'sqlite'), 'on conflict')) {
		throw unreplicable(`\`on conflict\` in the table ${name}. Move it into the statements`);
	}
}

/** Rejects a `drop table` that has changed the rows of another table. */
export function checkDropped(connection: SqliteConnection): void {
	const select = `
		select t.name, k."table" as parent from sqlite_schema t, pragma_foreign_key_list(t.name) k
		where (select foreign_keys from pragma_foreign_keys) and t.type = 'table'
			and k.on_delete not in ('NO ACTION', 'RESTRICT')
			and lower(k."table") not in (select lower(name) from sqlite_schema)`;
	const [child] = connection.prepare(select).all([]);
	if (child === undefined) return;
	throw unreplicable(`to drop ${child.parent}, to which ${child.name} refers. Drop that one first`);
}

const MAY_DEFER = `t.type = 'table' and lower(t.sql) like '%initially%deferred%'`;

/** Whether `checkForeignKeys` has a table to check. */
export function mayDeferForeignKeys(connection: SqliteConnection): boolean {
	return connection.prepare(`select 1 from sqlite_schema t where ${MAY_DEFER}`).all([]).length > 0;
}

/** Checks deferred foreign keys, which SQLite would check at COMMIT: after the decision. */
export function checkForeignKeys(connection: SqliteConnection): void {
	const select = `
		select t.name from sqlite_schema t, pragma_foreign_key_check(t.name)
		where ${MAY_DEFER} limit 1`;
	const [table] = connection.prepare(select).all([]);
	if (table === undefined) return;
	const message = `A deferred foreign key of the table ${table.name} rejected a transaction.`;
	const details = { kind: 'foreign-key' };
	throw new FlotillaError('FLOTILLA_DATABASE_CONSTRAINT', message, { details });
}
