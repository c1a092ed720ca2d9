import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Branch } from '../call/atomic-calls.ts';
import { Cancellation } from '../context/cancellation.ts';
import type { SqlSession } from '../host/database.ts';
import { UnitHooks } from './unit-hooks.ts';

test('a second hook does not replace the first', () => {
	const hooks = new UnitHooks();
	const heard: string[] = [];
	for (const name of ['a', 'b']) {
		hooks.add({ appended: () => heard.push(`${name} appended`) });
		hooks.add({ prepared: ({ transaction }) => heard.push(`${name} ${transaction}`) });
	}
	hooks.appended();
	hooks.prepared({ transaction: 't1' } as Branch, () => {});
	assert.deepEqual(heard, ['a appended', 'b appended', 'a t1', 'b t1']);
});

test('hooks wrap a snapshot in the order in which they were added', async () => {
	const hooks = new UnitHooks();
	const order: string[] = [];
	const read = () =>
		hooks.snapshot(async () => order.push('work'), {
			after: undefined,
			mayLag: false,
			cancellation: new Cancellation(),
			take: (work) => work({} as SqlSession),
		});
	assert.equal(await read(), 1);
	for (const name of ['outer', 'inner']) {
		hooks.add({});
		hooks.add({
			snapshot(work, { take }) {
				order.push(name);
				return take(work);
			},
		});
	}
	assert.equal(await read(), 4);
	assert.deepEqual(order, ['work', 'outer', 'inner', 'work']);
});

test('a holder lives until some hook knows that it has ended', async () => {
	const hooks = new UnitHooks();
	const holders = ['a', 'b', 'c'];
	assert.deepEqual(await hooks.livingHolders(holders), new Set(holders));
	for (const ended of ['a', 'c'])
		hooks.add({ livingHolders: async (asked) => new Set(asked.filter((one) => one !== ended)) });
	assert.deepEqual(await hooks.livingHolders(holders), new Set('b'));
});
