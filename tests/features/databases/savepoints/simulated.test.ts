import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { runScripts } from './testing-scripts.ts';

const app = import.meta.resolve('./app.ts');

for (const [databases, replicated] of [
	['servers', false],
	['replicated databases', true],
] as const) {
	test(`nested transactions keep exactly what the model keeps, on simulated ${databases}`, async () => {
		const { failures } = await simulate(
			app,
			{ seed: 1, replicated, faults: 'none' },
			async (world) => {
				world.eventually('all effects are there', await runScripts(world, 60));
			},
		);
		assert.deepEqual(failures, []);
	});
}
