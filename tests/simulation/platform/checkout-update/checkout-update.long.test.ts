import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simTests, simulate } from '@flotilla/simulator';
import { placeOrders, unguarded as rollout } from './checkout-update.sim.ts';

simTests(import.meta.resolve('./checkout-update.sim.ts'), { seeds: 3, jobs: 1 });

test('a rollout finds a change of the checkout that has no patch, and names the step', async () => {
	const options = { rollout, seed: 1, instances: 2, forMs: 8_000, faults: 'none' } as const;
	const { failures } = await simulate(rollout.new, options, placeOrders);
	assert.match(JSON.stringify(failures), /'sleep rest', but the code continues with 'screen'/);
});
