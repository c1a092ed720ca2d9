import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '@flotilla/simulator';
import { fiveMembers, threeMembers } from './replicated.sim.ts';

for (const simulation of [threeMembers, fiveMembers]) {
	test(`${simulation.name} keeps its rules under faults`, async () => {
		assert.deepEqual((await runSeed(simulation, { seed: 2 })).failures, []);
	});
}
