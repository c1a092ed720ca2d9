import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { planOf } from './plan.ts';

const stateless = service(contract('prices', { version: 1 }), () => ({}));
const stateful = service(contract('orders', { version: 1 }), { migrations: [] }, () => ({}));
const shop = {
	app: app('shop', [stateless, stateful]),
	groups: undefined,
	reject: (_: unknown, problem: string) => assert.fail(problem),
};

test('each instance is a process, and the gateway is one', () => {
	const names = (instances?: string) => planOf(shop, instances, false).map(({ name }) => name);
	assert.deepEqual(names(), ['prices-1', 'orders-1', 'gateway']);
	assert.deepEqual(names('prices=2'), ['prices-1', 'prices-2', 'orders-1', 'gateway']);
	const spare = planOf(shop, 'prices=1..3', false).filter(({ isSpare }) => isSpare);
	assert.deepEqual(
		spare.map(({ name }) => name),
		['prices-2', 'prices-3'],
	);
});

test('impossible instances are rejected before anything starts', () => {
	assert.throws(() => planOf(shop, 'price=2', true), /no service 'price'. Did you mean 'prices'/);
	for (const wrong of ['orders', 'orders=0', 'orders=x', 'orders=101', 'orders=3..2']) {
		assert.throws(() => planOf(shop, wrong, true), /expected SERVICE=NUMBER/);
	}
	assert.throws(
		() => planOf(shop, 'orders=2', false),
		/2 instances of orders .* PostgreSQL .* replicated/,
	);
	assert.equal(planOf(shop, 'orders=2', true).length, 4);
});
