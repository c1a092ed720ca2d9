import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { Orders, Products, Visits } from '@shop/contracts';
import { catalogue } from '@shop/products';
import { principalOf } from './testing-customers.ts';
import { neverWrong } from './testing-rules.ts';

/** The shop has three pieces of it. */
const sku = 'TEA-011';
const [majority, minority] = [['shop-1', 'shop-2'], ['shop-3']];

function deviceOf(world: World, on: string) {
	const options = { principal: principalOf('ada', 'user'), on };
	return {
		orders: world.client(Orders, options),
		products: world.client(Products, options),
		visits: world.client(Visits, options),
	};
}

/** A customer has a laptop on the larger side of a partition, and a phone on the smaller one. */
export const partition: Simulation = simulation(
	'the shop stays open on both sides of a partition',
	import.meta.resolve('./app.ts'),
	{ replicated: true, faults: 'none', forMs: 90_000 },
	async (world) => {
		neverWrong(world);
		const machines = ['client-1', 'client-2', ...majority, ...minority];
		world.setDistance(machines, machines, 1);
		const [laptop, phone] = [deviceOf(world, 'client-1'), deviceOf(world, 'client-2')];
		const listed = async () =>
			(await phone.orders.list({}, { consistency: 'causal' })).items.map(({ id }) => id);
		const { id } = await phone.orders.place({ lines: [{ sku, quantity: 2 }] });
		for (const ids of await Promise.all(Array.from({ length: 6 }, listed)))
			assert.deepEqual(ids, [id]);
		await world.sleep(2_000);

		// A call on a connection that has died unnoticed would have an unknown effect.
		for (const machine of majority) world.faults.reset('client-2', machine);
		world.faults.reset('client-1', 'shop-3');
		await world.sleep(100);
		world.faults.partition(['client-1', ...majority], ['client-2', ...minority]);
		await world.sleep(5_000);
		const lastPiece = { lines: [{ sku, quantity: 1 }] };
		await world.retry(() => laptop.orders.place(lastPiece, { idempotencyKey: 'last' }));
		await assert.rejects(phone.orders.place(lastPiece), {
			code: 'FLOTILLA_UNAVAILABLE',
			effect: 'none',
		});
		// Many rejections must not make the caller avoid the only instance that it reaches.
		await world.times(30, () =>
			assert.rejects(phone.orders.get({ id }), { code: 'FLOTILLA_UNAVAILABLE' }),
		);
		assert.deepEqual(await listed(), [id]);
		assert.equal((await phone.products.get({ sku }, { consistency: 'eventual' })).available, 1);
		const [coffee, tea] = [
			{ sku: 'COF-001', quantity: 2 },
			{ sku: 'TEA-001', quantity: 1 },
		];
		await Promise.all([laptop.visits.setQuantity(coffee), phone.visits.setQuantity(tea)]);
		for (const { visits } of [laptop, phone])
			assert.deepEqual(await visits.countView({ sku }), { views: 1 });

		world.faults.heal();
		await world.sleep(15_000);
		assert.deepEqual(await phone.visits.basket(), { lines: [coffee, tea] });
		assert.deepEqual(await phone.visits.countView({ sku }), { views: 3 });
		assert.equal((await phone.products.get({ sku })).available, 0);
		assert.equal((await listed()).length, 2);

		await assert.rejects(phone.visits.countView({ sku: 'INVENTED' }), { code: 'notFound' });
		const invented = { sku: 'INVENTED', quantity: 1 };
		await assert.rejects(phone.visits.setQuantity(invented), { code: 'notFound' });
		const others = catalogue.filter((one) => ![sku, coffee.sku, tea.sku].includes(one.sku));
		await Promise.all(
			others.slice(0, 48).map(({ sku }) => phone.visits.setQuantity({ sku, quantity: 1 })),
		);
		await world.sleep(100);
		await assert.rejects(phone.visits.setQuantity({ sku, quantity: 1 }), { code: 'basketFull' });
	},
);
