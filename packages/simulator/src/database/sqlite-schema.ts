import { constants, DatabaseSync } from 'node:sqlite';
import { runOutside } from '../kernel/kernel.ts';
import { memoizedBySql } from './parsed-sql.ts';
import type { Table, TableUses } from './table-uses.ts';

export interface SqliteUses extends TableUses {
	/** Whether it reads the state of SQLite itself, which changes without a write to a table. */
	readonly readsInternalState: boolean;
}

const DEFINITIONS = `
	select json_group_array(sql order by type <> 'table', rowid) as list from sqlite_schema where sql is not null`;

const TABLES = `
	select t.name, t.type = 'virtual' as is_virtual,
		(select json_group_array(name order by cid) from pragma_table_info(t.name)) as columns,
		(select json_group_array(name) from pragma_table_info(t.name) where pk > 0) as primary_key,
		(select json_group_array(name) from (
			select c.name from pragma_index_list(t.name) i, pragma_index_info(i.name) c where i."unique" and c.name is not null
			union select "from" from pragma_foreign_key_list(t.name))) as other_keys
	from pragma_table_list t
	where t.schema = 'main' and t.type <> 'view' and substr(t.name, 1, 7) <> 'sqlite_'`;

const WRITES: readonly number[] = [
	constants.SQLITE_INSERT,
	constants.SQLITE_UPDATE,
	constants.SQLITE_DELETE,
];
const INTERNAL_PREFIXES = ['sqlite_', 'pragma_', 'dbstat'];
const INTERNAL_FUNCTIONS = ['changes', 'total_changes', 'last_insert_rowid'];

const schemaFor = memoizedBySql((definitions) => new SqliteSchema(JSON.parse(definitions)));

/** Returns the present schema of a database, without its temporary and attached tables. */
export function schemaOf(database: DatabaseSync): SqliteSchema {
	return runOutside(() => schemaFor(String(database.prepare(DEFINITIONS).get()?.list)));
}

/**
 * Asks SQLite's authorizer what statements read and write. It compiles them on an empty copy of a schema, so the database
 * itself notices nothing, and all runs with that schema share the answers.
 */
export class SqliteSchema {
	/** Whether it has a virtual table, whose module may use other tables without the authorizer. */
	readonly hasVirtualTable: boolean;
	readonly #copy = new DatabaseSync(':memory:', { enableDoubleQuotedStringLiterals: false });
	/** By their names in lower case. */
	readonly #tables: ReadonlyMap<string, Table>;
	/** The name of the table to which each root page belongs. */
	readonly #owners: ReadonlyMap<unknown, string>;

	constructor(definitions: readonly string[]) {
		for (const definition of definitions) {
			try {
				this.#copy.exec(definition);
			} catch {
				// SQLite creates its own tables, and those behind a virtual one.
			}
		}
		const rows = this.#copy.prepare(TABLES).all();
		this.hasVirtualTable = rows.some((row) => row.is_virtual === 1);
		this.#tables = new Map(rows.map(tableOf).map((table) => [table.name.toLowerCase(), table]));
		const pages = this.#copy.prepare('select rootpage, tbl_name from sqlite_schema').all();
		this.#owners = new Map(pages.map((row) => [row.rootpage, String(row.tbl_name).toLowerCase()]));
	}

	/** Returns `undefined` if SQLite cannot compile the statement. */
	readonly usesOf: (sql: string) => SqliteUses | undefined = memoizedBySql((sql) => {
		try {
			return runOutside(() => this.#ask(sql));
		} catch {
			return undefined;
		}
	});

	#ask(sql: string): SqliteUses {
		// The check of a foreign key is no read of the app, but its action is a write.
		const { read, called, written: named } = this.#compile(sql, false);
		const written = named.size === 0 ? named : this.#compile(sql, true).written;
		const tablesOf = (names: ReadonlySet<string>): readonly Table[] =>
			[...names].flatMap((name) => this.#tables.get(name) ?? []);
		return {
			read: tablesOf(read),
			written: tablesOf(written),
			readsInternalState:
				INTERNAL_FUNCTIONS.some((name) => called.has(name)) ||
				[...read].some((name) => INTERNAL_PREFIXES.some((prefix) => name.startsWith(prefix))),
		};
	}

	#compile(sql: string, withForeignKeys: boolean): Record<Use, ReadonlySet<string>> {
		const [read, written, called] = [new Set<string>(), new Set<string>(), new Set<string>()];
		this.#copy.exec(`pragma foreign_keys = ${withForeignKeys}`);
		this.#copy.setAuthorizer((action, table, detail) => {
			if (action === constants.SQLITE_READ) read.add(String(table).toLowerCase());
			else if (WRITES.includes(action)) written.add(String(table).toLowerCase());
			else if (action === constants.SQLITE_FUNCTION) called.add(String(detail).toLowerCase());
			// Some pragmas take effect when they are compiled.
			return action === constants.SQLITE_PRAGMA ? constants.SQLITE_DENY : constants.SQLITE_OK;
		});
		try {
			const program = this.#copy.prepare(`explain ${sql}`);
			// The authorizer omits a table that only `using` or `natural` reads. The program opens it all the same.
			for (const { opcode, p2 } of withForeignKeys ? [] : program.all()) {
				if (opcode === 'OpenRead' || opcode === 'ReopenIdx')
					read.add(this.#owners.get(p2) ?? 'sqlite_schema');
			}
		} finally {
			this.#copy.setAuthorizer(null);
		}
		return { read, written, called };
	}
}

type Use = 'read' | 'written' | 'called';

function tableOf(row: Readonly<Record<string, unknown>>): Table {
	const listOf = (json: unknown): readonly string[] => JSON.parse(String(json));
	const primaryKey = listOf(row.primary_key);
	return {
		name: String(row.name),
		columns: listOf(row.columns),
		primaryKey,
		keys: [...new Set([...primaryKey, ...listOf(row.other_keys)])],
		hasDefaultOfSession: false,
	};
}
