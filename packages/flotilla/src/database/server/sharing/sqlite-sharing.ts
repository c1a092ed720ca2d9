import type { Clock } from '../../../host/clock.ts';
import type { SharingObstacle, SqlResult, SqlStatement } from '../../../host/database.ts';
import { sql } from '../../statements/sql.ts';
import { needsNoSchema, type Proof, RECHECK_AFTER_MS, type Sharing } from './sharing.ts';

const findDeferred = sql`select 1 as found from sqlite_schema where sql like '%initially%deferred%' limit 1`;

/** For a simulated server on SQLite, where a transaction has no time, id or settings. Only a deferred constraint ends groups. */
export class SqliteSharing implements Sharing {
	readonly #ask: (statement: SqlStatement) => Promise<SqlResult>;
	readonly #clock: Pick<Clock, 'monotonicMs'>;
	#last: { readonly hasDeferred: boolean; readonly atMs: number } | undefined;

	constructor(
		ask: (statement: SqlStatement) => Promise<SqlResult>,
		clock: Pick<Clock, 'monotonicMs'>,
	) {
		this.#ask = ask;
		this.#clock = clock;
	}

	async forbidsGroups(): Promise<boolean> {
		const atMs = this.#clock.monotonicMs();
		if (this.#last !== undefined && atMs - this.#last.atMs < RECHECK_AFTER_MS)
			return this.#last.hasDeferred;
		try {
			const { rows } = await this.#ask(findDeferred);
			this.#last = { hasDeferred: rows.length > 0, atMs };
			return this.#last.hasDeferred;
		} catch {
			return true;
		}
	}

	proofOf(): Proof {
		return needsNoSchema;
	}

	refused(): void {}

	guardOf(): undefined {
		return undefined;
	}

	mayLeaveState(): boolean {
		return false;
	}

	forget(): void {
		this.#last = undefined;
	}

	async obstacles(): Promise<readonly SharingObstacle[]> {
		return [];
	}
}
