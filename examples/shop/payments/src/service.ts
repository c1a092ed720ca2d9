import { euros, type Money, Orders, Payments, Products } from '@shop/contracts';
import { type Reader, type Service, service, type Writer } from 'flotilla';
import { z } from 'zod';
import { addCredit, CREDIT_MAX_MINOR, creditOf, restoreCredit, spendCredit } from './credit.ts';
import { migrations } from './migrations.ts';
import { PaymentState, whenCancelled, whenReserved } from './payment.ts';

export interface PaymentsOptions {
	/** Declines larger payments, to demonstrate failures. In cents, without the part that credit pays. */
	readonly declineAboveMinor: number;
}

interface Bill {
	readonly orderId: string;
	readonly userId?: string | undefined;
	readonly total: Money;
}

const PaymentRow = z.object({ state: PaymentState, amountMinor: z.int() });

const EntryRow = z.object({ account: z.string(), amountMinor: z.int() });

const BalanceRow = z.object({ name: z.string(), balanceMinor: z.int() });

/** Makes a payments service with its own limit. */
export function payments({ declineAboveMinor }: PaymentsOptions): Service {
	const needs = { products: Products, orders: Orders };

	return service(Payments, { needs, migrations }, ({ read, tx }) => ({
		queries: {
			limit: () => ({ limit: euros(declineAboveMinor) }),

			credit: async ({ userId }) => euros(await read((t) => creditOf(t, userId))),

			paid: async ({ orderId }) => {
				const entries = await read(
					(t) => t.all(EntryRow)`
						select account, amount_minor from entries
						where order_id = ${orderId} and booking = 'capture'`,
				);
				const from = (name: string): Money =>
					euros(entries.find(({ account }) => account === name)?.amountMinor ?? 0);
				return { credit: from('credit'), cash: from('cash') };
			},

			ledger: async () => {
				const balances = await read(
					(t) => t.all(BalanceRow)`
						select name, cast(coalesce(sum(amount_minor), 0) as bigint) as balance_minor
						from accounts left join entries on account = name
						group by name order by name`,
				);
				return {
					accounts: balances.map(({ name, balanceMinor }) => ({
						name,
						balance: euros(balanceMinor),
					})),
				};
			},
		},

		commands: {
			charge: (bill, { errors }) =>
				tx(async (t) => {
					const state = await pay(t, bill, declineAboveMinor);
					if (state !== 'captured') throw errors.declined({ orderId: bill.orderId });
				}),

			refund: ({ orderId }) => tx((t) => refund(t, orderId)),

			deposit: ({ userId, amount }, { errors }) =>
				tx(async (t) => {
					const sumMinor = await addCredit(t, userId, amount.amountMinor);
					if (sumMinor > CREDIT_MAX_MINOR)
						throw errors.walletFull({ limit: euros(CREDIT_MAX_MINOR) });
					return euros(sumMinor);
				}),
		},

		on: {
			products: {
				stockReserved: async ({ orderId, userId, total }, { t }) => {
					const state = await pay(t, { orderId, userId, total }, declineAboveMinor);
					if (state === 'declined') t.emit.declined({ orderId });
					if (state === 'captured') t.emit.captured({ orderId });
				},
			},
			orders: {
				cancelled: ({ orderId }, { t }) => refund(t, orderId),
			},
		},
	}));
}

function find(t: Reader, orderId: string): Promise<z.infer<typeof PaymentRow> | undefined> {
	return t.first(PaymentRow)`select state, amount_minor from payments where order_id = ${orderId}`;
}

/** Takes the money for an order. Returns `undefined`, and does nothing, if the order has a payment already. */
async function pay(
	t: Writer,
	{ orderId, userId, total: { amountMinor } }: Bill,
	declineAboveMinor: number,
): Promise<'captured' | 'declined' | undefined> {
	const creditMinor = userId === undefined ? 0 : Math.min(amountMinor, await creditOf(t, userId));
	const state = whenReserved(amountMinor - creditMinor, declineAboveMinor);
	// Looking for an earlier payment first would conflict with those of other orders.
	const { changes } = await t.run`
		insert into payments (order_id, state, amount_minor)
		values (${orderId}, ${state}, ${amountMinor}) on conflict (order_id) do nothing`;
	if (changes === 0) return undefined;
	if (state === 'declined') return state;
	if (userId !== undefined) await spendCredit(t, { orderId, userId, amountMinor: creditMinor });
	await book(t, orderId, { booking: 'capture', amountMinor, creditMinor });
	return state;
}

/** Pays an order back. If it has no payment yet, it will get none. */
async function refund(t: Writer, orderId: string): Promise<void> {
	const payment = await find(t, orderId);
	const next = whenCancelled(payment?.state);
	if (next === undefined) return;
	await save(t, orderId, next, payment?.amountMinor ?? 0);
	if (payment === undefined) return;
	const creditMinor = -(await restoreCredit(t, orderId));
	await book(t, orderId, { booking: 'refund', amountMinor: -payment.amountMinor, creditMinor });
}

async function save(
	t: Writer,
	orderId: string,
	state: PaymentState,
	amountMinor: number,
): Promise<void> {
	await t.run`
		insert into payments (order_id, state, amount_minor)
		values (${orderId}, ${state}, ${amountMinor})
		on conflict (order_id) do update set state = ${state}`;
}

interface Booking {
	readonly booking: 'capture' | 'refund';
	readonly amountMinor: number;
	/** The part of the amount that is credit instead of cash. */
	readonly creditMinor: number;
}

/** Books an amount from one account to others, so the ledger always adds up to zero. */
async function book(
	t: Writer,
	orderId: string,
	{ booking, amountMinor, creditMinor }: Booking,
): Promise<void> {
	const now = Date.now();
	await t.run`
		insert into entries (order_id, booking, account, amount_minor, booked_at_ms) values
			(${orderId}, ${booking}, 'cash', ${amountMinor - creditMinor}, ${now}),
			(${orderId}, ${booking}, 'sales', ${-amountMinor}, ${now})`;
	if (creditMinor === 0) return;
	await t.run`insert into accounts (name) values ('credit') on conflict (name) do nothing`;
	await t.run`
		insert into entries (order_id, booking, account, amount_minor, booked_at_ms)
		values (${orderId}, ${booking}, 'credit', ${creditMinor}, ${now})`;
}
