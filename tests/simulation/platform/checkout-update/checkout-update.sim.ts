import assert from 'node:assert/strict';
import { type Scenario, simulation } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { principalOf } from '../../../../examples/shop/app/src/testing-customers.ts';
import { checkoutsEnd, neverWrong } from '../../../../examples/shop/app/src/testing-rules.ts';

const old = import.meta.resolve('./old.ts');

/** A rollout of the same change without `s.patched`. */
export const unguarded = { old, new: import.meta.resolve('./unguarded.ts') };

export const placeOrders: Scenario = async (world) => {
	neverWrong(world);
	checkoutsEnd(world);
	for (let number = 0; number < 20; number++) {
		const orders = world.client(Orders, { principal: principalOf(`customer-${number}`, 'user') });
		const lines = [{ sku: 'COF-001', quantity: 1 }];
		await world.retry(() => orders.place({ lines }, { idempotencyKey: `order ${number}` }));
		await world.sleep(400);
	}
	world.eventually('no order was screened after its checkout had begun', () => {
		const steps = world.rows(
			'orders',
		)`select step, number from flotilla_saga_steps where step = 'screen'`;
		world.sometimes('an order is screened', steps.length > 0);
		// The marker and the beginning of the step come before its outcome.
		assert.deepEqual(
			steps.filter(({ number }) => number !== 3),
			[],
		);
	});
};

const rollout = { old, new: import.meta.resolve('./patched.ts') };

export const patched = simulation(
	'the checkout is updated and rolled back while orders are in flight',
	rollout.new,
	{ rollout, instances: 2, forMs: 8_000 },
	placeOrders,
);
