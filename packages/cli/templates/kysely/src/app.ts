import { bindKysely } from '@flotilla/orm/kysely';
import { app, service } from 'flotilla';
import { migrationsFrom } from 'flotilla/migrations';
import { CamelCasePlugin } from 'kysely';
import { Cards } from './contracts.ts';
import type { Tables } from './tables.ts';

/** `db(t)` is Kysely inside the transaction `t`. */
const db = bindKysely<Tables>({ plugins: [new CamelCasePlugin()] });

const migrations = migrationsFrom(new URL('./migrations', import.meta.url));

export const cards = service(
	Cards,
	{ migrations, database: { dialect: 'postgres' } },
	({ read, tx }) => ({
		queries: {
			get: async ({ card }, { errors }) => {
				const found = await read((t) =>
					db(t).selectFrom('cards').selectAll().where('card', '=', card).executeTakeFirst(),
				);
				if (found === undefined) throw errors.notFound({ card });
				return found;
			},
		},
		commands: {
			topUp: ({ card, amountMinor }) =>
				tx((t) =>
					db(t)
						.insertInto('cards')
						.values({ card, balanceMinor: amountMinor })
						.onConflict((conflict) =>
							conflict.column('card').doUpdateSet((eb) => ({
								balanceMinor: eb('cards.balanceMinor', '+', amountMinor),
							})),
						)
						.returningAll()
						.executeTakeFirstOrThrow(),
				),
			pay: ({ card, amountMinor }, { errors }) =>
				tx(async (t) => {
					const left = await db(t)
						.updateTable('cards')
						.set('balanceMinor', (eb) => eb('balanceMinor', '-', amountMinor))
						.where('card', '=', card)
						.where('balanceMinor', '>=', amountMinor)
						.returningAll()
						.executeTakeFirst();
					if (left === undefined) throw errors.notEnough({ card });
					// The event is part of the transaction: it is published if and only if the payment commits.
					t.emit.paid({ card, amountMinor });
					return left;
				}),
		},
	}),
);

// This module starts nothing, so the app can be run, tested and simulated.
export default app('my-app', [cards]);
