import type { DeterministicPostgres } from '@flotilla/pglite/simulation';
import { sql } from 'flotilla';
import type { SqlStatement } from 'flotilla/engine';
import { firstWordOf } from 'flotilla/internal/sql';
import { memoized } from '../kernel/collections.ts';
import { namesIn, type ParsedSql, parsedSql } from './parsed-sql.ts';

/** Besides reading and changing rows, a statement may take `numbers` of sequences, or have `any` effect, such as a lock. */
export type SideEffect = 'none' | 'numbers' | 'any';

const ON_ROWS = ['select', 'insert', 'update', 'delete', 'merge', 'with'];
/** Parts of the names of the built-in functions that take numbers or locks. */
const STATEFUL = ['advisory', 'nextval', 'setval'];

/** The names in a statement and its strings, because a function may run one of those as SQL. */
const wordsOf = memoized(({ tokens }: ParsedSql) =>
	tokens.map(({ value }) => value.toLowerCase()).join(' '),
);

const usesDefaults = memoized(({ tokens }: ParsedSql) =>
	namesIn(tokens).some((name) => name === 'insert' || name === 'default'),
);

/**
 * Object ids below 16384 belong to the server, and `d` is `set default`. Triggers, defaults, operators and casts depend on
 * their stored functions. A call of a built-in function shows only in the text of a default or a constraint.
 */
const storedCode = sql`
	select to_json(array(select distinct proname from pg_proc where oid >= 16384)) as functions,
		exists (select from pg_depend where refclassid = 'pg_proc'::regclass and refobjid >= 16384)
		or exists (select from pg_constraint where 'd' in (confdeltype, confupdtype))
		or exists (select from pg_constraint where pg_get_expr(conbin, conrelid) ~ ${STATEFUL.join('|')})
		or exists (select from pg_attrdef where pg_get_expr(adbin, adrelid) ~ 'advisory')
		or exists (select from pg_type where typdefault ~ 'advisory')
		or exists (select from pg_rewrite where oid >= 16384) or exists (select from pg_policy) as is_implicit`;

/**
 * Rules out side effects by the text of a statement. Asking the server about sequences and locks after each statement
 * would cost more than most statements do.
 */
export class SideEffects {
	readonly #server: DeterministicPostgres;
	/** The names of the stored functions, also of those that were dropped or rolled back. */
	readonly #functions = new Set<string>();
	/** Whether code may run that no statement names, such as a trigger or a view. */
	#hasImplicitCode = false;

	constructor(server: DeterministicPostgres) {
		this.#server = server;
	}

	of({ strings }: SqlStatement): SideEffect {
		if (this.#hasImplicitCode) return 'any';
		const parsed = parsedSql(strings);
		const isNamed = (name: string): boolean => wordsOf(parsed).includes(name);
		if (!ON_ROWS.includes(firstWordOf(parsed.tokens))) return 'any';
		if (STATEFUL.some(isNamed) || this.#functions.values().some(isNamed)) return 'any';
		return usesDefaults(parsed) ? 'numbers' : 'none';
	}

	/** Notes the stored code. Call it after SQL that may have added some, before the next use of `of`. */
	readCatalog(): void {
		if (this.#hasImplicitCode) return;
		const [row = {}] = this.#server.execute(storedCode).result.rows;
		for (const name of row.functions as readonly string[]) this.#functions.add(name.toLowerCase());
		this.#hasImplicitCode = Boolean(row.is_implicit);
	}
}
