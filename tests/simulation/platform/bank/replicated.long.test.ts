import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed, simulate } from '@flotilla/simulator';
import * as simulations from './replicated.sim.ts';

// `npm run soak` runs more seeds.
for (const simulation of Object.values(simulations)) {
	test(simulation.name, async () => {
		assert.deepEqual((await runSeed(simulation, { seed: 4 })).failures, []);
	});
}

test('a seed repeats a run on replicated databases', async () => {
	const hash = async () => (await runSeed(simulations.responded, { seed: 1 })).traceHash;
	assert.equal(await hash(), await hash());
});

test('a member keeps running when a second process fails to start on its directory', async () => {
	await simulate(
		simulations.responded.app,
		{ seed: 1, replicated: true, faults: [] },
		async (world) => {
			world.faults.twin('banking-1');
			await world.sleep(5_000);
		},
	);
});

test('an even number of members is rejected', async () => {
	const options = { seed: 1, replicated: true, instances: 2 };
	await assert.rejects(
		simulate(simulations.responded.app, options, async () => {}),
		/3, 5 or 7/,
	);
});
