import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import type { Operation } from 'flotilla/gateway';
import { z } from 'zod';
import { Memory } from './memory.ts';

const byId = { input: z.object({ orderId: z.string() }) };
const Orders = contract('orders', {
	version: 1,
	queries: { list: { output: z.array(z.object({ id: z.string(), status: z.string() })) } },
	commands: { pay: byId, ship: byId, cancel: byId },
});

const operation = (name: string) => Orders.operations.get(name) as Operation;
const input = { orderId: 'o-1' };

function succeed(memory: Memory, name: string, output?: unknown) {
	return memory.add({ operation: operation(name), principal: undefined, input, output });
}

test('a rejected id is unpromising for that operation until it changes, and a cancelled one for all', () => {
	const memory = new Memory();
	const promising = () =>
		['pay', 'ship'].filter((name) => memory.stageOf('o-1', operation(name)).prospect === 1);
	memory.failed(operation('ship'), input);
	assert.deepEqual(promising(), ['pay']);
	succeed(memory, 'pay');
	assert.deepEqual(promising(), ['pay', 'ship']);
	succeed(memory, 'cancel');
	assert.deepEqual(promising(), []);
});

test('a list yields its new item, wherever that is, and the states of its items', () => {
	const memory = new Memory();
	const old = ['o-1', 'o-2', 'o-3', 'o-4'].map((id) => ({ id, status: 'void' }));
	succeed(memory, 'list', old);
	const { fields } = succeed(memory, 'list', [...old, { id: 'o-5', status: 'open' }]);
	assert.equal(fields.get('id'), 'o-5');
	assert.ok(memory.stageOf('o-1', operation('pay')).prospect < 1);
});
