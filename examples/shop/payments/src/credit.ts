import type { Reader, Writer } from 'flotilla';
import { z } from 'zod';

/** A deposit may raise the credit of a customer to 1 000.00. */
export const CREDIT_MAX_MINOR = 100_000;

const CreditRow = z.object({ balanceMinor: z.int() });
const SpentRow = z.object({ userId: z.string(), amountMinor: z.int() });

export async function creditOf(t: Reader, userId: string): Promise<number> {
	const row = await t.first(CreditRow)`select balance_minor from credits where user_id = ${userId}`;
	return row?.balanceMinor ?? 0;
}

/** Returns the new credit. */
export async function addCredit(t: Writer, userId: string, amountMinor: number): Promise<number> {
	const { balanceMinor } = await t.one(CreditRow)`
		insert into credits (user_id, balance_minor) values (${userId}, ${amountMinor})
		on conflict (user_id) do update set balance_minor = credits.balance_minor + ${amountMinor}
		returning balance_minor`;
	return balanceMinor;
}

/** Takes the part of an order that credit pays. */
export async function spendCredit(
	t: Writer,
	{ orderId, userId, amountMinor }: { readonly orderId: string } & z.infer<typeof SpentRow>,
): Promise<void> {
	if (amountMinor === 0) return;
	await t.run`
		update credits set balance_minor = balance_minor - ${amountMinor} where user_id = ${userId}`;
	await t.run`
		insert into spent_credits (order_id, user_id, amount_minor)
		values (${orderId}, ${userId}, ${amountMinor})`;
}

/** Gives back the credit that has paid for an order, and returns it. */
export async function restoreCredit(t: Writer, orderId: string): Promise<number> {
	const spent = await t.first(SpentRow)`
		delete from spent_credits where order_id = ${orderId} returning user_id, amount_minor`;
	if (spent === undefined) return 0;
	await addCredit(t, spent.userId, spent.amountMinor);
	return spent.amountMinor;
}
