import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noPostgres } from '../../load/missing.ts';
import { Customers, isConfirmed } from '../customers.ts';
import { startShop } from '../running-shop.ts';
import { oneProcess } from '../shop-kind.ts';
import { drizzlePostgres } from '../shop-kinds.ts';

const ORDERS = 16;

test('the shop on Drizzle keeps the rules, and its trigger stamps each changed order', {
	skip: noPostgres() ?? false,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const shop = opened.adopt(
		await startShop({ ...drizzlePostgres, processes: oneProcess }),
		(started) => started.stop(),
	);
	const customers = await Customers.of(shop, 1);
	const responses = await Promise.all(Array.from({ length: ORDERS }, (_, n) => customers.order(n)));
	assert.ok(responses.every((response, n) => isConfirmed(n, response)));
	const rows = await shop.rows('orders', 'select id from orders where updated_at > created_at');
	assert.equal(rows.length, ORDERS);
	await customers.prove();
});
