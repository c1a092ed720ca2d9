import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { z } from 'zod';
import { Memory } from './memory.ts';

const byId = { input: z.object({ orderId: z.string() }) };
const Orders = contract('orders', {
	version: 1,
	queries: { list: { output: z.array(z.object({ id: z.string(), status: z.string() })) } },
	commands: {
		pay: byId,
		ship: byId,
		cancel: byId,
		void: { input: z.object({ invoiceId: z.int() }) },
	},
});

const operation = (name: string) => Orders.operations.get(name) as Operation;
const operations = [...Orders.operations.values()];
const field = { name: 'orderId', topic: [] };
const input = { orderId: 'o-1' };

function succeed(memory: Memory, name: string, output?: unknown) {
	return memory.add({ operation: operation(name), principal: undefined, input, output });
}

test('a rejected id is unpromising for that operation until it changes, and a cancelled one for all', () => {
	const memory = new Memory(operations);
	const promising = () =>
		['pay', 'ship'].filter((name) => memory.stageOf(field, 'o-1', operation(name)).prospect === 1);
	assert.deepEqual(promising(), [], 'nobody has seen that id');
	succeed(memory, 'list', [{ id: 'o-1', status: 'new' }]);
	memory.failed(operation('ship'), input);
	assert.deepEqual(promising(), ['pay']);
	succeed(memory, 'pay');
	assert.deepEqual(promising(), ['pay', 'ship']);
	succeed(memory, 'cancel');
	assert.deepEqual(promising(), []);
});

test('a list yields its new item, wherever that is, and the states of its items', () => {
	const memory = new Memory(operations);
	const old = ['o-1', 'o-2', 'o-3', 'o-4'].map((id) => ({ id, status: 'void' }));
	succeed(memory, 'list', old);
	const { fields } = succeed(memory, 'list', [...old, { id: 'o-5', status: 'open' }]);
	assert.equal(fields.get('id'), 'o-5');
	assert.ok(memory.stageOf(field, 'o-1', operation('pay')).prospect < 1);
});

test('equal numbers are different ids if they name different things', () => {
	const memory = new Memory(operations);
	memory.add({
		operation: operation('void'),
		principal: undefined,
		input: { invoiceId: 7 },
		output: undefined,
	});
	const prospectOf = (name: string) =>
		memory.stageOf({ name, topic: [] }, 7, operation('pay')).prospect;
	assert.ok(prospectOf('invoiceId') < prospectOf('orderId'));
});

test('the stage of an id includes the state of the thing that it belongs to', () => {
	const memory = new Memory(operations);
	const stage = () => memory.stageOf({ name: 'offerId', topic: [] }, 'offer-1', operation('ship'));
	succeed(memory, 'list', [{ id: 'o-1', status: 'open' }]);
	succeed(memory, 'pay', { offerId: 'offer-1' });
	assert.deepEqual(stage(), { name: 'fresh in open', prospect: 1 });
	succeed(memory, 'list', [{ id: 'o-1', status: 'cancelled' }]);
	assert.ok(stage().prospect < 1);
});
