import { FlotillaError, json, sql } from 'flotilla';
import type { Database, Databases, RateClaim, RateGrant, SharedRates } from 'flotilla/engine';
import { singleStatement } from 'flotilla/internal';

/** The name of its database. */
const NAME = 'flotilla-rates';

// Unlogged, because a server that crashed may forget the last minute, and must not flush for each request.
const TABLE = `
create unlogged table if not exists flotilla_rates (
	client text primary key,
	interval_us bigint not null,
	burst bigint not null,
	seen_us bigint not null,
	granted bigint not null,
	free_us bigint not null
);`;

/** Counts rates on a PostgreSQL server, with one statement for all claims. */
export class PostgresRates implements SharedRates {
	readonly #databases: Databases;
	#database: Promise<Database> | undefined;

	constructor(databases: Databases) {
		this.#databases = databases;
	}

	async maintain(): Promise<void> {
		// Waiting for a row that another gateway counts could be a deadlock.
		await singleStatement(await this.#opened(), 'transaction', (session) =>
			session.query(sql`
				delete from flotilla_rates where client in (
					select client from flotilla_rates
					where free_us < extract(epoch from clock_timestamp()) * 1000000
					for update skip locked)`),
		);
	}

	async take(claims: readonly RateClaim[]): Promise<readonly RateGrant[]> {
		const uses = claims.map(({ key, intervalUs, burst, wanted }) => ({
			client: key,
			interval_us: intervalUs,
			burst,
			wanted,
		}));
		// A statement reads the clock before it waits for a row, so a later one may have overtaken it.
		const now = sql`greatest(r.seen_us, excluded.seen_us)`;
		const free = sql`greatest(r.free_us - ${now}, 0)`;
		const left = sql`excluded.burst - (${free} + excluded.interval_us - 1) / excluded.interval_us`;
		const granted = sql`least(excluded.granted, greatest(0, ${left}))`;
		// Ordered, so that gateways lock the rows of their clients in the same order.
		const { rows } = await singleStatement(await this.#opened(), 'transaction', (session) =>
			session.query(sql`
				insert into flotilla_rates as r (client, interval_us, burst, seen_us, granted, free_us)
				select client, interval_us, burst, now.us, least(wanted, burst),
					now.us + least(wanted, burst) * interval_us
				from jsonb_to_recordset(${json(uses)})
						as uses (client text, interval_us bigint, burst bigint, wanted bigint),
					(select cast(extract(epoch from clock_timestamp()) * 1000000 as bigint) as us) as now
				order by client
				on conflict (client) do update set
					seen_us = ${now},
					granted = ${granted},
					free_us = greatest(r.free_us, ${now}) + excluded.interval_us * ${granted}
				returning client, granted, free_us - seen_us as used_us`),
		);
		return rows.map((row) => ({
			key: String(row.client),
			granted: Number(row.granted),
			usedUs: Number(row.used_us),
		}));
	}

	async close(): Promise<void> {
		const database = await this.#database?.catch(() => undefined);
		await database?.close();
	}

	#opened(): Promise<Database> {
		this.#database ??= this.#open().catch((error: unknown) => {
			this.#database = undefined;
			throw error;
		});
		return this.#database;
	}

	async #open(): Promise<Database> {
		const database = await this.#databases.open(NAME, { directory: '' });
		try {
			if (database.dialect !== 'postgres' || database.kind === 'embedded') {
				const message = 'The option rateStore must be postgres({ url }) or redis({ url }).';
				throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
			}
			await database.exclusive((session) => session.script(TABLE));
			return database;
		} catch (error) {
			await database.close();
			throw error;
		}
	}
}
