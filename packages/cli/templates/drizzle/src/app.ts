import { bindDrizzle } from '@flotilla/orm/drizzle';
import { and, eq, gte, sql } from 'drizzle-orm';
import { app, service } from 'flotilla';
import { migrationsFrom } from 'flotilla/migrations';
import { Cards } from './contracts.ts';
import * as schema from './schema.ts';

/** `db(t)` is Drizzle inside the transaction `t`. */
const db = bindDrizzle({ schema });
const table = schema.cards;

const migrations = migrationsFrom(new URL('./migrations', import.meta.url));

export const cards = service(
	Cards,
	{ migrations, database: { dialect: 'postgres' } },
	({ read, tx }) => ({
		queries: {
			get: async ({ card }, { errors }) => {
				const found = await read((t) =>
					db(t).query.cards.findFirst({ where: eq(table.card, card) }),
				);
				if (found === undefined) throw errors.notFound({ card });
				return found;
			},
		},
		commands: {
			topUp: ({ card, amountMinor }) =>
				tx(async (t) => {
					const [row] = await db(t)
						.insert(table)
						.values({ card, balanceMinor: amountMinor })
						.onConflictDoUpdate({
							target: table.card,
							set: { balanceMinor: sql`${table.balanceMinor} + ${amountMinor}` },
						})
						.returning();
					if (row === undefined) throw new Error('An upsert returns its row.');
					return row;
				}),
			pay: ({ card, amountMinor }, { errors }) =>
				tx(async (t) => {
					const [left] = await db(t)
						.update(table)
						.set({ balanceMinor: sql`${table.balanceMinor} - ${amountMinor}` })
						.where(and(eq(table.card, card), gte(table.balanceMinor, amountMinor)))
						.returning();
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
