import { GiftCards, Payments, Wallets } from '@shop/contracts';
import { type Service, service } from 'flotilla';

const needs = { cards: GiftCards, payments: Payments };

/**
 * Moves money between two databases by a two-phase commit: the card is emptied and the credit grows, or neither. A
 * saga would show an empty card for a moment although the wallet rejects its value. The database of this service has
 * only the decisions.
 */
export const wallets: Service = service(Wallets, { needs, migrations: [] }, ({ atomic, call }) => ({
	queries: {
		get: async (_, { principal }) => ({
			balance: await call.payments.credit({ userId: principal.subject }),
		}),
	},
	commands: {
		redeem: ({ code }, { principal, errors }) =>
			atomic(async () => {
				const userId = principal.subject;
				const taken = await call.cards.try.empty({ code });
				if (!taken.ok) throw errors.invalidCard({});
				const given = await call.payments.try.deposit({ userId, amount: taken.value });
				if (!given.ok) throw errors.walletFull(given.error.data);
				return { balance: given.value };
			}),
	},
}));
