import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { euros, orderNumber } from '@shop/contracts';
import { openMailCatcher } from './mail-catcher.ts';
import { orderScenarios } from './order-scenarios.ts';
import { askAt, openHttpShop } from './testing-http.ts';
import { eventually, openTestShop } from './testing-shop.ts';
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

	test('a gift card outlasts a restart, pays once, and shows in order, receipt and refund', async () => {
		await using schemas = freshSchemas(url);
		await using mails = await openMailCatcher();
		const open = () =>
			openHttpShop({
				databases: schemas.databases,
				limits: { databaseConnections: 4 },
				mailUrl: mails.url,
				telemetry: 'off',
			});
		await using first = await open();
		const token = await first.newToken();
		const issuing = { token: first.operatorToken, body: { amountMinor: 1_000 } };
		const { body: card } = await first.ask('POST /v1/gift-cards', issuing);
		const redeeming = { token, body: card, headers: { 'idempotency-key': 'card' } };
		const wallet = { balance: euros(1_000) };
		assert.deepEqual((await first.ask('POST /v1/wallet/gift-cards', redeeming)).body, wallet);
		await first[Symbol.asyncDispose]();

		await using shop = await open();
		assert.deepEqual((await shop.ask('POST /v1/wallet/gift-cards', redeeming)).body, wallet);
		const again = await shop.ask('POST /v1/wallet/gift-cards', { token, body: card });
		assert.equal(again.body.code, 'invalidCard');
		const body = { lines: [{ sku: 'COF-001', quantity: 1 }] };
		const { id } = (await shop.ask('POST /v1/orders', { token, body })).body;
		const receipt = `Gift credit: 10.00 EUR\nCharged: 8.90 EUR\n\nOrder ${orderNumber(id)}`;
		await eventually(async () =>
			assert.match((await askAt(mails.url, 'GET /')).body, new RegExp(receipt)),
		);
		const { body: paid } = await shop.ask(`GET /v1/orders/${id}/payment`, { token });
		assert.deepEqual(paid, { credit: euros(1_000), cash: euros(890) });
		assert.deepEqual((await shop.ask('GET /v1/wallet', { token })).body, { balance: euros(0) });
		await shop.ask(`POST /v1/orders/${id}/cancel`, { token });
		await eventually(async () =>
			assert.deepEqual((await shop.ask('GET /v1/wallet', { token })).body, wallet),
		);
	});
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
			const names = [
				'users',
				'products',
				'orders',
				'payments',
				'cards',
				'wallets',
				'mailer',
				'broom',
			];
			const drops = names.map((name) => `drop schema if exists ${prefix}${name} cascade`);
			await broom.exclusive((session) => session.script(drops.join(';')));
			await broom.close();
		},
	};
}
