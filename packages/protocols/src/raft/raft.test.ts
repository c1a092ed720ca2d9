import assert from 'node:assert/strict';
import { test } from 'node:test';
import { among, type Filter } from '../core/testing-stage.ts';
import { groupOf, proposal } from '../log/testing-group.ts';
import type { RaftMessage } from './messages.ts';
import { raft } from './raft.ts';

/** Lets a member win an election, but replicate nothing. */
function votesAmong(names: string): Filter<RaftMessage> {
	return (sent) => among(names)(sent) && sent.message.kind !== 'append';
}

test('an entry of an older term is not decided by counting (figure 8)', () => {
	const group = groupOf(raft, 'abcde', { messageBytes: 1 });
	group.elect('a');
	group.step('a', proposal('x'));
	group.deliver(among('ab'));
	group.elect('e', votesAmong('cde'));
	// In term 3, x reaches a majority, but the no-op behind it does not.
	group.elect('a', (sent) => {
		const entries = sent.message.kind === 'append' ? sent.message.entries : [];
		return among('abc')(sent) && entries.every(({ term }) => term === 1);
	});
	assert.partialDeepStrictEqual(group.status('a').followers, [{ index: 2 }, { index: 2 }]);
	assert.deepEqual(group.applied('a'), []);
	group.elect('e', among('bcde'));
	group.beat('e');
	assert.partialDeepStrictEqual(group.status('a').decided, { index: 3, head: '' });
});

test('a member that has lost acknowledged entries says so', () => {
	const group = groupOf(raft, 'abc');
	group.elect('a');
	const message = { kind: 'commit', term: group.status('a').term, commit: 9 } as const;
	assert.throws(() => group.step('b', { kind: 'message', from: 'a', message }), /older copy/);
});

test('a voter that restarts helps no second leader in its term', () => {
	for (const isSynced of [false, true]) {
		const group = groupOf(raft, 'abc');
		group.timeOut('c');
		const requests = group.deliver(({ message }) => message.kind !== 'request-vote');
		if (!isSynced) group.stall('b');
		group.timeOut('a');
		group.deliver(among('ab'));
		group.restart('b');
		group.inFlight.push(...requests);
		group.deliver(votesAmong('bc'));
		const leaders = [...'ac'].filter((name) => group.status(name).role === 'leader');
		assert.deepEqual(leaders, [isSynced ? 'a' : 'c']);
	}
});

test('a voter that compacts its log and restarts keeps its vote', () => {
	const group = groupOf(raft, 'abc');
	group.elect('b');
	group.beat('b');
	group.wake('b', 1_000);
	group.timeOut('c');
	const requests = group.deliver(({ message }) => message.kind !== 'request-vote');
	group.elect('a', votesAmong('ab'));
	const snapshot = { position: group.status('b').decided, sizeBytes: 1, digest: 'digest' };
	assert.ok(group.step('b', { kind: 'snapshot', snapshot }).startsOver);
	group.restart('b');
	group.inFlight.push(...requests);
	group.deliver(votesAmong('bc'));
	assert.partialDeepStrictEqual(group.status('c'), {
		role: 'candidate',
		term: group.status('a').term,
	});
});

test('changes of two leaders make no separate majorities (the bug of 2015)', () => {
	const group = groupOf(raft, 'abcd');
	group.elect('a');
	group.step('a', { kind: 'remove', id: 'without d', member: 'd' });
	group.deliver(among('a'));
	group.elect('b', votesAmong('bcd'));
	group.step('b', { kind: 'remove', id: 'without a', member: 'a' });
	group.beat('b', among('bd'));
	group.elect('a', among('ac'));
	assert.ok(group.status('a').isWriter);
	group.assertAgreement();
});

test('a leader that is deposed within a turn sends no append', () => {
	const group = groupOf(raft, 'abc');
	group.elect('a');
	const message = { kind: 'newer-term', term: 2 } as const;
	const { messages } = group.step('a', proposal('x'), { kind: 'message', from: 'b', message });
	assert.deepEqual(messages, []);
});

test('a leader whose removal is not committed campaigns again', () => {
	const group = groupOf(raft, 'ab');
	group.elect('a');
	group.step('a', { kind: 'remove', id: 'remove', member: 'a' });
	group.deliver(among('a'));
	group.restart('a');
	group.timeOut('a');
	group.deliver();
	assert.ok(group.status('b').isWriter);
});

test('a change that is cut from the log is undone', () => {
	const group = groupOf(raft, 'abc');
	group.elect('a');
	group.step('a', { kind: 'remove', id: 'remove', member: 'c' });
	group.elect('b', among('bc'));
	group.beat('b');
	group.elect('a', among('ac'));
	assert.ok(group.status('a').isWriter);
});

test('one rejection skips a whole term of conflicting entries', () => {
	const group = groupOf(raft, 'abc');
	const many = (name: string) => Array.from({ length: 100 }, (_, at) => proposal(name + at));
	group.elect('a');
	group.step('a', ...many('lost'));
	group.elect('b', among('bc'));
	group.step('b', ...many('kept'));
	group.deliver(among('bc'));
	group.restart('b');
	group.elect('c');
	assert.deepEqual(group.applied('a'), ['kept0']);
	assert.equal(group.delivered.filter(({ message }) => message.kind === 'rejected').length, 1);
});
