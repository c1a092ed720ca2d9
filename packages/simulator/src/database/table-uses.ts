/** A table as the catalogue of its database describes it. */
export interface Table {
	readonly name: string;
	/** In their order. */
	readonly columns: readonly string[];
	readonly primaryKey: readonly string[];
	/** The columns in its primary key, its unique indexes and its foreign keys. */
	readonly keys: readonly string[];
	/** Whether a default reads a setting of the session, as the tenant does under row-level security. */
	readonly hasDefaultOfSession: boolean;
}

/** The tables that a statement reads and writes, as its database says. A view counts as the tables behind it. */
export interface TableUses {
	readonly read: readonly Table[];
	/** In SQLite, also the tables that triggers and foreign keys change. */
	readonly written: readonly Table[];
}
