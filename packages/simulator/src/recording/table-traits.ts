import type { Migration, Service } from 'flotilla';
import type { Dialect } from 'flotilla/engine';
import { type SqlShape, shapeOf } from './sql-shape.ts';

const TABLE = /^(?:create|alter) table (?:if (?:not )?exists )?(?:only )?(?:\w+\.)?(\w+)/;

const VIEW = /^create (?:or replace )?view (?:if not exists )?(?:\w+\.)?(\w+)/;

type Trait = 'default tenant' | 'unique id' | 'action on delete';

const PATTERNS: Readonly<Record<Trait, RegExp>> = {
	/** Its inserts need not name the tenant, as is usual with row-level security. */
	'default tenant': /\bdefault [^,]*?\b(?:current_setting|[\w.]*tenant\w*) ?\(/,
	/** Its primary key is the column `id` alone. */
	'unique id': /[(,] ?id [^,]*\bprimary key|\bprimary key ?\( ?id ?\)/,
	/** A deletion in another table changes its rows, without a statement that shows it. */
	'action on delete': /\bon delete (?:set |cascade)/,
};

const DEFINITIONS = /^create table [^(]*\((.*)\)[^()]*$/;
const CONSTRAINT = /^(?:constraint|primary key|foreign key|unique|check|exclude using)\b/;
/** Also finds a statement within another, as in `do $$`. */
const CHANGED = /\b(?:alter|drop) table (?:if exists )?(?:only )?(?:\w+\.)?(\w+)/;
const RENAMED = / rename to (\w+)$/;
const ADDED_COLUMN = /\badd column (?:if not exists )?(\w+)/g;

/** The properties of tables that their migrations show, as far as patterns find them. */
export class TableTraits {
	readonly #found = new Set<string>();
	/** By `SERVICE TABLE`. */
	readonly #columns = new Map<string, readonly string[] | undefined>();
	/** The tables behind each view, by `SERVICE VIEW`. */
	readonly #views = new Map<string, readonly string[]>();

	add({ contract, migrations = [] }: Service): void {
		const statements = statementsIn(migrations, 'postgres');
		for (const statement of statements) {
			const [, view] = VIEW.exec(statement) ?? [];
			if (view !== undefined) {
				const { tables } = this.withoutViews(contract.name, shapeOf([statement]));
				this.#views.set(`${contract.name} ${view}`, tables);
			}
			const [, table] = TABLE.exec(statement) ?? [];
			if (table === undefined) continue;
			this.#views.delete(`${contract.name} ${table}`);
			for (const [trait, pattern] of Object.entries(PATTERNS)) {
				if (pattern.test(statement)) this.#found.add(`${contract.name} ${table} ${trait}`);
			}
		}
		const inSqlite = tablesAfter(statementsIn(migrations, 'sqlite'));
		for (const [table, columns] of tablesAfter(statements)) {
			if (columns?.join() === inSqlite.get(table)?.join())
				this.#columns.set(`${contract.name} ${table}`, columns);
		}
	}

	/** Replaces the views that a query reads by their tables, because those are what others write. */
	withoutViews(service: string, shape: SqlShape): SqlShape {
		const isView = (name: string): boolean => this.#views.has(`${service} ${name}`);
		if (this.#views.size === 0 || shape.target !== undefined || !shape.tables.some(isView))
			return shape;
		const tables = shape.tables.flatMap((name) => this.#views.get(`${service} ${name}`) ?? name);
		return { ...shape, tables: [...new Set(tables)], hasView: true };
	}

	/** @param table As `SERVICE TABLE`. */
	has(table: string, trait: Trait): boolean {
		return this.#found.has(`${table} ${trait}`);
	}

	/** The columns in their order and in lower case, if they are known. @param table As `SERVICE TABLE`. */
	columnsOf(table: string): readonly string[] | undefined {
		return this.#columns.get(table);
	}
}

function statementsIn(migrations: readonly Migration[], dialect: Dialect): readonly string[] {
	return migrations
		.map(({ sql }) => (typeof sql === 'string' ? sql : sql[dialect]))
		.filter((script) => /\b(?:table|view)\b/i.test(script))
		.flatMap((script) => shapeOf([script]).text.split(/ ?; ?/));
}

/** The columns of each table; `undefined` if their order is unknown. */
function tablesAfter(statements: readonly string[]): Map<string, readonly string[] | undefined> {
	const tables = new Map<string, readonly string[] | undefined>();
	for (const statement of statements) {
		const [, table] = TABLE.exec(statement) ?? [];
		const [, changed = ''] = CHANGED.exec(statement) ?? [];
		const [, newName] = RENAMED.exec(statement) ?? [];
		if (table === undefined) tables.delete(changed);
		else if (newName === undefined) tables.set(table, columnsAfter(statement, tables.get(table)));
		else tables.set(newName, tables.get(table)).delete(table);
	}
	return tables;
}

/** The names in a list of definitions such as `id text, total bigint`, in lower case. */
export function columnNamesOf(definitions: string): readonly string[] | undefined {
	return columnsAfter(shapeOf([`create table t (${definitions})`]).text, undefined);
}

function columnsAfter(
	statement: string,
	before: readonly string[] | undefined,
): readonly string[] | undefined {
	if (statement.startsWith('alter ')) {
		if (/\b(?:rename|drop)\b|\badd (?!column |constraint )/.test(statement)) return undefined;
		const added = statement.matchAll(ADDED_COLUMN).map(([, column]) => column as string);
		return before && [...new Set([...before, ...added])];
	}
	if (before !== undefined) return before;
	let [, definitions] = DEFINITIONS.exec(statement) ?? [];
	if (definitions === undefined || /\b(?:as select|like|inherits)\b/.test(statement))
		return undefined;
	for (let outer = ''; outer !== definitions;) {
		outer = definitions;
		definitions = outer.replaceAll(/'[^']*'|\([^()']*\)|\[[^[\]']*\]/g, ' ');
	}
	return definitions
		.split(',')
		.map((one) => one.trim())
		.flatMap((one) => (CONSTRAINT.test(one) ? [] : one.split(' ', 1)));
}
