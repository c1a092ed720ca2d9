// A correct app on Drizzle, whose database makes its ids and its times.
import { bindDrizzle } from '@flotilla/orm/drizzle';
import { and, eq, gte, sql } from 'drizzle-orm';
import { integer, pgEnum, pgTable, serial, timestamp, uuid } from 'drizzle-orm/pg-core';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const None = z.object({});
const Id = z.object({ id: z.uuid() });
const Amount = Id.extend({ amount: z.int().min(1).max(50) });
const Wallet = Id.extend({ balance: z.int(), state: z.string(), changedAt: z.string() });
const errors = { refused: None };

const Wallets = contract('wallets', {
	version: 1,
	queries: { get: { input: Id, output: Wallet, errors, auth: 'public' } },
	commands: {
		open: { output: Id, auth: 'public' },
		deposit: { input: Amount, output: z.object({ entry: z.int() }), errors, auth: 'public' },
		withdraw: { input: Amount, errors, auth: 'public' },
		close: { input: Id, errors, auth: 'public' },
		approve: { input: Id },
	},
});

const walletState = pgEnum('wallet_state', ['new', 'approved', 'closed']);

const wallets = pgTable('wallets', {
	id: uuid('id').primaryKey().defaultRandom(),
	balance: integer('balance').notNull().default(0),
	state: walletState('state').notNull().default('new'),
	changedAt: timestamp('changed_at', { mode: 'string' }).notNull().defaultNow(),
});

const entries = pgTable('entries', {
	id: serial('id').primaryKey(),
	walletId: uuid('wallet_id').notNull(),
	amount: integer('amount').notNull(),
	createdAt: timestamp('created_at').notNull().defaultNow(),
});

const tables = `
	create type wallet_state as enum ('new', 'approved', 'closed');
	create table wallets (
		id uuid primary key default gen_random_uuid(),
		balance integer not null default 0,
		state wallet_state not null default 'new',
		changed_at timestamp not null default now()
	);
	create table entries (
		id serial primary key,
		wallet_id uuid not null references wallets,
		amount integer not null,
		created_at timestamp not null default now()
	);`;

const db = bindDrizzle({ schema: { wallets, entries } });
const changedAt = sql`now()`;

const walletService = service(
	Wallets,
	{
		migrations: [{ name: '0001', sql: tables }],
		database: { dialect: 'postgres' },
		needs: { self: Wallets },
	},
	({ read, tx }) => {
		const find = (id: string) =>
			read((t) => db(t).query.wallets.findFirst({ where: eq(wallets.id, id) }));
		return {
			queries: {
				get: async ({ id }, { errors }) => {
					const found = await find(id);
					if (found === undefined) throw errors.refused({});
					return found;
				},
			},
			commands: {
				open: () =>
					tx(async (t) => {
						const [row] = await db(t).insert(wallets).values({}).returning({ id: wallets.id });
						const id = String(row?.id);
						t.enqueue.self.approve({ id }, { delayMs: 3_600_000, jobKey: id });
						return { id };
					}),
				deposit: async ({ id, amount }, { errors }) => {
					const found = await find(id);
					if (found === undefined) throw errors.refused({});
					return tx(async (t) => {
						const balance = sql`${wallets.balance} + ${amount}`;
						await db(t).update(wallets).set({ balance, changedAt }).where(eq(wallets.id, id));
						const [row] = await db(t).insert(entries).values({ walletId: id, amount }).returning();
						return { entry: Number(row?.id) };
					});
				},
				withdraw: ({ id, amount }, { errors }) =>
					tx(async (t) => {
						const [row] = await db(t)
							.update(wallets)
							.set({ balance: sql`${wallets.balance} - ${amount}`, changedAt })
							.where(and(eq(wallets.id, id), gte(wallets.balance, amount)))
							.returning();
						if (row === undefined) throw errors.refused({});
						await db(t).insert(entries).values({ walletId: id, amount: -amount });
					}),
				close: ({ id }, { errors }) =>
					tx(async (t) => {
						const closed = { state: 'closed', changedAt } as const;
						const rows = await db(t)
							.update(wallets)
							.set(closed)
							.where(eq(wallets.id, id))
							.returning();
						if (rows.length === 0) throw errors.refused({});
						await t.cancelJob.self.approve(id);
					}),
				approve: ({ id }) =>
					tx(async (t) => {
						const isNew = eq(wallets.state, 'new');
						await db(t)
							.update(wallets)
							.set({ state: 'approved', changedAt })
							.where(and(eq(wallets.id, id), isNew));
					}),
			},
		};
	},
);

export default app('bank', [walletService]);
