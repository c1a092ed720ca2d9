import { sql } from 'flotilla';
import type { SqlRow, SqlStatement } from 'flotilla/engine';
import type { DatabaseMachine } from '../database/database-machine.ts';
import { runOutside } from '../kernel/kernel.ts';
import type { Image, StoredTable } from '../oracles/reference-machine.ts';
import { textOf } from '../recording/recording.ts';
import type { ReferenceDatabase } from './reference-database.ts';
import { numbered } from './row-numbers.ts';

interface Listed {
	readonly name: string;
	/** Its place in a `from` clause. */
	readonly source: string;
	readonly keyColumns: readonly string[];
}

interface LastRead {
	readonly text: string;
	readonly rows: ReadonlyMap<string, SqlRow>;
}

/**
 * Object ids below 16384 belong to the server. A partitioned table has the rows of its partitions. Each service has the
 * schema with its platform tables, and the owner has all others.
 */
const tablesOf = (isOwner: boolean) => sql`
	select case when pg_table_is_visible(t.oid) then relname::text else nspname || '.' || relname end as name,
		format(case relkind when 'r' then 'only %I.%I' else '%I.%I' end, nspname, relname) as source,
		to_json(array(
			select attname from pg_index join pg_attribute on attrelid = indrelid and attnum = any (indkey)
			where indrelid = t.oid and indisprimary order by attnum)) as "keyColumns"
	from pg_class t join pg_namespace n on n.oid = relnamespace
	where t.oid >= 16384 and relkind in ('r', 'p') and not relispartition and relpersistence <> 't' and coalesce(
		(select pg_table_is_visible(m.oid) from pg_class m where m.relname = 'flotilla_migrations' and m.relnamespace = t.relnamespace),
		${isOwner})
	order by 1`;

const SEQUENCES = sql`
	select seqrelid::text as id from pg_sequence join pg_class on oid = seqrelid
	where not starts_with(relname, 'flotilla_') order by seqrelid`;

const HAS_LEASES = sql`select 1 where to_regclass('flotilla_leases') is not null`;

/** Claims of locks go too. Other rows of that table describe the holders of locks, and lose their meaning with them. */
const EXPIRE_LEASES = sql`delete from flotilla_leases`;

/** A database on PGlite in a reference run. The image of the server's owner has the state of the whole server. */
export class PostgresReference implements ReferenceDatabase {
	readonly changesWithoutCommit = true;
	readonly #server: DatabaseMachine;
	readonly #service: string;
	readonly #isOwner: boolean;
	/** By table. It is part of an image, because the numbers of rows without a key follow from it. */
	#lastReads = new Map<string, LastRead>();

	constructor(server: DatabaseMachine, service: string) {
		this.#server = server;
		this.#service = service;
		this.#isOwner = server.services[0] === service;
	}

	tables(): readonly StoredTable[] {
		return this.#administer(tablesOf(this.#isOwner)).map(({ name, source, keyColumns }) => {
			const table = { name, source, keyColumns } as Listed;
			return { name: table.name, read: () => this.#read(table) };
		});
	}

	rows(text: string): readonly SqlRow[] {
		return runOutside(() => this.#administer({ strings: [text], values: [] }));
	}

	onCommit(listener: () => void): void {
		this.#server.onCommit(listener);
	}

	save(): Image {
		const restore = this.#isOwner ? this.#server.save() : undefined;
		const lastReads = new Map(this.#lastReads);
		return () => {
			restore?.();
			this.#lastReads = new Map(lastReads);
		};
	}

	forgetProcess(): void {
		const server = this.#server;
		// A commit of the dead process may still be on its way.
		server.crash();
		server.restart();
		if (this.#administer(HAS_LEASES).length > 0) this.#administer(EXPIRE_LEASES);
	}

	/** A sequence stays as it is if the gap would use up more than half of its remaining numbers. */
	skipIds(nextGap: () => number): boolean {
		if (!this.#isOwner) return false;
		const gaps = this.#administer(SEQUENCES).map(({ id }) => [id, nextGap()]);
		if (gaps.length === 0) return false;
		this.#administer(sql`
			select setval(seqrelid, (last_value + gap)::bigint, is_called)
			from json_each_text(${JSON.stringify(Object.fromEntries(gaps))}) join pg_sequence on seqrelid = key::oid,
				pg_get_sequence_data(seqrelid), lateral (select value::numeric * seqincrement as gap) as gaps
			where last_value + 2 * gap between seqmin and seqmax`);
		return true;
	}

	#administer(statement: SqlStatement): readonly SqlRow[] {
		return this.#server.administer(statement, this.#service);
	}

	/** JSON has a form for every type, also for those that the platform's client rejects. */
	#read({ name, source, keyColumns }: Listed): LastRead['rows'] {
		const query = `select coalesce(json_agg(t.*), '[]')::text as list from ${source} as t`;
		const text = String(this.rows(query)[0]?.list);
		const last = this.#lastReads.get(name);
		if (last?.text === text) return last.rows;
		const list: readonly SqlRow[] = JSON.parse(text, withExactIntegers);
		const rows =
			keyColumns.length > 0
				? new Map(list.map((row) => [textOf(keyColumns.map((column) => row[column])), row]))
				: numbered(list, last?.rows ?? new Map());
		this.#lastReads.set(name, { text, rows });
		return rows;
	}
}

/** Two large keys would otherwise round to the same number. */
function withExactIntegers(_: string, value: unknown, context?: { source?: string }): unknown {
	return Number.isInteger(value) && !Number.isSafeInteger(value) ? context?.source : value;
}
