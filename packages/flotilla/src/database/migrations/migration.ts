import type { Dialect } from '../../host/database.ts';

/** A change of the schema. Never edit or remove one that has run anywhere: add a new one. */
export interface Migration {
	/** Unique within the service: `0001-orders`. */
	readonly name: string;
	/**
	 * Statements separated by semicolons, in the common subset of both dialects: `text`, `bigint`,
	 * `double precision`, `boolean`, `jsonb`, `bytea`; times are `bigint` milliseconds. Or one text
	 * per dialect.
	 */
	readonly sql: string | Readonly<Record<Dialect, string>>;
	/**
	 * Whether older versions can run and start after this migration. By default `true` for additions:
	 * new tables, nullable columns or ones with a default, indexes that are not unique. With `true`
	 * the platform rejects other changes; `false` prevents older versions from starting.
	 */
	readonly compatible?: boolean;
	/**
	 * With `false`, PostgreSQL runs each statement outside of a transaction, as `create index concurrently if not exists`
	 * needs. After a failure or a crash all statements run again, so they must be repeatable. SQLite runs them in the
	 * transaction of the other migrations, without the word `concurrently`. Default: `true`.
	 */
	readonly transaction?: boolean;
	/**
	 * The checksums of other texts that have run under this name, from the column `checksum` of `flotilla_migrations`.
	 * For an edit that has reached some databases already. The migration does not run again on the others.
	 */
	readonly formerChecksums?: readonly string[];
}

/** A migration of the platform. */
export interface PlatformMigration extends Migration {
	/** Runs just before `sql`, and is no part of the checksum. Saves data that a released text would lose. */
	readonly prelude?: string;
	/** The schema to which its list leads. */
	readonly result?: CurrentSchema;
}

/** The tables that a list of the platform's migrations leaves in an empty database. */
export interface CurrentSchema {
	readonly script: (dialect: Dialect) => string;
	readonly migrationCount: number;
}
