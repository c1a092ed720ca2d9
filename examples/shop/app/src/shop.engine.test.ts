import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { orderScenarios } from './order-scenarios.ts';
import { openTestShop } from './testing-shop.ts';
import { userScenarios } from './user-scenarios.ts';
import { walletScenarios } from './wallet-scenarios.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;

if (url === undefined) {
	test('the shop on PostgreSQL', { skip: 'FLOTILLA_POSTGRES_URL is not set' }, () => {});
} else {
	for (const [promise, check] of Object.entries({
		...userScenarios,
		...orderScenarios,
		...walletScenarios,
	})) {
		test(`${promise} (PostgreSQL)`, async () => {
			await using schemas = freshSchemas(url);
			await using shop = await openTestShop({
				databases: schemas.databases,
				limits: { databaseConnections: 4 },
			});
			await check(shop);
		});
	}
}

/** Makes a new schema for each service, and drops it at the end. */
function freshSchemas(
	server: string,
): AsyncDisposable & { readonly databases: ReturnType<typeof postgres> } {
	const prefix = `test_${randomBytes(4).toString('hex')}_`;
	const databases = postgres({ url: server, layout: 'schema', prefix });
	return {
		databases,
		[Symbol.asyncDispose]: async () => {
			const broom = await databases.open('broom', { directory: '' });
			const names = ['users', 'products', 'orders', 'payments', 'cards', 'wallets', 'broom'];
			const drops = names.map((name) => `drop schema if exists ${prefix}${name} cascade`);
			await broom.exclusive((session) => session.script(drops.join(';')));
			await broom.close();
		},
	};
}
