import type { DeterministicPostgres } from '@flotilla/pglite/simulation';
import { descriptionOf, textOf } from 'flotilla/internal';
import type { Table, TableUses } from './table-uses.ts';

/** Its block always fails, so that the open transaction keeps neither the locks nor the error of a question. */
export const askingFunction = `
	create function pg_catalog.flotilla_ask(question text) returns json language plpgsql as $$
	declare answer json;
	begin
		execute question into answer;
		raise exception 'undone';
	exception when others or query_canceled then
		return answer;
	end $$`;

/** Object ids below 16384 belong to the server. If two tables have one name, the one on the search path comes last. */
const TABLES = `
	select json_agg(json_build_object(
		'name', relname,
		'columns', array(select attname from pg_attribute where attrelid = t.oid and attnum > 0 and not attisdropped order by attnum),
		'primaryKey', array(
			select attname from pg_index join pg_attribute on attrelid = indrelid and attnum = any (indkey)
			where indrelid = t.oid and indisprimary),
		'keys', array(
			select attname from pg_attribute where attrelid = t.oid and (
				exists (select from pg_index where indrelid = t.oid and indisunique and attnum = any (indkey))
				or exists (select from pg_constraint where conrelid = t.oid and contype = 'f' and attnum = any (conkey)))),
		'hasDefaultOfSession', exists (
			select from pg_attrdef d
			left join pg_depend on classid = 'pg_attrdef'::regclass and objid = d.oid and refclassid = 'pg_proc'::regclass
			where adrelid = t.oid and strpos(concat(pg_get_expr(adbin, adrelid), pg_get_functiondef(refobjid)), 'current_setting') > 0)
	) order by pg_table_is_visible(t.oid))
	from pg_class t
	where t.oid >= 16384 and relkind in ('r', 'p') and not relispartition and not starts_with(relname, 'flotilla_')`;

/** Asks PostgreSQL's planner what statements read and write, within whatever transaction is open. It changes nothing. */
export class PostgresCatalogue {
	readonly #server: DeterministicPostgres;
	#tables: ReadonlyMap<string, Table> | undefined;

	constructor(server: DeterministicPostgres) {
		this.#server = server;
	}

	/** Call it when the schema may have changed. */
	forget(): void {
		this.#tables = undefined;
	}

	/** Returns `undefined` while the open transaction has failed. A statement without a plan uses the tables that it names. */
	usesOf(strings: readonly string[]): TableUses | undefined {
		const description = descriptionOf(strings, 'postgres');
		// Only this proves that the text is one statement. The server would run a second one.
		const plan = description.isUnderstood
			? this.#ask(`explain (generic_plan, format json) ${textOf(strings, 'postgres')}`)
			: null;
		const nodes = ((plan ?? []) as readonly { Plan: PlanNode }[]).flatMap(({ Plan }) =>
			nodesOf(Plan),
		);
		const tables = this.#readTables();
		if (plan === undefined || tables === undefined) return undefined;
		const tablesOf = (names: readonly unknown[]): readonly Table[] =>
			[...new Set(names)].flatMap((name) => tables.get(name as string) ?? []);
		// A plan shows the partitions of a table in its place, and omits one that cannot have a result.
		const named = description.isUnderstood
			? description.tables.map(({ name }) => name)
			: description.names;
		const { read = [], written = [] } = Object.groupBy(nodes, (node) =>
			node['Node Type'] === 'ModifyTable' ? 'written' : 'read',
		);
		return {
			read: tablesOf([...named, ...read.map((node) => node['Relation Name'])]),
			written: tablesOf(written.map((node) => node['Relation Name'])),
		};
	}

	#readTables(): ReadonlyMap<string, Table> | undefined {
		if (this.#tables !== undefined) return this.#tables;
		const tables = this.#ask(TABLES) as readonly Table[] | null | undefined;
		if (tables) this.#tables = new Map(tables.map((table) => [table.name, table]));
		return this.#tables;
	}

	/** Returns `null` if the question fails, and `undefined` if the server takes none. */
	#ask(question: string): unknown {
		const text = `convert_from(decode('${Buffer.from(question).toString('hex')}', 'hex'), 'utf8')`;
		try {
			return this.#server.run(`select pg_catalog.flotilla_ask(${text}) as answer`).rows[0]?.answer;
		} catch {
			return undefined;
		}
	}
}

interface PlanNode {
	readonly 'Node Type': string;
	readonly 'Relation Name'?: string;
	readonly Plans?: readonly PlanNode[];
}

function nodesOf(node: PlanNode): readonly PlanNode[] {
	return [node, ...(node.Plans ?? []).flatMap(nodesOf)];
}
