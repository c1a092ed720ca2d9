import { bindPrisma } from '@flotilla/orm/prisma';
import { app, service } from 'flotilla';
import { migrationsFrom } from 'flotilla/migrations';
import { Cards } from './contracts.ts';
import { PrismaClient } from './generated/client.ts';

/** `db(t)` is Prisma inside the transaction `t`. */
const db = await bindPrisma((adapter) => new PrismaClient({ adapter }));

const migrations = migrationsFrom(new URL('./migrations', import.meta.url));

export const cards = service(
	Cards,
	{ migrations, database: { dialect: 'postgres' } },
	({ read, tx }) => ({
		queries: {
			get: async ({ card }, { errors }) => {
				const found = await read((t) => db(t).card.findUnique({ where: { card } }));
				if (found === null) throw errors.notFound({ card });
				return found;
			},
		},
		commands: {
			topUp: ({ card, amountMinor }) =>
				tx((t) =>
					db(t).card.upsert({
						where: { card },
						create: { card, balanceMinor: amountMinor },
						update: { balanceMinor: { increment: amountMinor } },
					}),
				),
			pay: ({ card, amountMinor }, { errors }) =>
				tx(async (t) => {
					const [left] = await db(t).card.updateManyAndReturn({
						where: { card, balanceMinor: { gte: amountMinor } },
						data: { balanceMinor: { decrement: amountMinor } },
					});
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
