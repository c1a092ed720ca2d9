import type { Clock } from '../../host/clock.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import { changeGrant, expiryOf, type ObservedGrant, observeGrant } from './lease-table.ts';

/**
 * Ends the grants of processes that have stopped renewing them. Only time in which this process could read the grants
 * counts, because nobody can renew one while the database is unavailable.
 */
export class GrantWatcher {
	readonly #database: Database;
	readonly #clock: Pick<Clock, 'monotonicMs'>;
	#seen = new Map<string, ObservedGrant>();
	#watchedMs = 0;
	#polledAtMs = 0;

	constructor(database: Database, clock: Pick<Clock, 'monotonicMs'>) {
		this.#database = database;
		this.#clock = clock;
	}

	/**
	 * Returns the grants that have not expired, in their order, and deletes the others.
	 *
	 * @param rows The result of a poll that has just ended.
	 * @param leaseMsOf How long a grant may go without a renewal.
	 */
	async expire(
		rows: readonly SqlRow[],
		leaseMsOf: (grant: ObservedGrant) => number,
	): Promise<readonly ObservedGrant[]> {
		const nowMs = this.#clock.monotonicMs();
		this.#watchedMs += Math.min(nowMs - this.#polledAtMs, databaseLimits.pollIntervalMs);
		this.#polledAtMs = nowMs;
		const watched = { monotonicMs: () => this.#watchedMs };
		const seen = rows.map((row) => observeGrant(row, this.#seen.get(String(row.name)), watched));
		this.#seen = new Map(seen.map((grant) => [grant.name, grant]));
		const living: ObservedGrant[] = [];
		for (const grant of seen) {
			if (grant.stillMs < leaseMsOf(grant)) living.push(grant);
			else await changeGrant(this.#database, expiryOf(grant));
		}
		return living;
	}
}
