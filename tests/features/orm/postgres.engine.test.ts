import { describe, type TestContext, test } from 'node:test';
import { emptyDatabase, noPostgres } from './empty-database.ts';
import { generatePrismaClient, noPeers, peers } from './peer-packages.ts';
import { type RunningBookshop, runBookshop } from './running-bookshop.ts';
import { serverSuite } from './server-suite.ts';

/** @param modules The first exports `library`. Each other exports more subtests as `behaviours`. */
async function check(t: TestContext, [module = '', ...more]: readonly string[]): Promise<void> {
	await using database = await emptyDatabase();
	await using shop = await runBookshop((await import(module)).library, database.url);
	await serverSuite(t, { shop, database, module });
	for (const url of more) {
		const { behaviours }: { behaviours(t: TestContext, shop: RunningBookshop): Promise<void> } =
			await import(url);
		await behaviours(t, shop);
	}
}

// Together, because each waits for the leases of a killed process.
describe('on PostgreSQL', { skip: noPostgres, concurrency: true }, () => {
	test('Drizzle', (t) => check(t, [import.meta.resolve('./drizzle-shelf.ts')]));

	test('Kysely', (t) => check(t, [import.meta.resolve('./kysely-shelf.ts')]));

	test('Prisma, and Knex', { skip: noPeers }, async (t) => {
		await generatePrismaClient(peers);
		const names = ['prisma-shelf', 'prisma-behaviours', 'prisma-times', 'knex-behaviours'];
		await check(
			t,
			names.map((name) => new URL(`${name}.mjs`, peers).href),
		);
	});
});
