// The shelf of ../shelf.ts on Prisma. It needs the client that `generatePrismaClient` writes.
import { bindPrisma } from '@flotilla/orm/prisma';
import { Prisma, PrismaClient } from './.flotilla/client/client.ts';

export const db = await bindPrisma((adapter) =>
	new PrismaClient({ adapter }).$extends({
		result: {
			book: { exactPrice: { needs: { price: true }, compute: ({ price }) => price.toFixed() } },
		},
	}),
);

const named = { id: true, name: true };

function shelfOf(client) {
	return {
		addAuthor: (id, name) => client.author.create({ data: { id, name } }),
		addBook: (data) => client.book.create({ data }),
		count: (id, counter) =>
			client.author.update({ where: { id }, data: { [counter]: { increment: 1 } } }),
		rename: async (id, name) =>
			(await client.author.updateMany({ where: { id }, data: { name } })).count,
		nameOf: async (id) => (await client.author.findUnique({ where: { id } }))?.name,
		priceOf: async (id) => (await client.book.findUnique({ where: { id } }))?.exactPrice,
		booksOf: async (authorId) => {
			const select = { ...named, author: { select: named } };
			const rows = await client.book.findMany({ where: { authorId }, select });
			return rows.map(({ id, name, author }) => ({ author, book: { id, name } }));
		},
		project: (id) =>
			client.sale.upsert({
				where: { id },
				create: { id, units: 1 },
				update: { units: { increment: 1 } },
			}),
		projected: async (id) => (await client.sale.findUnique({ where: { id } }))?.units,
		transaction: (work) => client.$transaction((inner) => work(shelfOf(inner))),
	};
}

export const library = {
	shelf: (t) => shelfOf(db(t)),
	isDuplicate: (error) =>
		error instanceof Prisma.PrismaClientKnownRequestError && error.code === 'P2002',
};
