import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import { singleStatement } from '../single-statement.ts';
import { sql } from '../sql.ts';

/** The source of a stored function that may leave state behind. `execute` may run anything. */
const STATEFUL_SOURCE = String.raw`set_config|(^|;|\m(begin|then|else|loop))\s*set\s|\mset\s+local\s|\mtemp(orary)?\s+table\M|\m(pg_)?notify\M|_xact_|\mtxid_|\mxmin\M|\mexecute\M`;

/** All schemas except those of other services. Triggers, views and other functions also reach one that the role cannot use. */
const reachableSchemas = sql`
	select oid from pg_namespace n
	where nspname = any (current_schemas(false))
		or not exists (select from pg_class where relname = 'flotilla_migrations' and relnamespace = n.oid)`;

/** The parse trees of defaults, views, rules and policies. Printing them as SQL would wait for locks on their tables. */
const storedTrees = sql`
	select adrelid as relation, adbin::text as tree from pg_attrdef
	union all select ev_class, ev_action::text from pg_rewrite
	union all select polrelid, concat(polqual, polwithcheck) from pg_policy`;

/** The pattern of a parse tree that calls one of these functions, reads `xmin` (column -2), or notifies. */
const statefulTree = sql`
	select ':funcid (' || string_agg(oid::text, '|') || ') |:varattno -2 |[{]NOTIFY' from pg_proc
	where proname in ('set_config', 'pg_notify', 'txid_current', 'pg_current_xact_id', 'pg_advisory_xact_lock', 'pg_try_advisory_xact_lock')`;

/**
 * Object ids below 16384 belong to the server's own functions, and those of the platform are made for groups. A body in the
 * syntax of the SQL standard has no `prosrc`.
 */
const findObstacle = {
	postgres: sql`
		select 1 as found from pg_trigger join pg_class c on c.oid = tgrelid
		where tginitdeferred and relnamespace in (${reachableSchemas})
		union all
		select 1 from pg_proc p
		where oid >= 16384 and not starts_with(proname, 'flotilla_') and pronamespace in (${reachableSchemas})
			and case when prosrc = '' then pg_get_functiondef(oid) else prosrc end ~* ${STATEFUL_SOURCE}
			and not exists (select from pg_depend where classid = 'pg_proc'::regclass and objid = p.oid and deptype = 'e')
		union all
		select 1 from (${storedTrees}) stored join pg_class c on c.oid = relation
		where relation >= 16384 and not starts_with(relname, 'flotilla_') and relnamespace in (${reachableSchemas})
			and tree ~ (${statefulTree})
			and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
		limit 1`,
	sqlite: sql`select 1 as found from sqlite_schema where sql like '%initially%deferred%' limit 1`,
};

/** Another process may migrate the database. */
const recheckAfterMs = 10_000;

/**
 * Knows whether a schema lets the members of a group affect each other in ways that their statements do not show:
 * - The server checks a deferred constraint only at COMMIT, so a member could see or even repair the invalid state of an
 *   earlier one.
 * - A stored function or a view that changes a setting, such as the tenant of row-level security, changes it for later
 *   members. So it is with temporary tables and locks, and equal notifications of one commit become one.
 * - A default such as `txid_current()` gives the rows of all members the same transaction id.
 */
export class GroupObstacles {
	readonly #database: Pick<Database, 'dialect' | 'transaction' | 'snapshot'>;
	readonly #clock: Pick<Clock, 'monotonicMs'>;
	#last: { readonly exist: boolean; readonly atMs: number } | undefined;

	constructor(
		database: Pick<Database, 'dialect' | 'transaction' | 'snapshot'>,
		clock: Pick<Clock, 'monotonicMs'>,
	) {
		this.#database = database;
		this.#clock = clock;
	}

	/** Returns `true` if the server cannot be asked. */
	async exist(): Promise<boolean> {
		const atMs = this.#clock.monotonicMs();
		if (this.#last !== undefined && atMs - this.#last.atMs < recheckAfterMs)
			return this.#last.exist;
		try {
			const { rows } = await singleStatement(this.#database, 'snapshot', (session) =>
				session.query(findObstacle[this.#database.dialect]),
			);
			this.#last = { exist: rows.length > 0, atMs };
			return this.#last.exist;
		} catch {
			return true;
		}
	}

	/** Called after a migration. */
	forget(): void {
		this.#last = undefined;
	}
}
