import type { DatabaseSync } from 'node:sqlite';
import type { SqlRow } from 'flotilla/engine';
import type { SqliteValue } from 'flotilla/internal';
import { limits } from '../limits.ts';
import { changesOnlyRows, type Entry } from './logged-connection.ts';
import { type SqliteSchema, schemaOf } from './sqlite-schema.ts';
import type { Table } from './table-uses.ts';

/** `schemaOf` knows neither temporary nor attached tables. */
const OTHER_SCHEMAS = `
	select 1 from sqlite_temp_schema union all select 1 from pragma_database_list where seq > 1`;

interface Query {
	/** The tables that it reads; `undefined` if its result may change without a write to them. */
	readonly tables: readonly Table[] | undefined;
	/** By the parameters. */
	readonly results: Map<string, readonly SqlRow[]>;
}

/**
 * The results of queries on the committed state. Invariants run after every commit and scan whole tables, although most
 * commits only move a cursor or renew a lease.
 */
export class QueryCache {
	readonly #database: DatabaseSync;
	readonly #queries = new Map<string, Query>();
	#schema: SqliteSchema | undefined;

	constructor(database: DatabaseSync) {
		this.#database = database;
	}

	/** Returns a copy of the rows; `undefined` if the query must run. */
	get(sql: string, values: readonly SqliteValue[]): readonly SqlRow[] | undefined {
		if (!values.every(fitsJson)) return undefined;
		return this.#queries.get(sql)?.results.get(JSON.stringify(values))?.map(copyOf);
	}

	/** Keeps a result that depends on neither time nor randomness. The database must show its committed state. */
	set(sql: string, values: readonly SqliteValue[], rows: readonly SqlRow[]): void {
		if (!values.every(fitsJson) || rows.length > limits.cachedRows) return;
		const query = this.#queries.get(sql) ?? this.#add(sql);
		if (query?.tables === undefined || query.results.size >= limits.cachedResults) return;
		query.results.set(JSON.stringify(values), rows.map(copyOf));
	}

	/** Drops the results that a commit may have changed. */
	invalidate(entries: readonly Entry[]): void {
		if (this.#queries.size === 0) return;
		const writes = entries.filter(({ kind }) => kind === 'writes');
		if (!writes.every(changesOnlyRows)) {
			this.#queries.clear();
			this.#schema = undefined;
			return;
		}
		const schema = this.#schema as SqliteSchema;
		for (const { sql, changes } of writes) {
			// A changeset has no text.
			const isKnown = changes === undefined && !schema.hasVirtualTable;
			const written = isKnown ? schema.usesOf(sql)?.written : undefined;
			for (const { tables, results } of this.#queries.values()) {
				if (results.size > 0 && (written?.some((table) => tables?.includes(table)) ?? true))
					results.clear();
			}
		}
	}

	/** Keeps the first queries. Checks run in a cycle, so each would be evicted before its next run. */
	#add(sql: string): Query | undefined {
		if (this.#queries.size >= limits.cachedQueries) return undefined;
		this.#schema ??= schemaOf(this.#database);
		const isAlone = this.#database.prepare(OTHER_SCHEMAS).get() === undefined;
		const uses = isAlone ? this.#schema.usesOf(sql) : undefined;
		const query = { tables: uses?.readsInternalState ? undefined : uses?.read, results: new Map() };
		this.#queries.set(sql, query);
		return query;
	}
}

function fitsJson(value: SqliteValue): boolean {
	return value === null || typeof value === 'string' || Number.isFinite(value);
}

/** A check may change the rows that it gets. Those of node:sqlite have no prototype. */
function copyOf(row: SqlRow): SqlRow {
	const copy = Object.create(null);
	for (const name in row) {
		const value = row[name];
		copy[name] = value instanceof Uint8Array ? value.slice() : value;
	}
	return copy;
}
