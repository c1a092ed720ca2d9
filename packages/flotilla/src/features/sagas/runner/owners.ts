import { GrantWatcher } from '../../../database/leases/grant-watcher.ts';
import { Lease } from '../../../database/leases/lease.ts';
import { readGrants } from '../../../database/leases/lease-table.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';

const prefix = 'sagas/';

export interface SagaOwnersParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The unique name of this instance. */
	readonly name: string;
	/** How long the lease of an owner must go without a renewal before it counts as gone. */
	readonly leaseMs: number;
	/** Whether this instance runs a saga. It releases its lease when it has run none for a while. */
	readonly isBusy: () => boolean;
}

/** Knows which of the instances that run sagas are alive. Each has its own lease, which no other competes for. */
export class SagaOwners {
	readonly #parts: SagaOwnersParts;
	readonly #watcher: GrantWatcher;
	#lease: Lease | undefined;

	constructor(parts: SagaOwnersParts) {
		this.#parts = parts;
		this.#watcher = new GrantWatcher(parts.database, parts.clock);
	}

	/**
	 * Called before each piece of work. Resolves when others can see that this instance is alive, and does not wait for a
	 * database that is unavailable.
	 */
	async enter(): Promise<void> {
		if (this.#lease === undefined) {
			const { name } = this.#parts;
			this.#lease = new Lease({
				...this.#parts,
				name: `${prefix}${name}`,
				holder: name,
				isPrivate: true,
			});
			this.#lease.start(() => {});
		}
		await this.#lease.claim();
	}

	/** Whether others see that this instance is alive. If so, it stays a member for some more seconds. */
	stay(): boolean {
		if (this.#lease?.held !== true) return false;
		void this.#lease.claim();
		return true;
	}

	/** Releases the lease, so that the others learn of it at once. */
	async leave(): Promise<void> {
		await this.#lease?.close();
	}

	/** Returns the names of the living owners, in order. Deletes the leases of the others. */
	async find(): Promise<readonly string[]> {
		const { database, leaseMs } = this.#parts;
		const rows = await readGrants(
			database,
			sql`
				select name, holder, renewal from flotilla_leases
				where name like ${`${prefix}%`} order by name`,
		);
		const living = await this.#watcher.expire(rows, () => leaseMs);
		return living.map(({ holder }) => holder);
	}
}
