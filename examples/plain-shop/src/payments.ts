import { service, type Writer } from 'flotilla';
import { z } from 'zod';
import { Account, Orders, Payments, Products } from './contracts.ts';

const migrations = [
	{
		name: '0001-payments',
		sql: `
			create table payments (
				order_id text primary key,
				state text not null,
				amount_minor bigint not null
			);
			create table accounts (name text primary key);
			insert into accounts (name) values ('cash'), ('sales');
			create table entries (
				order_id text not null references payments (order_id),
				booking text not null,
				account text not null references accounts (name),
				amount_minor bigint not null,
				booked_at_ms bigint not null,
				primary key (order_id, booking, account)
			);`,
	},
];

const needs = { orders: Orders, products: Products };
/** The variable `PAYMENTS_DECLINE_ABOVE_MINOR` overrides the default. */
const settings = z.object({ declineAboveMinor: z.int().default(100_000) });
const Amount = z.object({ amountMinor: z.int() });

export const payments = service(
	Payments,
	{ needs, migrations, settings },
	({ read, settings }) => ({
		queries: {
			ledger: async () => ({
				accounts: await read(
					(t) => t.all(Account)`
					select name, cast(coalesce(sum(amount_minor), 0) as bigint) as balance_minor, 'EUR' as currency
					from accounts left join entries on account = name group by name order by name`,
				),
			}),
		},
		on: {
			products: {
				stockReserved: async ({ orderId, total: { amountMinor } }, { t }) => {
					const state = amountMinor > settings.declineAboveMinor ? 'declined' : 'captured';
					if (!(await insertPayment(t, orderId, state, amountMinor))) return;
					if (state === 'captured') await book(t, orderId, 'capture', amountMinor);
					t.emit[state]({ orderId });
				},
			},
			orders: {
				cancelled: async ({ orderId }, { t }) => {
					// Events of different services arrive in any order. A void payment prevents a later charge.
					if (await insertPayment(t, orderId, 'void', 0)) return;
					const paid = await t.first(Amount)`
					update payments set state = 'refunded' where order_id = ${orderId} and state = 'captured'
					returning amount_minor`;
					if (paid !== undefined) await book(t, orderId, 'refund', -paid.amountMinor);
				},
			},
		},
	}),
);

/** Returns `false` if the order already has a payment. */
async function insertPayment(t: Writer, orderId: string, state: string, amountMinor: number) {
	const { changes } = await t.run`
		insert into payments values (${orderId}, ${state}, ${amountMinor}) on conflict do nothing`;
	return changes > 0;
}

/** Books an amount on both accounts (double entry). */
async function book(t: Writer, orderId: string, booking: string, amountMinor: number) {
	const nowMs = Date.now();
	await t.run`
		insert into entries values
		(${orderId}, ${booking}, 'cash', ${amountMinor}, ${nowMs}),
		(${orderId}, ${booking}, 'sales', ${-amountMinor}, ${nowMs})`;
}
