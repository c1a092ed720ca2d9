import { bindDrizzle } from '@flotilla/orm/drizzle';
import { ilike, sql } from 'drizzle-orm';
import { doublePrecision, integer, pgTable, text, timestamp, uuid } from 'drizzle-orm/pg-core';
import { app, service } from 'flotilla';
import { BoxOffice, SEATS } from './contracts.ts';

const tickets = pgTable('tickets', {
	id: uuid().primaryKey().defaultRandom(),
	number: integer().generatedAlwaysAsIdentity(),
	seat: integer().notNull(),
	buyer: text().notNull(),
	luck: doublePrecision().notNull().default(sql`random()`),
	soldAt: timestamp({ withTimezone: true, mode: 'string' }).notNull().defaultNow(),
	printedAt: timestamp({ withTimezone: true, mode: 'string' })
		.notNull()
		.default(sql`clock_timestamp()`),
});

const db = bindDrizzle({ schema: { tickets }, casing: 'snake_case' });

const migrations = [
	{
		name: '0001-tickets',
		sql: `
			create extension pg_trgm;
			create table tickets (
				id uuid primary key default gen_random_uuid(),
				number integer generated always as identity,
				seat integer not null,
				buyer text not null,
				luck double precision not null default random(),
				sold_at timestamptz not null default now(),
				printed_at timestamptz not null default clock_timestamp()
			);`,
	},
	{
		name: '0002-search',
		transaction: false,
		sql: 'create index concurrently if not exists tickets_by_buyer on tickets using gin (buyer gin_trgm_ops)',
	},
];

async function freeSeat(client: ReturnType<typeof db>): Promise<number | undefined> {
	const { rows } = await client.execute<{ free: number }>(sql`
		select free from generate_series(1, ${SEATS}::int) as free
		where free <> all (array(select ${tickets.seat} from ${tickets})) order by free limit 1`);
	return rows[0]?.free;
}

const database = { dialect: 'postgres', schema: 'theatre', extensions: ['pg_trgm'] } as const;

const boxOffice = service(BoxOffice, { database, migrations }, (environment) => ({
	commands: {
		async sell({ buyer }, { errors }) {
			return environment.tx(async (t) => {
				const seat = await freeSeat(db(t));
				if (seat === undefined) throw errors.soldOut({});
				const [ticket] = await db(t).insert(tickets).values({ seat, buyer }).returning();
				return ticket as NonNullable<typeof ticket>;
			});
		},
	},
	queries: {
		// Without an order, so that the places of the rows are part of the trace.
		search: ({ text }) =>
			environment.read(async (t) => {
				const found = await db(t)
					.select({ id: tickets.id })
					.from(tickets)
					.where(ilike(tickets.buyer, `%${text}%`));
				return found.map(({ id }) => id);
			}),
	},
}));

export default app('theatre', [boxOffice]);
