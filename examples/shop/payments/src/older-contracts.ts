import { Payments } from '@shop/contracts';
import { contract } from 'flotilla';
import { z } from 'zod';

const AccountV1 = z.object({ name: z.string(), balanceMinor: z.int(), currency: z.literal('EUR') });

const { queries, commands } = Payments.definition;

/** The first version had a balance in two fields instead of as money. */
export const PaymentsV1 = contract('payments', {
	version: 1,
	description: 'Charges and refunds orders. Use version 2.',
	deprecated: { since: '2026-12-01', sunset: '2027-12-01', see: '/docs' },
	queries: {
		limit: queries.limit,
		ledger: { ...queries.ledger, output: z.object({ accounts: z.array(AccountV1) }) },
	},
	commands: { charge: commands.charge },
});
