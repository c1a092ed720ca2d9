import { Payments } from '@shop/contracts';
import { type OlderVersion, olderVersion } from 'flotilla';
import { PaymentsV1 } from './older-contracts.ts';

export const payments1: OlderVersion = olderVersion(PaymentsV1, Payments, {
	ledger: {
		output: ({ accounts }) => ({
			accounts: accounts.map(({ name, balance }) => ({
				name,
				balanceMinor: balance.amountMinor,
				currency: balance.currency,
			})),
		}),
	},
});
