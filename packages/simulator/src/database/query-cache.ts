import type { DatabaseSync } from 'node:sqlite';
import type { SqlRow } from 'flotilla/engine';
import type { SqliteValue } from 'flotilla/internal';
import { limits } from '../limits.ts';
import { changesOnlyRows, type Entry } from './logged-connection.ts';
import { TableDependencies } from './table-dependencies.ts';

interface Query {
	/** See `TableDependencies.writersOf`. */
	readonly writers: RegExp | undefined;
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
	#dependencies: TableDependencies | undefined;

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
		if (query?.writers === undefined || query.results.size >= limits.cachedResults) return;
		query.results.set(JSON.stringify(values), rows.map(copyOf));
	}

	/** Drops the results that a commit may have changed. */
	invalidate(entries: readonly Entry[]): void {
		if (this.#queries.size === 0) return;
		const writes = entries.filter(({ kind }) => kind === 'writes');
		if (!writes.every(changesOnlyRows)) {
			this.#queries.clear();
			this.#dependencies = undefined;
		}
		for (const { writers, results } of this.#queries.values()) {
			if (results.size === 0) continue;
			// A changeset has no text.
			if (writes.some(({ sql, changes }) => changes !== undefined || writers?.test(sql)))
				results.clear();
		}
	}

	/** Keeps the first queries. Checks run in a cycle, so each would be evicted before its next run. */
	#add(sql: string): Query | undefined {
		if (this.#queries.size >= limits.cachedQueries) return undefined;
		this.#dependencies ??= new TableDependencies(this.#database);
		const query = { writers: this.#dependencies.writersOf(sql), results: new Map() };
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
