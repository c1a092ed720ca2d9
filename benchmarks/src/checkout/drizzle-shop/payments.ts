import { Orders, Payments, Products } from '@examples/plain-shop/contracts';
import { bindDrizzle, type Handle } from '@flotilla/orm/drizzle';
import { and, eq, sql } from 'drizzle-orm';
import { bigint, pgTable, text } from 'drizzle-orm/pg-core';
import { service } from 'flotilla';
import { timestamps, timestampsSql, updateTriggers } from './timestamps.ts';

const DECLINE_ABOVE_MINOR = 100_000;

const table = pgTable('payments', {
	orderId: text('order_id').primaryKey(),
	state: text().notNull(),
	amountMinor: bigint('amount_minor', { mode: 'number' }).notNull(),
	...timestamps,
});
const accounts = pgTable('accounts', { name: text().primaryKey() });
const entries = pgTable('entries', {
	orderId: text('order_id')
		.notNull()
		.references(() => table.orderId),
	booking: text().notNull(),
	account: text()
		.notNull()
		.references(() => accounts.name),
	amountMinor: bigint('amount_minor', { mode: 'number' }).notNull(),
	...timestamps,
});

const migrations = [
	{
		name: '0001-payments',
		sql: `
			create table payments (
				order_id text primary key,
				state text not null,
				amount_minor bigint not null,
				${timestampsSql}
			);
			create table accounts (name text primary key);
			insert into accounts (name) values ('cash'), ('sales');
			create table entries (
				order_id text not null references payments (order_id),
				booking text not null,
				account text not null references accounts (name),
				amount_minor bigint not null,
				${timestampsSql},
				primary key (order_id, booking, account)
			);
			${updateTriggers('payments', 'entries')}`,
	},
];

const db = bindDrizzle();
const options = {
	needs: { orders: Orders, products: Products },
	migrations,
	database: { dialect: 'postgres', schema: 'payments' } as const,
};
const balanceMinor = sql`coalesce(sum(${entries.amountMinor}), 0)`.mapWith(Number);

export const payments = service(Payments, options, ({ read }) => ({
	queries: {
		ledger: async () => {
			const rows = await read((t) =>
				db(t)
					.select({ name: accounts.name, balanceMinor })
					.from(accounts)
					.leftJoin(entries, eq(entries.account, accounts.name))
					.groupBy(accounts.name)
					.orderBy(accounts.name),
			);
			return { accounts: rows.map((row) => ({ ...row, currency: 'EUR' })) };
		},
	},
	on: {
		products: {
			stockReserved: async ({ orderId, total: { amountMinor } }, { t }) => {
				const state = amountMinor > DECLINE_ABOVE_MINOR ? 'declined' : 'captured';
				if (!(await insertPayment(t, { orderId, state, amountMinor }))) return;
				if (state === 'captured') await book(t, orderId, 'capture', amountMinor);
				t.emit[state]({ orderId });
			},
		},
		orders: {
			cancelled: async ({ orderId }, { t }) => {
				// A void payment prevents a later charge.
				if (await insertPayment(t, { orderId, state: 'void', amountMinor: 0 })) return;
				const [paid] = await db(t)
					.update(table)
					.set({ state: 'refunded' })
					.where(and(eq(table.orderId, orderId), eq(table.state, 'captured')))
					.returning();
				if (paid !== undefined) await book(t, orderId, 'refund', -paid.amountMinor);
			},
		},
	},
}));

/** Returns `false` if the order already has a payment. */
async function insertPayment(t: Handle, payment: typeof table.$inferInsert): Promise<boolean> {
	const { rowCount } = await db(t).insert(table).values(payment).onConflictDoNothing();
	return rowCount === 1;
}

async function book(t: Handle, orderId: string, booking: string, amountMinor: number) {
	await db(t)
		.insert(entries)
		.values([
			{ orderId, booking, account: 'cash', amountMinor },
			{ orderId, booking, account: 'sales', amountMinor: -amountMinor },
		]);
}
