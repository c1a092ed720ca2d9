import { contract } from 'flotilla';
import { z } from 'zod';
import { Money } from './money.ts';

export const Account = z.object({
	name: z.string(),
	balance: Money.describe('Receiving accounts are positive, paying accounts negative.'),
});

export const Paid = z
	.object({
		credit: Money.describe('The part that credit from gift cards has paid.'),
		cash: Money.describe('The rest of the total.'),
	})
	.meta({ id: 'Paid', description: 'Both parts are 0 without a payment. A refund returns both.' });
export type Paid = z.infer<typeof Paid>;

const AboutOrder = z.object({ orderId: z.string() });
const AboutUser = z.object({ userId: z.string() });

export const Payments = contract('payments', {
	version: 2,
	description: 'Charges and refunds orders.',
	queries: {
		limit: {
			description:
				'Returns the largest amount of a payment. Larger ones are declined; credit does not count.',
			output: z.object({ limit: Money }),
			http: 'GET /payment-limit',
			auth: 'public',
		},
		ledger: {
			description: 'Lists the accounts of the double-entry ledger. Their balances add up to zero.',
			output: z.object({ accounts: z.array(Account) }),
			http: 'GET /ledger',
			auth: 'operator',
		},
		credit: { description: 'Returns the credit of a customer.', input: AboutUser, output: Money },
		paid: { description: 'Returns how an order was paid.', input: AboutOrder, output: Paid },
	},
	commands: {
		charge: {
			description: 'Charges an order once. For a checkout by a saga.',
			input: AboutOrder.extend({
				total: Money,
				userId: z.string().optional().describe('The customer whose credit pays first.'),
			}),
			errors: { declined: AboutOrder },
		},
		refund: { description: 'Pays an order back, if it was paid.', input: AboutOrder },
		deposit: {
			description: 'Adds to the credit of a customer, and returns the sum.',
			input: AboutUser.extend({ amount: Money }),
			output: Money,
			errors: { walletFull: z.object({ limit: Money }) },
		},
	},
	events: {
		captured: { description: 'An order was paid.', data: AboutOrder, key: 'orderId' },
		declined: { description: 'An order was not paid.', data: AboutOrder, key: 'orderId' },
	},
});
