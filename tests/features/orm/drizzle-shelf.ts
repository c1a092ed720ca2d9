import { bindDrizzle } from '@flotilla/orm/drizzle';
import { DrizzleQueryError, eq, sql } from 'drizzle-orm';
import type { NodePgQueryResultHKT } from 'drizzle-orm/node-postgres';
import { bigint, integer, numeric, type PgDatabase, pgTable, text } from 'drizzle-orm/pg-core';
import type { Library, Shelf } from './shelf.ts';

const authors = pgTable('authors', {
	id: text().primaryKey(),
	name: text().notNull(),
	sold: integer().notNull().default(0),
	heard: integer().notNull().default(0),
});
const books = pgTable('books', {
	id: text().primaryKey(),
	name: text().notNull(),
	authorId: text().notNull(),
	price: numeric({ precision: 38, scale: 18 }).notNull(),
});
const sales = pgTable('projection:sales:authors', {
	id: text().primaryKey(),
	units: bigint({ mode: 'number' }).notNull(),
});

const schema = { authors, books, sales };
const db = bindDrizzle({ schema, casing: 'snake_case' });

function shelfOf(client: PgDatabase<NodePgQueryResultHKT, typeof schema>): Shelf {
	return {
		addAuthor: (id, name) => client.insert(authors).values({ id, name }),
		addBook: (book) => client.insert(books).values(book),
		count: (id, counter) =>
			client
				.update(authors)
				.set({ [counter]: sql`${authors[counter]} + 1` })
				.where(eq(authors.id, id)),
		rename: async (id, name) =>
			Number((await client.update(authors).set({ name }).where(eq(authors.id, id))).rowCount),
		nameOf: async (id) =>
			(await client.query.authors.findFirst({ where: eq(authors.id, id) }))?.name,
		priceOf: async (id) => (await client.select().from(books).where(eq(books.id, id)))[0]?.price,
		booksOf: (id) =>
			client
				.select({
					author: { id: authors.id, name: authors.name },
					book: { id: books.id, name: books.name },
				})
				.from(authors)
				.innerJoin(books, eq(books.authorId, authors.id))
				.where(eq(authors.id, id)),
		project: (id) =>
			client
				.insert(sales)
				.values({ id, units: 1 })
				.onConflictDoUpdate({ target: sales.id, set: { units: sql`${sales.units} + 1` } }),
		projected: async (id) =>
			(await client.query.sales.findFirst({ where: eq(sales.id, id) }))?.units,
		transaction: (work) => client.transaction((inner) => work(shelfOf(inner))),
	};
}

export const library: Library = {
	hasClientForEachLevel: true,
	shelf: (t) => shelfOf(db(t)),
	isDuplicate: (error) =>
		error instanceof DrizzleQueryError && (error.cause as { code?: string }).code === '23505',
};
