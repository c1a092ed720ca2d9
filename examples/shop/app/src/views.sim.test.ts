import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { principalOf } from './testing-customers.ts';

const app = import.meta.resolve('./app-by-events.ts');

test('views that share a log answer right after the first start', async () => {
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
