import type { Dialect } from '../../host/database.ts';
import type { QualifiedName } from '../../sql/cursor.ts';
import { nameAfter, nameAt, type PlacedName, statementsIn } from '../../sql/ddl.ts';
import type { Token } from '../../sql/lexer.ts';
import { afterPhrase, beginsWith, isSyntax, itemsAt, nameOf } from '../../sql/tokens.ts';

/** A table that migrations leave. Names are as PostgreSQL stores them. */
export interface CreatedTable {
	/** `undefined` for the schema in which the migrations run. */
	readonly schema: string | undefined;
	readonly name: string;
	readonly columns: Set<string>;
}

/** These words begin a constraint instead of a column. */
const NO_COLUMN = 'constraint|unique|primary|foreign|check|exclude|like';

/**
 * Lists the tables and columns that exist after some scripts. It misses the effects of functions and `do` blocks.
 *
 * @param ownSchema The schema in which they run.
 */
export function createdTables(
	scripts: readonly string[],
	dialect: Dialect,
	ownSchema?: string,
): readonly CreatedTable[] {
	const tables = new Tables(ownSchema);
	for (const script of scripts) {
		for (const { tokens } of statementsIn(script, dialect)) tables.apply(tokens);
	}
	return tables.all;
}

class Tables {
	all: readonly CreatedTable[] = [];
	readonly #ownSchema: string | undefined;

	constructor(ownSchema: string | undefined) {
		this.#ownSchema = ownSchema;
	}

	apply(tokens: readonly Token[]): void {
		const created = nameAfter(tokens, 'create unlogged? table');
		if (created) this.#create(created, tokens);
		const altered = nameAfter(tokens, 'alter table');
		if (altered) for (const change of itemsAt(tokens, altered.next)) this.#alter(altered, change);
		const dropped = nameAfter(tokens, 'drop table');
		if (dropped) for (const item of itemsAt(tokens, dropped.at)) this.#drop(nameAt(item, 0));
	}

	#create(table: PlacedName, tokens: readonly Token[]): void {
		if (this.#find(table) !== undefined) return;
		const items = isSyntax(tokens[table.next], '(') ? itemsAt(tokens, table.next + 1) : [];
		const columns = items.flatMap((item) =>
			beginsWith(item, NO_COLUMN) ? [] : (nameOf(item[0]) ?? []),
		);
		this.all = [...this.all, { ...this.#identify(table), columns: new Set(columns) }];
	}

	#alter(altered: QualifiedName, change: readonly Token[]): void {
		const table = this.#find(altered);
		if (table === undefined || beginsWith(change, `add|drop|rename ${NO_COLUMN}`)) return;
		const wordAfter = (phrase: string) => nameOf(change[afterPhrase(change, 0, phrase)]);
		const renamed = wordAfter('rename column? _ to');
		const removed = nameAfter(change, renamed === undefined ? 'drop column?' : 'rename column?');
		const added = renamed ?? nameAfter(change, 'add column?')?.name;
		if (removed !== undefined) table.columns.delete(removed.name);
		if (added !== undefined) table.columns.add(added);
		const moved = this.#identify({
			schema: wordAfter('set schema') ?? altered.schema,
			name: wordAfter('rename to') ?? altered.name,
		});
		this.all = this.all.map((one) => (one === table ? { ...one, ...moved } : one));
	}

	#drop(dropped: QualifiedName | undefined): void {
		const table = dropped && this.#find(dropped);
		this.all = this.all.filter((one) => one !== table);
	}

	#find(table: QualifiedName): CreatedTable | undefined {
		const { schema, name } = this.#identify(table);
		return this.all.find((one) => one.schema === schema && one.name === name);
	}

	#identify({ schema, name }: QualifiedName): QualifiedName {
		return { schema: schema === this.#ownSchema ? undefined : schema, name };
	}
}
