import assert from 'node:assert/strict';
import { type Scenario, simulation } from '@flotilla/simulator';
import { NewBank, OldOrders } from './versions.ts';

const rollout = {
	old: import.meta.resolve('./old.ts'),
	new: import.meta.resolve('./new.ts'),
};

/** The simulator itself checks that the new event reaches both subscribers. */
const handleOrders: Scenario = async (world) => {
	const orders = world.client(OldOrders);
	const ids = Array.from({ length: 16 }, (_, index) => `order-${index}`);
	for (const id of ids) {
		await world.sleep(600);
		await world.retry(() => orders.handle({ id }, { idempotencyKey: id }));
	}
	world.eventually('the new job and the new projection have every refund', async () => {
		const { length } = world.rows(
			'orders',
		)`select id from flotilla_log where event like '%/refunded'`;
		assert.equal(world.rows('bank')`select id from seen where events = 'repaid'`.length, length);
		assert.equal((await world.client(NewBank).refunds()).length, length);
	});
	for (const subscriber of ['mail', 'audit']) {
		world.eventually(`${subscriber} has seen every order end`, () => {
			const closed = world.rows(subscriber)`select id from seen where events like '%closed%'`;
			assert.equal(closed.length, ids.length);
		});
	}
};

export const withFaults = simulation(
	'a new event arrives in any order of updates',
	rollout.new,
	{ rollout, forMs: 10_000 },
	handleOrders,
);

export const inOrder = simulation(
	'a new event keeps its order within one app',
	rollout.new,
	{ rollout, forMs: 10_000, faults: 'none' },
	async (world) => {
		world.always('no refund follows the end of its order', 'mail', (rows) => {
			assert.deepEqual(rows`select * from seen where events like '%closed refunded'`, []);
		});
		await handleOrders(world);
	},
);
