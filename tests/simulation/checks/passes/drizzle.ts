import { bindDrizzle } from '@flotilla/orm/drizzle';
import { and, eq, sql } from 'drizzle-orm';
import { bigint, pgTable, text } from 'drizzle-orm/pg-core';
import type { Store } from './templates.ts';

const amount = (name: string) => bigint(name, { mode: 'number' }).notNull();

const passes = pgTable('passes', {
	id: text(),
	holder: text().notNull(),
	state: text().notNull(),
	price: amount('price'),
});
const wallets = pgTable('wallets', {
	holder: text(),
	balance: amount('netBalance'),
	busyWith: text(),
});
const entries = pgTable('entries', { guestId: text(), passId: text() });
const guests = pgTable('guests', { id: text(), passes: amount('passes'), level: text() });
const badges = pgTable('badges', { id: text(), state: text() });

const db = bindDrizzle({ schema: { passes }, casing: 'snake_case' });

export const store: Store = {
	addPass: async (t, id, holder) => {
		await db(t).insert(passes).values({ id, holder, state: 'unpaid', price: 30 });
	},
	load: async (t, id) => await db(t).query.passes.findFirst({ where: eq(passes.id, id) }),
	setState: async (t, id, state) => {
		await db(t).update(passes).set({ state }).where(eq(passes.id, id));
	},
	wallet: async (t, holder) => {
		const [wallet] = await db(t).select().from(wallets).where(eq(wallets.holder, holder));
		return { balance: Number(wallet?.balance) };
	},
	setBalance: async (t, holder, balance) => {
		await db(t).update(wallets).set({ balance }).where(eq(wallets.holder, holder));
	},
	charge: async (t, holder, fee) => {
		const balance = sql`${wallets.balance} - ${fee}`;
		await db(t).update(wallets).set({ balance }).where(eq(wallets.holder, holder));
	},
	setBusy: async (t, holder, busyWith) => {
		await db(t).update(wallets).set({ busyWith }).where(eq(wallets.holder, holder));
	},
	addEntry: async (t, guestId, passId) => {
		const result = await db(t).insert(entries).values({ guestId, passId }).onConflictDoNothing();
		return Number(result.rowCount);
	},
	countPass: async (t, id) => {
		await db(t)
			.insert(guests)
			.values({ id, passes: 1, level: 'new' })
			.onConflictDoUpdate({ target: guests.id, set: { passes: sql`${guests.passes} + 1` } });
	},
	moveBadge: async (t, id, { from, to }) => {
		await db(t)
			.update(badges)
			.set({ state: to })
			.where(and(eq(badges.id, id), eq(badges.state, from)));
	},
};
