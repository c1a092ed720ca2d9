import { bindDrizzle, type SqliteRunResult } from '@flotilla/orm/drizzle-sqlite';
import { DrizzleQueryError, eq, sql } from 'drizzle-orm';
import { type BaseSQLiteDatabase, integer, sqliteTable, text } from 'drizzle-orm/sqlite-core';
import type { Library, Shelf } from './shelf.ts';

const authors = sqliteTable('authors', {
	id: text().primaryKey(),
	name: text().notNull(),
	sold: integer().notNull().default(0),
	heard: integer().notNull().default(0),
});
const books = sqliteTable('books', {
	id: text().primaryKey(),
	name: text().notNull(),
	authorId: text().notNull(),
	price: text().notNull(),
});
const sales = sqliteTable('projection:sales:authors', {
	id: text().primaryKey(),
	units: integer().notNull(),
});

const schema = { authors, books, sales };
const db = bindDrizzle({ schema, casing: 'snake_case' });

function shelfOf(client: BaseSQLiteDatabase<'async', SqliteRunResult, typeof schema>): Shelf {
	return {
		addAuthor: (id, name) => client.insert(authors).values({ id, name }),
		addBook: (book) => client.insert(books).values(book),
		count: (id, counter) =>
			client
				.update(authors)
				.set({ [counter]: sql`${authors[counter]} + 1` })
				.where(eq(authors.id, id)),
		rename: async (id, name) =>
			(await client.update(authors).set({ name }).where(eq(authors.id, id))).changes,
		nameOf: async (id) =>
			(await client.query.authors.findFirst({ where: eq(authors.id, id) }))?.name,
		priceOf: async (id) =>
			(
				await client.get<{ price: string } | undefined>(
					sql`select price from books where id = ${id}`,
				)
			)?.price,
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
		error instanceof DrizzleQueryError &&
		(error.cause as { code?: string }).code === 'FLOTILLA_DATABASE_CONSTRAINT',
};
