import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simTest } from '../findings/sim-test.ts';
import { simulation } from '../simulation/simulation.ts';
import { runBatch } from './batch.ts';
import { simTests } from './sim-tests.ts';

test('a misspelt option is rejected before anything runs', () => {
	const misspelt = (name: string) => ({ seeds: [1], [name]: true });
	const file = 'file:///missing.sim.ts';
	const subject = simulation('missing', file, {}, async () => {});
	assert.throws(() => simTests(file, misspelt('stirct')), /'simTests' has no option.*'strict'/);
	assert.throws(() => simTest(subject, misspelt('stirct')), /'simTest' has no option.*'strict'/);
	assert.throws(
		() => runBatch({ files: [file], ...misspelt('regresions') }),
		/'runBatch' has no option.*'regressions'/,
	);
});
