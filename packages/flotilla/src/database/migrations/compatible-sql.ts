import type { Dialect } from '../../host/database.ts';
import type { QualifiedName } from '../../sql/cursor.ts';
import {
	createdIndex,
	nameAfter,
	nameAt,
	type PlacedName,
	referencedTables,
	shown,
	skipping,
	statementsIn,
} from '../../sql/ddl.ts';
import type { Token } from '../../sql/lexer.ts';
import {
	afterPhrase,
	beginsWith,
	hasPhrase,
	indexOfPhrase,
	isSyntax,
	itemsAt,
} from '../../sql/tokens.ts';

type Tokens = readonly Token[];

/**
 * Finds a statement of a migration that may break running older versions, and describes it;
 * `undefined` if all are additions: new tables, views and types, nullable columns or ones with a default,
 * indexes that are not unique. A statement that it does not know is no addition.
 *
 * @param schema The schema of the tables whose names have none.
 */
export function incompatibleStatement(
	sql: string,
	dialect: Dialect,
	schema = 'public',
): string | undefined {
	const created = new NewTables(schema);
	const found = statementsIn(sql, dialect).find(({ tokens }) => !isAddition(tokens, created));
	return found && shown(found);
}

/** The tables that a migration creates. No older version uses them. */
class NewTables {
	readonly #keys = new Set<string>();
	readonly #schema: string;

	constructor(schema: string) {
		this.#schema = schema;
	}

	add(table: QualifiedName): void {
		this.#keys.add(this.#keyOf(table));
	}

	has(table: QualifiedName | undefined): boolean {
		return table !== undefined && this.#keys.has(this.#keyOf(table));
	}

	#keyOf({ schema = this.#schema, name }: QualifiedName): string {
		return JSON.stringify([schema, name]);
	}
}

function isAddition(tokens: Tokens, created: NewTables): boolean {
	const table = nameAfter(tokens, 'create table');
	if (table !== undefined) {
		if (afterPhrase(tokens, table.next, '(|as') === -1) return false;
		// With `if not exists`, an older table may have the same name.
		if (!beginsWith(tokens, 'create table if not exists')) created.add(table);
		return !hasPhrase(tokens, 'inherits') && !restrictsOthers(tokens, created);
	}
	if (created.has(changedTable(tokens))) return !restrictsOthers(tokens, created);
	if (addsObject(tokens)) return true;
	return addsColumns(tokens) && !restrictsOthers(tokens, created);
}

/** Returns the one table that a statement changes. */
function changedTable(tokens: Tokens): PlacedName | undefined {
	if (beginsWith(tokens, 'create trigger|policy'))
		return nameAt(tokens, indexOfPhrase(tokens, 'on') + 1);
	return (
		nameAfter(tokens, 'alter table') ??
		nameAfter(tokens, 'insert into') ??
		createdIndex(tokens)?.table
	);
}

/** No older version knows these objects, or reads these values before a newer one has written them. */
function addsObject(tokens: Tokens): boolean {
	const type = nameAfter(tokens, 'alter type');
	if (type !== undefined) return afterPhrase(tokens, type.next, 'add value') !== -1;
	return (
		beginsWith(tokens, 'create view|type|domain|sequence|schema|extension|function|index') ||
		beginsWith(tokens, 'comment on')
	);
}

/** Whether a statement adds columns to a table, and rows without them can still be inserted. */
function addsColumns(tokens: Tokens): boolean {
	const table = nameAfter(tokens, 'alter table');
	const changes = table === undefined ? [] : itemsAt(tokens, table.next);
	return changes.length > 0 && changes.every((change) => addsOptionalColumn(outermost(change)));
}

function addsOptionalColumn(change: Tokens): boolean {
	if (!beginsWith(change, 'add') || beginsWith(change, 'add foreign|exclude')) return false;
	if (hasPhrase(change, 'unique|primary|check|generated|constraint')) return false;
	const hasDefault = change.some(
		(token, at) =>
			isSyntax(token, 'default') &&
			!isSyntax(change[at - 1], 'set') &&
			!isSyntax(change[at + 1], 'null'),
	);
	return hasDefault || !hasPhrase(change, 'not null');
}

/** Leaves out what stands in parentheses. */
function outermost(tokens: Tokens): Tokens {
	let depth = 0;
	return tokens.filter((token) => {
		if (isSyntax(token, ')')) depth--;
		return (isSyntax(token, '(') ? depth++ : depth) === 0;
	});
}

/** Whether a foreign key prevents older versions from deleting rows of a table that they know. */
function restrictsOthers(tokens: Tokens, created: NewTables): boolean {
	return referencedTables(tokens).some((table) => {
		if (created.has(table)) return false;
		const { next } = table;
		const rules = isSyntax(tokens[next], '(') ? indexOfPhrase(tokens, ')', next) + 1 : next;
		const onUpdate = 'on update set|no? cascade|restrict|null|default|action';
		const onDelete = skipping(tokens, rules, 'match _', onUpdate);
		return afterPhrase(tokens, onDelete, 'on delete cascade|set') === -1;
	});
}
