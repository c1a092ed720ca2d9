import { bindDrizzle } from '@flotilla/orm/drizzle';
import { and, eq, gte, sql } from 'drizzle-orm';
import { integer, numeric, pgTable, serial, text, timestamp } from 'drizzle-orm/pg-core';
import { lockersApp } from './lockers.ts';

const lockers = pgTable('lockers', {
	id: serial(),
	credit: numeric().notNull().default('500'),
	state: text(),
	label: text(),
});
const tips = pgTable('tips', {
	jar: text(),
	total: integer(),
	updatedAt: timestamp().defaultNow(),
});
const db = bindDrizzle({ schema: { lockers }, casing: 'snake_case' });

export default lockersApp({
	add: async (t) => Number((await db(t).insert(lockers).values({}).returning())[0]?.id),
	find: async (t, id) => await db(t).query.lockers.findFirst({ where: eq(lockers.id, id) }),
	setCredit: async (t, id, credit, least) =>
		await db(t)
			.update(lockers)
			.set({ credit })
			.where(and(eq(lockers.id, id), gte(lockers.credit, least)))
			.returning(),
	set: async (t, id, values) => await db(t).update(lockers).set(values).where(eq(lockers.id, id)),
	addTip: async (t, total) =>
		await db(t)
			.insert(tips)
			.values({ jar: 'main', total })
			.onConflictDoUpdate({
				target: tips.jar,
				set: { total: sql`${tips.total} + ${total}`, updatedAt: sql`now()` },
			}),
});
