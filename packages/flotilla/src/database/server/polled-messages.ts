import type { Database } from '../../host/database.ts';
import { changeGrant, readGrants } from '../leases/lease-table.ts';
import { sql } from '../statements/sql.ts';

/** The row of `flotilla_leases`. Its `renewal` counts the sends, and its `holder` has a line for each, the newest first. */
const ROW = 'notifications/recent';

/** The row keeps so many characters. A process that falls further behind has lost messages. */
const KEPT_LENGTH = 8_000;

/**
 * Carries messages through one row of the service's own database, where no notification arrives: behind a pooler. A poll
 * reads that row, so it finds nothing after the commits of another service.
 */
export class PolledMessages {
	readonly #database: Database;
	readonly #sender: string;
	/** The count of the sends at the last poll. */
	#count: number | undefined;

	/** @param sender A unique name of this process. */
	constructor(database: Database, sender: string) {
		this.#database = database;
		this.#sender = sender;
		database.continuity?.onBreak(() => {
			this.#count = undefined;
		});
	}

	async notify(messages: readonly string[]): Promise<void> {
		const line = `${JSON.stringify([this.#sender, ...messages])}\n`;
		await changeGrant(
			this.#database,
			sql`
			insert into flotilla_leases (name, holder, renewal) values (${ROW}, ${line}, 1)
			on conflict (name) do update set renewal = flotilla_leases.renewal + 1,
				holder = substr(excluded.holder || flotilla_leases.holder, 1, cast(${KEPT_LENGTH} as integer))`,
		);
	}

	/** Returns the messages of other processes since the last poll, in their order; `undefined` if some may be lost. */
	async poll(): Promise<readonly string[] | undefined> {
		const before = this.#count;
		const [row] = await readGrants(
			this.#database,
			sql`
			select renewal, case when renewal <> ${before ?? -1} then holder else '' end as lines
			from flotilla_leases where name = ${ROW}`,
		);
		const count = Number(row?.renewal ?? 0);
		const hasBroken = this.#count !== before;
		this.#count = count;
		// The last line is empty, or cut off.
		const lines = String(row?.lines ?? '')
			.split('\n')
			.slice(0, -1);
		if (before === undefined || hasBroken || count < before || count - before > lines.length)
			return undefined;
		return lines
			.slice(0, count - before)
			.reverse()
			.flatMap((line) => {
				const [sender, ...messages] = JSON.parse(line) as string[];
				return sender === this.#sender ? [] : messages;
			});
	}
}
