import assert from 'node:assert/strict';
import { test } from 'node:test';
import { among } from '../core/testing-stage.ts';
import { groupOf, proposal } from '../log/testing-group.ts';
import { paxos } from './paxos.ts';

test('a member that lacks a chosen value can lead, and proposes it again', () => {
	const group = groupOf(paxos, 'abc');
	group.elect('a');
	group.step('a', proposal('x'));
	group.deliver(({ to }) => to === 'b');
	group.elect('c', among('bc'));
	assert.deepEqual(group.applied('c'), ['x']);
});

test('a new leader proposes the vote of the highest ballot, in any order of promises', () => {
	for (const [older, newer] of [
		['a', 'c'],
		['c', 'a'],
	] as const) {
		const group = groupOf(paxos, 'abc');
		group.elect(older);
		group.step(older, proposal('lost'));
		// b decides a no-op in that slot, and notifies nobody.
		group.elect('b', (sent) => among(`b${newer}`)(sent) && sent.message.kind !== 'commit');
		group.restart(older);
		group.elect(newer, among('ac'));
		group.assertAgreement();
	}
});

test('a gap becomes a no-op, and a proposal that was made on the lost one is ignored', () => {
	const group = groupOf(paxos, 'abc');
	group.elect('a');
	group.step('a', proposal('lost'));
	group.deliver(among('a'));
	group.step('a', proposal('orphan', 'lost'));
	group.deliver();
	group.elect('b', among('bc'));
	const ids = group.of('c').effects.flatMap(({ decided }) => decided.map(({ id }) => id));
	assert.deepEqual(ids, ['', '', 'orphan', '']);
	assert.deepEqual(group.applied('c'), []);
});

test('a proposer that restarts gives no ballot a second value', () => {
	const group = groupOf(paxos, 'abc');
	group.stall('a');
	group.timeOut('a');
	group.deliver();
	group.step('a', proposal('x'));
	group.deliver();
	// After the restart, the network repeats the old replies.
	const replies = group.delivered.filter(({ from, to }) => from !== 'a' && to === 'a');
	group.restart('a');
	group.timeOut('a');
	for (const reply of replies) {
		group.inFlight.push(reply);
		group.deliver(({ to }) => to === 'a');
		group.step('a', proposal('y'));
	}
	group.assertAgreement();
});

test('a change waits for all earlier slots, and ends its ballot', () => {
	const group = groupOf(paxos, 'abcde');
	group.elect('a');
	group.step('a', proposal('x'), { kind: 'remove', id: 'remove', member: 'e' });
	const values = group.inFlight.flatMap(({ message }) =>
		'values' in message ? message.values : [],
	);
	assert.deepEqual(new Set(values.map(({ kind }) => kind)), new Set(['propose']));
	group.deliver();
	assert.partialDeepStrictEqual(group.status('a'), { isWriter: true, term: 2 });
});
