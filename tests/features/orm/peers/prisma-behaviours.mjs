// The mistakes that only Prisma allows, as subtests on a running bookshop.
import assert from 'node:assert/strict';
import { bindPrisma } from '@flotilla/orm/prisma';
import { PrismaClient } from './.flotilla/client/client.ts';
import { db, library } from './prisma-shelf.mjs';

const withBook = (id, bookId) => ({
	data: { id, name: id, books: { create: [{ id: bookId, name: bookId, price: '1' }] } },
});

export async function behaviours(t, shop) {
	await t.test('of concurrent nested writes, one that fails undoes no other', async () => {
		const outcomes = await shop.tx((t) =>
			Promise.allSettled([
				db(t).author.create(withBook('w1', 'same')),
				db(t).author.create(withBook('w2', 'same')),
				db(t).author.create({ data: { id: 'w3', name: 'w3' } }),
			]),
		);
		assert.ok(library.isDuplicate(outcomes[1].reason));
		const where = { id: { startsWith: 'w' } };
		const found = await shop.read((t) => db(t).author.findMany({ where, orderBy: { id: 'asc' } }));
		assert.deepEqual(
			found.map(({ id }) => id),
			['w1', 'w3'],
		);
	});

	await t.test('a list of statements is a nested transaction', async () => {
		await shop.tx(async (t) => {
			const creations = ['list', 'list'].map((id) =>
				db(t).author.create({ data: { id, name: id } }),
			);
			await assert.rejects(db(t).$transaction(creations), library.isDuplicate);
			assert.equal(await db(t).author.count({ where: { id: 'list' } }), 0);
		});
	});

	await t.test('the shared client has no connection, also inside a transaction', async () => {
		let shared;
		await bindPrisma((adapter) => {
			shared = new PrismaClient({ adapter });
			return shared;
		});
		await shop.tx(async (t) => {
			await db(t).$disconnect();
			await db(t).author.count();
			await assert.rejects(shared.author.count(), /The shared PrismaClient has no connection/);
		});
	});

	await t.test('a client with another adapter is rejected', () =>
		assert.rejects(
			bindPrisma((adapter) => new PrismaClient({ adapter: { ...adapter } })),
			/has its own connection/,
		),
	);
}
