// The shelf of ../drizzle-shelf.ts on Drizzle 1.0. It needs ./drizzle-hooks.mjs.
import { bindDrizzle } from '@flotilla/orm/drizzle';
import { DrizzleQueryError, defineRelations, eq, sql } from 'drizzle-orm';
import { bigint, integer, numeric, snakeCase, text } from 'drizzle-orm/pg-core';
import type { Library, Shelf } from '../shelf.ts';

const authors = snakeCase.table('authors', {
	id: text().primaryKey(),
	name: text().notNull(),
	sold: integer().notNull().default(0),
	heard: integer().notNull().default(0),
});
const books = snakeCase.table('books', {
	id: text().primaryKey(),
	name: text().notNull(),
	authorId: text().notNull(),
	price: numeric({ precision: 38, scale: 18 }).notNull(),
});
const sales = snakeCase.table('projection:sales:authors', {
	id: text().primaryKey(),
	units: bigint({ mode: 'number' }).notNull(),
});

const db = bindDrizzle({ relations: defineRelations({ authors, books, sales }) });

function shelfOf(client: Omit<ReturnType<typeof db>, '_'>): Shelf {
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
		nameOf: async (id) => (await client.query.authors.findFirst({ where: { id } }))?.name,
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
		projected: async (id) => (await client.query.sales.findFirst({ where: { id } }))?.units,
		transaction: (work) => client.transaction((inner) => work(shelfOf(inner))),
	};
}

export const library: Library = {
	hasClientForEachLevel: true,
	shelf: (t) => shelfOf(db(t)),
	isDuplicate: (error) =>
		error instanceof DrizzleQueryError && (error.cause as { code?: string }).code === '23505',
};
