import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import { singleStatement } from '../single-statement.ts';
import { sql } from '../sql.ts';

const findDeferred = {
	postgres: sql`
		select 1 as found from pg_trigger
		where tginitdeferred and pg_table_is_visible(tgrelid) limit 1`,
	sqlite: sql`select 1 as found from sqlite_schema where sql like '%initially%deferred%' limit 1`,
};

/** Another process may migrate the database. */
const recheckAfterMs = 10_000;

/**
 * Knows whether a database has deferred constraints. The server checks them only at COMMIT, so a member of a group could
 * see or even repair the invalid state of an earlier one.
 */
export class DeferredConstraints {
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
				session.query(findDeferred[this.#database.dialect]),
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
