import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { principalOf } from './testing-customers.ts';
import { projectionsEqualReplay, replayedOrders } from './testing-replay.ts';
import { checkoutsEnd, neverWrong } from './testing-rules.ts';

const app = import.meta.resolve('./app-by-saga.ts');

/** Customers cancel their orders during the checkout. */
export const hasty: Simulation = simulation(
	'orders are cancelled during their checkout',
	app,
	{ instances: 2, forMs: 10_000 },
	async (world) => {
		neverWrong(world);
		checkoutsEnd(world);
		projectionsEqualReplay(world);
		world.eventually('nothing is reserved or paid for a cancelled order', () => {
			for (const { id: orderId } of replayedOrders(world)) {
				assert.deepEqual(
					world.rows('products')`select sku from reservations where order_id = ${orderId}`,
					[],
				);
				assert.deepEqual(
					world.rows('payments')`
						select state from payments where order_id = ${orderId} and state = 'captured'`,
					[],
				);
			}
		});
		await world.times(6, async (number) => {
			const principal = principalOf(`customer-${number}`, 'user');
			const orders = world.client(Orders, { principal });
			const lines = [{ sku: 'COF-001', quantity: 1 }];
			const idempotencyKey = `order ${number}`;
			const { id } = await world.retry(() => orders.place({ lines }, { idempotencyKey }));
			await world.sleep(world.random.next() ** 3 * 100);
			await world.retry(() => orders.cancel({ id }));
			const { isOver } = await world.retry(() => orders.timeline({ id }));
			world.sometimes('an order is cancelled during its checkout', !isOver);
		});
	},
);
