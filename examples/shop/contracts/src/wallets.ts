import { contract, error } from 'flotilla';
import { z } from 'zod';
import { Money } from './money.ts';

const ByCode = z.object({
	code: z
		.string()
		.regex(/^[0-9a-f]{24}$/, 'must have 24 digits and letters from a to f')
		.meta({ description: 'From `cards.issue`.', examples: ['0123456789abcdef01234567'] }),
});
const Wallet = z.object({ balance: Money }).meta({ id: 'Wallet' });
// The error does not repeat the code, which is a secret.
const invalidCard = error(z.object({}), { status: 422 });

export const GiftCards = contract('cards', {
	version: 1,
	description: 'Gift cards and their value.',
	commands: {
		issue: {
			description: 'Makes a gift card.',
			input: z.object({
				amountMinor: z
					.int()
					.min(1)
					.max(50_000)
					.meta({ description: 'In cents.', examples: [2_500] }),
			}),
			output: ByCode,
			http: { route: 'POST /gift-cards', status: 201 },
			auth: 'operator',
		},
		empty: {
			description: 'Takes the whole value of a gift card.',
			input: ByCode,
			output: Money,
			errors: { invalidCard },
		},
	},
});

export const Wallets = contract('wallets', {
	version: 1,
	description: 'The credit of customers, which pays their next orders.',
	queries: {
		get: { description: 'Returns your wallet.', output: Wallet, http: 'GET /wallet', auth: 'user' },
	},
	commands: {
		redeem: {
			description: 'Moves the value of a gift card into your wallet.',
			input: ByCode,
			output: Wallet,
			errors: { invalidCard, walletFull: error(z.object({ limit: Money }), { status: 409 }) },
			http: 'POST /wallet/gift-cards',
			auth: 'user',
		},
	},
});
