import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { byTenant } from 'flotilla/shards';
import { planOf } from './plan.ts';

const stateless = service(contract('prices', { version: 1 }), () => ({}));
const stateful = service(contract('orders', { version: 1 }), { migrations: [] }, () => ({}));
const shop = {
	app: app('shop', [stateless, stateful]),
	groups: undefined,
	reject: (_: unknown, problem: string) => assert.fail(problem),
};

test('each instance is a process, and the gateway is one', () => {
	const names = (instances?: string) =>
		planOf(shop, instances, { hasServer: false }).map(({ name }) => name);
	assert.deepEqual(names(), ['prices-1', 'orders-1', 'gateway']);
	assert.deepEqual(names('prices=2'), ['prices-1', 'prices-2', 'orders-1', 'gateway']);
	const spare = planOf(shop, 'prices=1..3', { hasServer: false }).filter(({ isSpare }) => isSpare);
	assert.deepEqual(
		spare.map(({ name }) => name),
		['prices-2', 'prices-3'],
	);
});

test('impossible instances are rejected before anything starts', () => {
	assert.throws(
		() => planOf(shop, 'price=2', { hasServer: true }),
		/no service 'price'. Did you mean 'prices'/,
	);
	for (const wrong of ['orders', 'orders=0', 'orders=x', 'orders=101', 'orders=3..2']) {
		assert.throws(() => planOf(shop, wrong, { hasServer: true }), /expected SERVICE=NUMBER/);
	}
	assert.throws(
		() => planOf(shop, 'orders=2', { hasServer: false }),
		/2 instances of orders .* PostgreSQL .* replicated/,
	);
	assert.equal(planOf(shop, 'orders=2', { hasServer: true }).length, 4);
});

test('each further shard repeats only the sharded services, with their numbers of instances', () => {
	const options = { migrations: [], sharded: byTenant() };
	const notes = service(contract('notes', { version: 1 }), options, () => ({}));
	const sharded = { ...shop, app: app('shop', [...shop.app.services, notes]) };
	const plan = planOf(sharded, 'notes=2,notes-shard3=1..2', { hasServer: true, further: [2, 3] });
	assert.deepEqual(
		plan.map(({ name, group, isSpare }) => [name, group.shard?.number, isSpare]).slice(2),
		[
			['notes-1', 1, false],
			['notes-2', 1, false],
			['notes-shard2-1', 2, false],
			['notes-shard2-2', 2, false],
			['notes-shard3-1', 3, false],
			['notes-shard3-2', 3, true],
			['gateway', undefined, false],
		],
	);
	assert.throws(() => planOf(shop, undefined, { hasServer: true, further: [2] }), /`sharded`/);
});
