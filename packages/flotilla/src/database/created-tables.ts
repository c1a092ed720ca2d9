import { statementsOf, withPlainNames } from './portable-sql.ts';

/** A table that migrations leave. Names are as PostgreSQL stores them. */
export interface CreatedTable {
	/** `undefined` for the schema in which the migrations run. */
	readonly schema: string | undefined;
	readonly name: string;
	readonly columns: Set<string>;
}

const TABLE = '(?:([\\w$]+)\\.)?([\\w$]+)';
const CREATE = new RegExp(`^create (?:unlogged )?table (?:if not exists )?${TABLE} ?(.*)$`);
const ALTER = new RegExp(`^alter table (?:if exists )?(?:only )?${TABLE} (.*)$`);
const DROP = /^drop table (?:if exists )?(.*?)(?: cascade| restrict)?$/;

/** These words begin a constraint instead of a column. */
const NO_COLUMN = '(?!(?:constraint|unique|primary|foreign|check|exclude|like)\\b)';
const COLUMN = new RegExp(`^${NO_COLUMN}([\\w$]+)`);
const ADD_COLUMN = new RegExp(`^add (?:column )?(?:if not exists )?${NO_COLUMN}([\\w$]+)`);
const DROP_COLUMN = /^drop (?:column )?(?:if exists )?([\w$]+)/;
const RENAME_COLUMN = /^rename (?:column )?([\w$]+) to ([\w$]+)$/;
const MOVE = /^(?:set schema ([\w$]+)|rename to ([\w$]+))$/;

/**
 * Lists the tables and columns that exist after some scripts. Matches patterns instead of parsing SQL, so it misses
 * the effects of functions and `do` blocks.
 *
 * @param ownSchema The schema in which they run.
 */
export function createdTables(
	scripts: readonly string[],
	ownSchema?: string,
): readonly CreatedTable[] {
	const tables = new Tables(ownSchema);
	for (const statement of scripts.flatMap(statementsOf)) tables.apply(statement);
	return tables.all;
}

class Tables {
	all: readonly CreatedTable[] = [];
	readonly #ownSchema: string | undefined;
	/** The quoted names, each of which stands in a statement as `$INDEX`. */
	readonly #quoted: string[] = [];

	constructor(ownSchema: string | undefined) {
		this.#ownSchema = ownSchema;
	}

	apply(statement: string): void {
		const code = withPlainNames(statement, (name) => `$${this.#quoted.push(name) - 1}`)
			.replaceAll(/\s+/g, ' ')
			.trim()
			.toLowerCase();
		const [created, altered, dropped] = [CREATE, ALTER, DROP].map((one) => one.exec(code));
		if (created) this.#create(created);
		if (altered) for (const change of itemsOf(altered[3] ?? '')) this.#alter(altered, change);
		for (const item of itemsOf(dropped?.[1] ?? '')) {
			const table = this.#find(new RegExp(TABLE).exec(item) ?? []);
			this.all = this.all.filter((one) => one !== table);
		}
	}

	#create(match: readonly (string | undefined)[]): void {
		if (this.#find(match) !== undefined) return;
		const definition = match[3] ?? '';
		const items = definition.startsWith('(') ? itemsOf(definition.slice(1)) : [];
		const columns = items.flatMap((item) => COLUMN.exec(item)?.[1] ?? []);
		const table = { ...this.#identify(match), columns: new Set(columns.map(this.#nameOf)) };
		this.all = [...this.all, table];
	}

	#alter(match: readonly (string | undefined)[], change: string): void {
		const table = this.#find(match);
		if (table === undefined) return;
		const [, from, to] = RENAME_COLUMN.exec(change) ?? [];
		const removed = from ?? DROP_COLUMN.exec(change)?.[1];
		const added = to ?? ADD_COLUMN.exec(change)?.[1];
		if (removed !== undefined) table.columns.delete(this.#nameOf(removed));
		if (added !== undefined) table.columns.add(this.#nameOf(added));
		const [, schema = match[1], name = match[2]] = MOVE.exec(change) ?? [];
		this.all = this.all.map((one) =>
			one === table ? { ...one, ...this.#identify(['', schema, name]) } : one,
		);
	}

	#find(match: readonly (string | undefined)[]): CreatedTable | undefined {
		const { schema, name } = this.#identify(match);
		return this.all.find((one) => one.schema === schema && one.name === name);
	}

	#identify([, schemaWord, word = '']: readonly (string | undefined)[]): Omit<
		CreatedTable,
		'columns'
	> {
		const schema = schemaWord && this.#nameOf(schemaWord);
		return { schema: schema === this.#ownSchema ? undefined : schema, name: this.#nameOf(word) };
	}

	readonly #nameOf = (word: string): string =>
		word.startsWith('$') ? (this.#quoted[Number(word.slice(1))] ?? word) : word;
}

/** Splits a list at its own commas. An unmatched closing parenthesis ends it. */
function itemsOf(list: string): readonly string[] {
	const flat = list.replaceAll(/\([^()]*\)|\[[^[\]]*\]/g, ' ');
	if (flat !== list) return itemsOf(flat);
	const [own = ''] = list.split(')');
	return own.split(',').map((item) => item.trim());
}
