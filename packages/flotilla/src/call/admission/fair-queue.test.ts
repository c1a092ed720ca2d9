import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { FairQueue, type Owner } from './fair-queue.ts';

function queueOf(items: readonly Owner[]): FairQueue<Owner> {
	const queue = new FairQueue();
	for (const item of items) queue.push(item);
	return queue;
}

const drained = (queue: FairQueue<Owner>) =>
	Array.from({ length: queue.length }, () => queue.shift() as Owner);
const parsed = (text: string): Owner[] =>
	text.split(' ').map(([group = '', member = '']) => ({ group, member }));
const owner = fc.record({ group: fc.constantFrom(...'abc'), member: fc.constantFrom(...'123') });

test('groups take turns, and so do the members of a group', () => {
	const queue = queueOf(parsed('a1 a1 a1 a2 a3 b1 b1'));
	assert.deepEqual(drained(queue), parsed('a1 b1 a2 b1 a3 a1 a1'));
	assert.equal(queue.shift(), undefined);
});

test('no more items leave before a new one than were announced', async () => {
	await fc.assert(
		fc.property(fc.array(owner, { maxLength: 60, size: 'max' }), owner, (items, last) => {
			const queue = queueOf(items);
			const ahead = queue.ahead(last);
			queue.push(last);
			assert.ok(drained(queue).indexOf(last) <= ahead);
		}),
	);
});

test('a flood of one owner puts one item before that of another', () => {
	const queue = queueOf(parsed('a1 a1 a1 a1 a1'));
	assert.deepEqual(
		parsed('a1 a2 b1').map((one) => queue.ahead(one)),
		[5, 1, 1],
	);
});

test('removed items leave no empty turn behind', () => {
	const queue = queueOf(parsed('a1 a2 b1 c2'));
	assert.deepEqual(
		queue.remove(({ member }) => member === '1'),
		parsed('a1 b1'),
	);
	assert.deepEqual(drained(queue), parsed('a2 c2'));
});
