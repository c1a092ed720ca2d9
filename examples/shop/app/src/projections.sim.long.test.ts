import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { principalOf } from './testing-customers.ts';

const app = import.meta.resolve('./app-by-events.ts');

test('projections that share a log respond right after the first start', async () => {
	for (let seed = 1; seed <= 6; seed++) {
		const options = { seed, instances: 1, faults: 'none' } as const;
		const { failures } = await simulate(app, options, async (world) => {
			const orders = world.client(Orders, { principal: principalOf('ada', 'user') });
			const soon = { timeoutMs: 2_000 };
			await Promise.all([orders.list({}, soon), orders.popular(undefined, soon)]);
		});
		assert.deepEqual(failures, [], `seed ${seed}`);
	}
});

test('a read does not wait for the lease of an instance that died with the projection', async () => {
	for (let seed = 1; seed <= 2; seed++) {
		const options = { seed, instances: 2, faults: 'none' } as const;
		const { failures } = await simulate(app, options, async (world) => {
			const orders = world.client(Orders, { principal: principalOf('ada', 'user') });
			await orders.list({});
			let holder = '';
			let crash: Promise<void> | undefined;
			world.always('the holder dies before it applies the first event', 'orders', (rows) => {
				const [lease] = rows`select holder from flotilla_leases where name = 'view by_customer@1'`;
				if (lease === undefined) return;
				holder ||= String(lease.holder).replace(/\/.*/, '');
				crash ??= world.sleep(0).then(() => world.faults.crash(holder));
			});
			const lines = [{ sku: 'COF-002', quantity: 1 }];
			await world.retry(() => orders.place({ lines }, { idempotencyKey: 'first' }));
			assert.equal((await orders.list({}, { timeoutMs: 3_000 })).items.length, 1);
			await crash;
			world.faults.restart(holder);
		});
		assert.deepEqual(failures, [], `seed ${seed}`);
	}
});
