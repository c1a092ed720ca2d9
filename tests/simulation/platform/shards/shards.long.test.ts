import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed, simulate } from '@flotilla/simulator';
import { movingTenants } from './shards.sim.ts';
import { app, checksSeeOneDatabase, quiet, sound } from './testing-scenarios.ts';

test('tenants move between simulated PostgreSQL servers', async () => {
	const { failures } = await runSeed(movingTenants, { seed: 3, engine: 'postgres' });
	assert.deepEqual(failures, []);
});

test('a check sees simulated PostgreSQL servers as one database', async () => {
	const { failures } = await simulate(app, { ...quiet, engine: 'postgres' }, checksSeeOneDatabase);
	assert.deepEqual(failures, []);
});

test('the oracles run a sharded app on one shard', async () => {
	const { failures, oracles } = await simulate(app, { seed: 1, oracles: 'search' }, (world) =>
		world.runWorkload(sound),
	);
	assert.deepEqual(failures, []);
	assert.ok(oracles);
	assert.equal(oracles.counterexample, undefined);
});
