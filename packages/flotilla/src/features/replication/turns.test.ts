import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { Turns } from './turns.ts';

function line() {
	const turns = new Turns(new ManualClock(), 0);
	const granted: string[] = [];
	const ask = async (member: string, waitedMs: number): Promise<void> => {
		const request = { database: 'test', member, id: member, lastsMs: 500, waitedMs };
		if (await turns.take(request)) granted.push(member);
	};
	return { turns, granted, ask };
}

test('the member that has waited longest is next, in whatever order a new leader hears of them', async () => {
	const { turns, granted, ask } = line();
	const asked = [ask('a', 0), ask('b', 10), ask('c', 20)];
	for (const member of ['a', 'c']) turns.release(member);
	await Promise.all(asked);
	assert.deepEqual(granted, ['a', 'c', 'b']);
});

test('a member is next again only for a transaction that came before those of the others', async () => {
	const { granted, ask } = line();
	const asked = [ask('a', 30), ask('b', 10), ask('a', 20)];
	void ask('a', 5);
	await Promise.all(asked);
	assert.deepEqual(granted, ['a', 'a', 'b']);
});

test('a member that gives up its wait delays nobody', async () => {
	const { turns, granted, ask } = line();
	const asked = [ask('a', 0), ask('b', 20), ask('c', 10)];
	for (const member of ['b', 'a']) turns.release(member);
	await Promise.all(asked);
	assert.deepEqual(granted, ['a', 'c']);
});
