// The tables. After a change, `npm run migration` writes the migration into ./migrations.
import { integer, pgTable, text } from 'drizzle-orm/pg-core';

export const cards = pgTable('cards', {
	card: text('card').primaryKey(),
	balanceMinor: integer('balance_minor').notNull(),
});
