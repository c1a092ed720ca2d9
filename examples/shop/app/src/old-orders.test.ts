import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { euros, Orders } from '@shop/contracts';
import { migrations } from '@shop/orders';
import { app, contract, json, service } from 'flotilla';
import { run } from 'flotilla/run';
import shop from './app.ts';
import { principalOf } from './testing-customers.ts';
import { eventually } from './testing-shop.ts';

/** More than one transaction imports. */
const ORDERS = 130;
const idOf = (number: number) => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;
const lines = [{ sku: 'COF-001', quantity: 1, price: euros(100) }];
const { confirmed } = Orders.definition.events;
const OldOrders = contract('orders', { version: 1, commands: { fill: {} }, events: { confirmed } });

/** Writes rows and events as the shop did before event sourcing. Four orders share each millisecond. */
const oldOrders = service(OldOrders, { migrations: migrations.slice(0, 1) }, ({ tx }) => ({
	commands: {
		fill: () =>
			tx(async (t) => {
				for (let number = 1; number <= ORDERS; number++) {
					const orderId = idOf(number);
					await t.run`
						insert into orders values (${orderId}, 'ada', 'confirmed', null, ${json(lines)}, 100, ${number >> 2})`;
					t.emit.confirmed({ orderId });
				}
			}),
	},
}));

test('orders from before event sourcing can be used at once, and count once after their import', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'shop-'));
	const options = { dataDir: directory.path, logLevel: 'error' } as const;
	{
		await using old = await run(app('shop', [oldOrders]), options);
		await old.client(OldOrders).fill();
	}
	await using fleet = await run(shop, options);
	const ada = fleet.client(Orders, { principal: principalOf('ada', 'user') });
	const newest = [await ada.cancel({ id: idOf(ORDERS) }), await ada.get({ id: idOf(ORDERS - 1) })];
	const checkPages = async (): Promise<void> => {
		const { items, nextCursor: cursor } = await ada.list({ limit: 2 });
		assert.deepEqual(items, newest);
		const next = await ada.list({ limit: 1, cursor });
		assert.equal(next.items[0]?.id, idOf(ORDERS - 2), 'a page may end within a millisecond');
	};
	await checkPages();

	const operator = fleet.client(Orders);
	await operator.importOld();
	const day = { day: '1970-01-01', orders: ORDERS - 1, revenue: euros(100 * (ORDERS - 1)) };
	await eventually(async () => assert.deepEqual(await operator.revenue(), { days: [day] }));
	await checkPages();
});
