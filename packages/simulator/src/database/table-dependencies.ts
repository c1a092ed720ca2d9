import type { DatabaseSync } from 'node:sqlite';

/** Tables, views, triggers and attached databases. */
const SCHEMA = `
	select lower(name) as name, lower(sql) as sql from sqlite_schema where type <> 'index'
	union all select lower(name), lower(sql) from sqlite_temp_schema where type <> 'index'
	union all select name, 'attach' from pragma_database_list where seq > 1`;

/** The state of SQLite itself, which changes without a write that names it. */
const INTERNAL_STATE = /sqlite_|pragma_|dbstat|last_insert_rowid|\b(?:total_)?changes\b/i;

const ANY_WRITE = /^/;

interface Definition {
	readonly name: string;
	readonly sql: string;
}

/**
 * Finds the tables on which queries depend, for one schema. It searches texts for the names of tables, so it may find too
 * many, but never too few.
 */
export class TableDependencies {
	readonly #definitions: readonly Definition[];
	/** Whether a write may change a table by a way that this class does not follow, such as a trigger. */
	readonly #isOpaque: boolean;

	constructor(database: DatabaseSync) {
		const rows = database.prepare(SCHEMA).all();
		this.#definitions = rows.map(({ name, sql }) => ({ name: String(name), sql: String(sql) }));
		this.#isOpaque = !this.#definitions.every(isPlain);
	}

	/**
	 * Returns a pattern that matches each `insert`, `update` and `delete` that may change the result of a query;
	 * `undefined` if it may change without a commit.
	 */
	writersOf(query: string): RegExp | undefined {
		const sources = new Set(this.#namedIn(query.toLowerCase()));
		// The definition of a view names its tables, and that of a table names those whose changes cascade to it.
		for (const { sql } of sources) for (const named of this.#namedIn(sql)) sources.add(named);
		const texts = [query, ...sources.values().map(({ sql }) => sql)];
		if (texts.some((text) => INTERNAL_STATE.test(text))) return undefined;
		if (this.#isOpaque) return ANY_WRITE;
		return new RegExp([...sources].map(({ name }) => name).join('|'), 'i');
	}

	#namedIn(text: string): readonly Definition[] {
		return this.#definitions.filter(({ name }) => text.includes(name));
	}
}

/** SQLite stores the first two words of a definition in one form. Other names may be escaped in a statement. */
function isPlain({ name, sql }: Definition): boolean {
	return /^create (?:table|view) /.test(sql) && /^\w+$/.test(name);
}
