import type { Database, Statements } from '../peer-databases/database.ts';
import { openDatabase } from './database.ts';
import type { Emit, Events } from './model.ts';

const MIGRATIONS = [
	`create table payments (
		order_id text primary key,
		state text not null,
		amount_minor bigint not null
	)`,
	'create table accounts (name text primary key)',
	"insert into accounts (name) values ('cash'), ('sales')",
	`create table entries (
		order_id text not null references payments (order_id),
		booking text not null,
		account text not null references accounts (name),
		amount_minor bigint not null,
		booked_at_ms bigint not null,
		primary key (order_id, booking, account)
	)`,
];

/** `void` remembers a cancellation that came before the stock was reserved. */
type State = 'captured' | 'declined' | 'refunded' | 'void';

export interface Account {
	readonly name: string;
	readonly balanceMinor: number;
	readonly currency: 'EUR';
}

export class Payments {
	readonly #db: Database;
	readonly #declineAboveMinor = Number(process.env.STORE_DECLINE_ABOVE_MINOR ?? 100_000);
	readonly #emit: Emit;

	private constructor(db: Database, emit: Emit) {
		this.#db = db;
		this.#emit = emit;
	}

	static async open(emit: Emit): Promise<Payments> {
		return new Payments(await openDatabase('payments', MIGRATIONS), emit);
	}

	async ledger(): Promise<{ accounts: Account[] }> {
		const balances = await this.#db.all<Omit<Account, 'currency'>>(
			`select name, cast(coalesce(sum(amount_minor), 0) as bigint) as "balanceMinor"
			from accounts left join entries on account = name group by name order by name`,
		);
		return { accounts: balances.map((balance) => ({ ...balance, currency: 'EUR' })) };
	}

	/** Charges an order once. Returns `false` if its amount is declined. */
	async whenReserved({ orderId, total }: Events['products.stockReserved']): Promise<boolean> {
		const { amountMinor } = total;
		const state = amountMinor > this.#declineAboveMinor ? 'declined' : 'captured';
		const isNew = await this.#db.transaction(async (t) => {
			if (!(await insert(t, orderId, state, amountMinor))) return false;
			if (state === 'captured') await book(t, orderId, 'capture', amountMinor);
			return true;
		});
		if (isNew) this.#emit(`payments.${state}`, { orderId });
		return state === 'captured';
	}

	async whenCancelled({ orderId }: Events['orders.cancelled']): Promise<void> {
		await this.#db.transaction(async (t) => {
			if (await insert(t, orderId, 'void', 0)) return;
			const [payment] = await t.all<{ amount_minor: number }>(
				`update payments set state = 'refunded' where order_id = ? and state = 'captured'
				returning amount_minor`,
				orderId,
			);
			if (payment !== undefined) await book(t, orderId, 'refund', -payment.amount_minor);
		});
	}
}

/** Inserts a payment. Returns `false` if the order has one already. */
async function insert(
	t: Statements,
	orderId: string,
	state: State,
	amountMinor: number,
): Promise<boolean> {
	const sql = 'insert into payments values (?, ?, ?) on conflict do nothing';
	return (await t.run(sql, orderId, state, amountMinor)) > 0;
}

/** Books an amount from one account to another (double entry). */
async function book(
	t: Statements,
	orderId: string,
	booking: string,
	amountMinor: number,
): Promise<void> {
	const now = Date.now();
	await t.run(
		`insert into entries (order_id, booking, account, amount_minor, booked_at_ms)
		values (?, ?, 'cash', ?, ?), (?, ?, 'sales', ?, ?)`,
		orderId,
		booking,
		amountMinor,
		now,
		orderId,
		booking,
		-amountMinor,
		now,
	);
}
