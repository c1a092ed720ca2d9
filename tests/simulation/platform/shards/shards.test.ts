import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed, type SimulateOptions, simulate } from '@flotilla/simulator';
import { movingTenants } from './shards.sim.ts';
import { app, checksSeeOneDatabase, quiet, sound } from './testing-scenarios.ts';

test('nothing is lost, doubled or overtaken while tenants move', async () => {
	const struck = new Set<string>();
	for (const seed of [1, 2, 3]) {
		const { failures, warnings, faults } = await runSeed(movingTenants, { seed });
		assert.deepEqual([...failures, ...warnings], [], `seed ${seed}`);
		for (const { fault } of faults) struck.add(fault);
	}
	assert.ok(struck.has('shard.rival-mover'));
});

test('a check sees all shards as one database, and a moving tenant once', async () => {
	const { failures } = await simulate(app, { ...quiet, shards: 3 }, checksSeeOneDatabase);
	assert.deepEqual(failures, []);
});

test('a generated workload has its tenants on two shards, and moves them', async () => {
	const options = { seed: 1, instances: 1, faults: ['shard.*'], forMs: 5_000 };
	const placements = new Set<string>();
	const run = (more?: Partial<SimulateOptions>) =>
		simulate(app, { ...options, ...more }, (world) => {
			world.always('the map is noted', 'accounts', () => {
				const shards = ['tenant-1', 'tenant-2'].map((one) => world.shardOf('accounts', one));
				if (!shards.includes(undefined)) placements.add(shards.join());
			});
			return world.runWorkload(sound);
		});
	const report = await run({ entries: 10 });
	assert.deepEqual([...report.failures, ...report.warnings], []);
	const [first, second] = placements;
	assert.match(first ?? '', /1,2|2,1/);
	assert.ok(second);
	assert.equal((await run()).traceHash, report.traceHash);
});

test('a write for a tenant of another shard is a finding', async () => {
	const { failures } = await simulate(app, quiet, (world) =>
		world.runWorkload({ exclude: ['accounts.loanState'] }),
	);
	assert.match(failures[0]?.name ?? '', /accounts@1\/depositFor threw FLOTILLA_CROSS_SHARD/);
});

test('a run that cannot have shards says why', async () => {
	const rejects = (options: Partial<SimulateOptions>, message: RegExp, url = app) =>
		assert.rejects(
			simulate(url, { seed: 1, ...options }, () => {}),
			{ name: 'TypeError', message },
		);
	await rejects({ shards: 0 }, /'shards' is 0, not a whole number from 1 to 8/);
	await rejects({ replicated: true }, /'accounts' is sharded, which 'replicated'/);
	await rejects({ shards: 2, instances: 'one process' }, /one process serves only one shard/);
	await rejects({ shards: 2, from: 'backup' }, /restores only one shard/);
	await rejects({ shards: 2 }, /no service has/, import.meta.resolve('../bank/app.ts'));
	const { failures } = await simulate(app, { ...quiet, instances: 'one process' }, (world) =>
		world.moveTenant('acme', 2),
	);
	assert.match(failures[0]?.message ?? '', /This run has only one shard/);
});
