import type { QualifiedName } from './cursor.ts';

/** How a statement uses a table. */
export type Access = 'read' | 'insert' | 'update' | 'delete';

export interface TableUse extends QualifiedName {
	readonly access: Access;
	/** Whether it may give a column its default, unless `givenColumns` has that column. */
	readonly usesDefaults: boolean;
	/** The columns for which an insert has a value in each row. */
	readonly givenColumns: readonly string[];
}

export interface FunctionCall extends QualifiedName {
	/** For each argument, its text if it is a constant: `true`, `1`, or the content of a string. */
	readonly constants: readonly (string | undefined)[];
}

/** All that some SQL names, including its subqueries. Each list is in the order of the text, and may have repetitions. */
export interface References {
	/** Without the queries of `with`. */
	readonly tables: TableUse[];
	/** The last part of each reference to a column, and the columns that an insert or an update sets. */
	readonly columns: string[];
	/** Also those that need no parentheses, such as `current_timestamp`, but no syntax such as `coalesce` or `cast`. */
	readonly functions: FunctionCall[];
	/** Also those behind keywords, such as `~~` for `like`. */
	readonly operators: QualifiedName[];
	/** The types of casts and declarations. Those of the SQL standard have PostgreSQL's names, such as `int8`. */
	readonly types: QualifiedName[];
	/** The contents of strings. */
	readonly strings: string[];
}

/** The meaning of a statement, as far as its text shows it. */
export type Description = Understood | NotUnderstood;

export interface Understood extends References {
	readonly isUnderstood: true;
	/** The first word; after `with`, that of the main statement. `values` and `table` count as `select`. */
	readonly verb: string;
	/** Whether the main statement is a query, or has `returning`. */
	readonly returnsRows: boolean;
	/**
	 * The positions of the result columns whose own value comes from a division or an average. A column that is only passed on
	 * from a subquery in `from`, follows a `*`, or is part of a `union` does not count.
	 */
	readonly quotients: ReadonlySet<number>;
}

/** A statement that may do anything: a change of the schema, a `do` block, rare syntax, or no valid SQL. */
export interface NotUnderstood {
	readonly isUnderstood: false;
	/** The first word; `''` if it begins otherwise. */
	readonly verb: string;
	/** All its words and quoted names. */
	readonly names: ReadonlySet<string>;
}

export function noReferences(): References {
	return { tables: [], columns: [], functions: [], operators: [], types: [], strings: [] };
}
