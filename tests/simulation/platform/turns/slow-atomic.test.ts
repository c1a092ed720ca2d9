import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Teller } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

/** Longer than the interval at which an instance looks for transactions that others have prepared. */
const holdMs = 15_000;

async function transferSlowly(world: World): Promise<void> {
	const startMs = Date.now();
	await world.client(Teller).transfer({ order: ['east', 'west'], holdMs }, { timeoutMs: 60_000 });
	assert.ok(Date.now() - startMs < 2 * holdMs, 'it took a second attempt');
}

for (const seed of [1, 2, 3]) {
	test(`the other instances leave a slow transaction to its coordinator, seed ${seed}`, async () => {
		const options = { seed, faults: 'none', forMs: 120_000, instances: 3 } as const;
		const { failures } = await simulate(app, options, transferSlowly);
		assert.deepEqual(failures, []);
	});
}
