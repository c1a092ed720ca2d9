import { bindKysely, isDriverError } from '@flotilla/orm/kysely';
import { CamelCasePlugin, type ControlledTransaction, type Generated, type Kysely } from 'kysely';
import type { Library, Shelf } from './shelf.ts';

interface Tables {
	authors: { id: string; name: string; sold: Generated<number>; heard: Generated<number> };
	books: { id: string; name: string; authorId: string; price: string };
	'projection:sales:authors': { id: string; units: number };
}

const db = bindKysely<Tables>({ plugins: [new CamelCasePlugin()] });
const sales = 'projection:sales:authors';

function shelfOf(client: Kysely<Tables>): Shelf {
	return {
		addAuthor: (id, name) => client.insertInto('authors').values({ id, name }).execute(),
		addBook: (book) => client.insertInto('books').values(book).execute(),
		count: (id, counter) =>
			client
				.updateTable('authors')
				.set(counter, (eb) => eb(counter, '+', 1))
				.where('id', '=', id)
				.execute(),
		rename: async (id, name) => {
			const update = client.updateTable('authors').set({ name }).where('id', '=', id);
			return Number((await update.executeTakeFirst()).numUpdatedRows);
		},
		nameOf: async (id) =>
			(await client.selectFrom('authors').select('name').where('id', '=', id).executeTakeFirst())
				?.name,
		priceOf: async (id) =>
			(await client.selectFrom('books').select('price').where('id', '=', id).executeTakeFirst())
				?.price,
		booksOf: async (authorId) => {
			const rows = await client
				.selectFrom('authors')
				.innerJoin('books', 'books.authorId', 'authors.id')
				.select(['authors.id', 'authors.name', 'books.id as bookId', 'books.name as bookName'])
				.where('authors.id', '=', authorId)
				.execute();
			return rows.map(({ bookId, bookName, ...author }) => ({
				author,
				book: { id: bookId, name: bookName },
			}));
		},
		project: (id) =>
			client
				.insertInto(sales)
				.values({ id, units: 1 })
				.onConflict((conflict) =>
					conflict.column('id').doUpdateSet((eb) => ({ units: eb(`${sales}.units`, '+', 1) })),
				)
				.execute(),
		projected: async (id) =>
			(await client.selectFrom(sales).select('units').where('id', '=', id).executeTakeFirst())
				?.units,
		transaction: (work) => (client.isTransaction ? inSavepoint : inTransaction)(client, work),
	};
}

type Work<T> = (inner: Shelf) => Promise<T>;

/** Only a controlled transaction has savepoints. */
async function inTransaction<T>(client: Kysely<Tables>, work: Work<T>): Promise<T> {
	const inner = await client.startTransaction().execute();
	try {
		const result = await work(shelfOf(inner));
		await inner.commit().execute();
		return result;
	} catch (error) {
		await inner.rollback().execute();
		throw error;
	}
}

async function inSavepoint<T>(client: Kysely<Tables>, work: Work<T>): Promise<T> {
	const inner = await (client as ControlledTransaction<Tables>).savepoint('Inner').execute();
	try {
		const result = await work(shelfOf(inner));
		await inner.releaseSavepoint('Inner').execute();
		return result;
	} catch (error) {
		await inner.rollbackToSavepoint('Inner').execute();
		throw error;
	}
}

export const library: Library = {
	isControlled: true,
	shelf: (t) => shelfOf(db(t)),
	isDuplicate: (error) =>
		isDriverError(error) && ['23505', 'FLOTILLA_DATABASE_CONSTRAINT'].includes(error.code),
};
