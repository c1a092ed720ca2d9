import { randomBytes } from 'node:crypto';
import { euros, GiftCards } from '@shop/contracts';
import { type Service, service } from 'flotilla';
import { z } from 'zod';

const migrations = [
	{
		name: '0001-cards',
		sql: 'create table cards (code text primary key, amount_minor bigint not null);',
	},
];

const CardRow = z.object({ amountMinor: z.int() });

/** `empty` is an ordinary command: it does not know that it takes part in a two-phase commit. */
export const giftCards: Service = service(GiftCards, { migrations }, ({ tx }) => ({
	commands: {
		issue: ({ amountMinor }) =>
			tx(async (t) => {
				const code = randomBytes(12).toString('hex');
				await t.run`insert into cards (code, amount_minor) values (${code}, ${amountMinor})`;
				return { code };
			}),

		empty: ({ code }, { errors }) =>
			tx(async (t) => {
				const card = await t.first(CardRow)`
					delete from cards where code = ${code} returning amount_minor`;
				if (card === undefined) throw errors.invalidCard({});
				return euros(card.amountMinor);
			}),
	},
}));
