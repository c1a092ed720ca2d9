import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { FeatureParts } from '../../../service/feature.ts';

/** The versions that a database remembers. */
const versionsMax = 50;

/**
 * Remembers the versions of the code that have run the sagas of a service. That distinguishes an update from a restart, which
 * a single saga with nondeterministic code must not prevent.
 */
export class CodeVersions {
	readonly #database: Database;
	readonly #clock: Clock;
	readonly #current: NonNullable<FeatureParts['codeVersion']>;
	#isRemembered = false;

	constructor(
		database: Database,
		clock: Clock,
		current: FeatureParts['codeVersion'] = () => undefined,
	) {
		this.#database = database;
		this.#clock = clock;
		this.#current = current;
	}

	/** Whether this code has run sagas here before. */
	async isKnown(): Promise<boolean> {
		const version = await this.#current();
		if (version === undefined) return false;
		const { rows } = await this.#database.snapshot((session) =>
			session.query(sql`select 1 as found from flotilla_saga_versions where version = ${version}`),
		);
		return rows.length > 0;
	}

	/** Called whenever the service has unfinished sagas. It writes once. */
	async remember(): Promise<void> {
		if (this.#isRemembered) return;
		const version = await this.#current();
		const now = sharedNow(this.#database, this.#clock);
		if (version !== undefined) {
			await this.#database.transaction(async (session) => {
				await session.query(sql`
					insert into flotilla_saga_versions (version, at_ms) values (${version}, ${now})
					on conflict (version) do update set at_ms = excluded.at_ms`);
				await session.query(sql`
					delete from flotilla_saga_versions where version not in (
						select version from flotilla_saga_versions order by at_ms desc limit ${versionsMax})`);
			}, 'read-committed');
		}
		this.#isRemembered = true;
	}
}
